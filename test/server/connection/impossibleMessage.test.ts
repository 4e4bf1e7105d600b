import assert from 'node:assert/strict';
import { connectServer } from '../../../src/engine/nats/connection/connect';
import { plainSettings } from '../../support/engine/engineRun';
import { withNatsServer } from '../../support/servers/natsServer';
import { startRelay } from '../../support/servers/network/relay';
import { natsServerVersions } from '../../support/servers/tools';

const version = natsServerVersions.at(-1) ?? '';

describe('a connection that receives oversized protocol data', () => {
  for (const [dataDescription, buildProtocolData] of [
    ['an oversized message', (subject: string) => `MSG ${subject} 1 ${2 ** 50}\r\nx`],
    ['an unterminated line', () => 'x'.repeat(2 * 1024 * 1024)],
  ] as const) {
    it(`closes with an explanatory error on ${dataDescription}`, async () => {
      await withNatsServer({ version }, async ({ url }) => {
        const relay = await startRelay({ target: url.replace('nats://', '') });
        const connection = await connectServer(plainSettings(relay.url), { purpose: 'transfer' });
        const inbox = connection.newInbox();
        connection.subscribeInPlace(inbox, () => undefined);
        await connection.flush();
        relay.sendToClients(buildProtocolData(inbox));
        const cause = await connection.closed;
        assert.equal(cause?.code, 'connectionLost');
        assert.match(
          cause.message,
          /was lost: the server (announced an oversized message of|sent a protocol line longer than)/,
        );
        await relay.cut();
      });
    });
  }
});
