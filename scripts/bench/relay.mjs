// TCP relay that delays every byte by half a round trip in each direction, with no limit on the bytes in flight.
// `startRelay` runs it as a separate process, so that its CPU time is not charged to the processes being measured.
import { createConnection, createServer } from 'node:net';

const [port = '', roundTripMs = ''] = process.argv.slice(2);
const delayMs = Number(roundTripMs) / 2;

const server = createServer({ noDelay: true }, (downstream) => {
  const upstream = createConnection({ host: '127.0.0.1', port: Number(port), noDelay: true });
  forward(downstream, upstream);
  forward(upstream, downstream);
});
server.listen(0, '127.0.0.1', () => process.send?.(server.address()));
process.on('disconnect', () => process.exit());

/**
 * @param {import('node:net').Socket} from
 * @param {import('node:net').Socket} to
 */
function forward(from, to) {
  from.on('data', (bytes) => setTimeout(() => to.write(bytes), delayMs));
  from.on('close', () => setTimeout(() => to.destroy(), delayMs));
  from.on('error', () => undefined);
}
