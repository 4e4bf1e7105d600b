// Times the export of a backup's messages as JSON Lines.
import { readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { Writable } from 'node:stream';
import { root } from '../launch.mjs';
import { measureProcess } from './implementations.mjs';

/** Speed of the slow reader: 10 MB/s. */
const slowBytesPerMs = 10_000;

/** @param {import('./comparisons.mjs').Comparison} comparison */
export async function measureMessageExport({ runs, nc, url, folder, tool, measure }) {
  const env = { HOME: folder, TMPDIR: folder, NATS_URL: url };
  const program = join(root, 'dist', 'cli.js');
  const { memory: idleMemory = 0 } = await measureProcess(process.execPath, [program, '--help'], env);
  const location = ['--name', 'bench', '--directory', join(folder, 'backups'), '--quiet'];
  /** @type {(args: string[], reader?: Writable) => ReturnType<typeof measureProcess>} */
  const runTool = async (args, reader) => {
    const cost = await measureProcess(process.execPath, [program, ...args, ...location], env, reader);
    return { ...cost, memory: cost.memory && cost.memory - idleMemory };
  };
  await runTool(['backup']);
  const set = readdirSync(join(folder, 'backups', 'bench')).find((name) => /^\d/.test(name)) ?? '';
  const [stream = ''] = await (await nc.jetstreamManager()).streams.names().next();
  const command = ['messages', set, stream];
  const file = join(folder, 'messages.jsonl');
  for (let run = 0; run < runs; run++) {
    await measure('verify', tool, () => runTool(['verify']));
    await measure('no match', tool, () => runTool([...command, '--subject', 'none']));
    await measure('to a file', tool, () => runTool([...command, '--output', file]));
    rmSync(file);
    await measure('to a pipe', tool, () => runTool(command, createReader(Infinity)));
    await measure('slow pipe', tool, () => runTool(command, createReader(slowBytesPerMs)));
  }
}

/**
 * Returns a stream that discards its input at a limited average speed.
 * @param {number} bytesPerMs
 */
function createReader(bytesPerMs) {
  let dueAt = 0;
  return new Writable({
    write(/** @type {Buffer} */ chunk, _, done) {
      dueAt = (dueAt || performance.now()) + chunk.length / bytesPerMs;
      const delayMs = dueAt - performance.now();
      if (delayMs > 0) setTimeout(done, delayMs);
      else done();
    },
  });
}
