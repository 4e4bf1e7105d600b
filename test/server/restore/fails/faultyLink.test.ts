import assert from 'node:assert/strict';
import { isBackupError, toPlainError } from '../../../../src/engine/errors';
import type { StreamRestoreResult } from '../../../../src/engine/results/runResults';
import { useSuiteTempDir } from '../../../support/disk/tempDir';
import { backupRequest, plainSettings, restoreRequest, runBackup, runRestore } from '../../../support/engine/engineRun';
import { withFault } from '../../../support/faults/withFault';
import { startNatsServer, type NatsServer } from '../../../support/servers/natsServer';
import { natsServerVersions } from '../../../support/servers/tools';
import { readStream, withClient, type RestorableStreamState } from '../../../support/streams/sampleStreams';

const version = natsServerVersions.at(-1) ?? '';

describe('a restore whose connection fails', () => {
  const folder = useSuiteTempDir();
  let server: NatsServer;
  let set: string;
  let original: RestorableStreamState;

  before(async () => {
    server = await startNatsServer({ version });
    await withClient(server.url, async (nc, jsm) => {
      await jsm.streams.add({ name: 'ORDERS', subjects: ['orders.*'] });
      for (let id = 1; id <= 20; id += 1) await nc.jetstream().publish(`orders.${id}`, `order ${id}`);
    });
    original = await readStream(server.url, 'ORDERS');
    set = (await runBackup(backupRequest(plainSettings(server.url), folder()))).result.directory ?? '';
    await deleteOrdersStream();
  });
  after(() => server.stop());

  for (const [call, when] of [
    ['write', 'before a write'],
    ['data', 'before a read'],
  ] as const) {
    it(`${when} either completes or reports a connection error with the correct server state`, async () => {
      // Fail only every second call to keep the test short.
      for (let nth = 1; ; nth += 2) {
        const fault = { calls: [call], place: server.port, nth, effect: { fail: 'ECONNRESET' } };
        const { value, hit } = await withFault(fault, attemptRestore);
        if (hit === undefined) {
          assert.ok(nth > 10, `only ${nth} calls were found`);
          return await deleteOrdersStream();
        }
        const { outcome, error, leftBehind } = value;
        if (outcome === 'restored')
          assert.deepEqual(await readStream(server.url, 'ORDERS'), original, `${call} ${nth}`);
        else assert.match(error?.code ?? '', /^connection(Lost|Refused)$/, `${call} ${nth}: ${error?.message}`);
        if (outcome !== 'restored' && leftBehind === 'nothing')
          assert.deepEqual(await listStreamNames(), [], `${call} ${nth}`);
        await deleteOrdersStream();
      }
    });
  }

  /** Runs the restore. A run that cannot start rejects without sending anything, and is returned as a failure. */
  async function attemptRestore(): Promise<Pick<StreamRestoreResult, 'outcome' | 'error' | 'leftBehind'>> {
    try {
      const { result } = await runRestore(
        restoreRequest(plainSettings(server.url), set, { confirmedDeletions: ['ORDERS'] }),
      );
      const [stream] = result.streams;
      assert.ok(stream);
      return stream;
    } catch (error) {
      assert.ok(isBackupError(error), String(error));
      return { outcome: 'failed', error: toPlainError(error), leftBehind: 'nothing' };
    }
  }

  const listStreamNames = () => withClient(server.url, (_, jsm) => jsm.streams.names().next());

  async function deleteOrdersStream(): Promise<void> {
    if ((await listStreamNames()).includes('ORDERS'))
      await withClient(server.url, (_, jsm) => jsm.streams.delete('ORDERS'));
  }
});
