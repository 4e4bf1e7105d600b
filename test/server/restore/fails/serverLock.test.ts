import assert from 'node:assert/strict';
import { connectForRun } from '../../../../src/engine/jobs/server/connectForRun';
import { ServerLock } from '../../../../src/engine/jobs/server/serverLock';
import { planRestore } from '../../../../src/engine/jobs/restore/plan/planRestore';
import { restore } from '../../../../src/engine/jobs/restore/restore';
import { JetStreamApi } from '../../../../src/engine/nats/api/jetstreamApi';
import type { RunEvent } from '../../../../src/engine/progress';
import type { RestoreResult } from '../../../../src/engine/results/runResults';
import {
  backupRequest,
  createContext,
  finishRun,
  plainSettings,
  restoreRequest,
  runBackup,
  type CompletedRun,
} from '../../../support/engine/engineRun';
import { useTempDir } from '../../../support/disk/tempDir';
import { eventually } from '../../../support/eventually';
import { withNatsServer } from '../../../support/servers/natsServer';
import { deleteStream, withClient } from '../../../support/streams/sampleStreams';
import { natsServerVersions } from '../../../support/servers/tools';

const neverAborted = new AbortController().signal;

describe('a restore to a standalone server', () => {
  const temp = useTempDir();

  it('acquires the lock while its control connection is down', async () => {
    await withNatsServer({ version: natsServerVersions.at(-1) ?? '' }, async (server) => {
      const api = await JetStreamApi.open(await connectForRun(plainSettings(server.url), neverAborted));
      try {
        await server.stop();
        await eventually(() => assert.throws(() => api.connection.info, { code: 'connectionLost' }));
        const lock = new ServerLock(api, createContext());
        assert.equal(
          await lock.runLocked(
            'A run',
            () => undefined,
            () => Promise.resolve('done'),
          ),
          'done',
        );
      } finally {
        await api.connection.close();
      }
    });
  });

  it('reports that it is waiting while another run creates or deletes streams on that server', async () => {
    await withNatsServer({ version: natsServerVersions.at(-1) ?? '' }, async ({ url }) => {
      const settings = plainSettings(url);
      await withClient(url, (_, jsm) => jsm.streams.add({ name: 'ORDERS', subjects: ['orders.>'] }));
      const { directory = '' } = (await runBackup(backupRequest(settings, temp()))).result;
      await deleteStream(url, 'ORDERS');
      const request = restoreRequest(settings, directory);
      const plan = (await finishRun((ctx) => planRestore(request, ctx))).result;
      assert.match(plan.caution ?? '', /Do not create or delete streams/);

      const api = await JetStreamApi.open(await connectForRun(settings, neverAborted));
      let run: Promise<CompletedRun<RestoreResult>> | undefined;
      const startOtherRun = () =>
        new Promise<void>((resolve) => {
          const onEvent = (event: RunEvent) =>
            event.kind === 'progress' && event.progress.phase === 'wait' && resolve();
          run = finishRun((ctx) => restore(request, plan, ctx), undefined, onEvent).finally(resolve);
        });
      const lock = new ServerLock(api, createContext());
      await lock.runLocked('Another run', () => undefined, startOtherRun);
      const { result, messages } = await (run ?? assert.fail('the other run did not start'));
      await api.connection.close();
      assert.match(
        messages[0] ?? '',
        /^The restore of stream ORDERS is waiting for another operation on this computer/,
      );
      assert.equal(result.streams[0]?.outcome, 'restored');
    });
  });
});
