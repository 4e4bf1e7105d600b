import assert from 'node:assert/strict';
import { connectForRun } from '../../../../src/engine/jobs/server/connectForRun';
import { cleanUpFailedRestore } from '../../../../src/engine/jobs/restore/upload/attempts/cleanUpFailedRestore';
import { planRestore } from '../../../../src/engine/jobs/restore/plan/planRestore';
import type { PossibleLeftover } from '../../../../src/engine/jobs/restore/upload/attempts/classifyLeftover';
import { JetStreamApi } from '../../../../src/engine/nats/api/jetstreamApi';
import type { RestoreTaskFailure } from '../../../../src/engine/transfer/threads/transferTasks';
import {
  backupRequest,
  finishRun,
  plainSettings,
  restoreRequest,
  runBackup,
  runRestore,
} from '../../../support/engine/engineRun';
import { withNatsServer } from '../../../support/servers/natsServer';
import { natsServerVersions } from '../../../support/servers/tools';
import { deleteStream, withClient } from '../../../support/streams/sampleStreams';
import { useTempDir } from '../../../support/disk/tempDir';

const neverAborted = new AbortController().signal;

describe('a stream that exists after a failed restore', () => {
  const temp = useTempDir();

  it('is kept, even if cleanup was confirmed, unless it is a partial stream that this restore created @quick', async () => {
    await withNatsServer({ version: natsServerVersions.at(-1) ?? '' }, async ({ url }) => {
      const settings = plainSettings(url);
      const createOrdersStream = () =>
        withClient(url, async (nc, jsm) => {
          await jsm.streams.add({ name: 'ORDERS', subjects: ['orders'] });
          await nc.jetstream().publish('orders', 'one');
        });
      await createOrdersStream();
      const { result } = await runBackup(backupRequest(settings, temp()));
      const request = restoreRequest(settings, result.directory ?? '');
      await deleteStream(url, 'ORDERS');
      const { upload } = (await finishRun((ctx) => planRestore(request, ctx))).result.streams[0] ?? {};
      assert.ok(upload);

      const restoreAndPublish = async () => {
        await runRestore(request);
        await withClient(url, (nc) => nc.jetstream().publish('orders', 'new'));
      };
      const cases: [
        owner: string,
        make: () => Promise<unknown>,
        left: PossibleLeftover,
        expectedLeftover: string,
        isKept: boolean,
      ][] = [
        ["another client's", createOrdersStream, 'nothing', 'nothing', true],
        ["another client's", createOrdersStream, 'part', 'unknown', true],
        ["another client's", createOrdersStream, 'all', 'unknown', true],
        ["another client's", createOrdersStream, 'unproved', 'unknown', true],
        ['ours', () => runRestore(request), 'all', 'unknown', true],
        ['ours', () => runRestore(request), 'unproved', 'unknown', true],
        ['ours with a new message', restoreAndPublish, 'part', 'unknown', true],
        ['ours', () => runRestore(request), 'part', 'nothing', false],
      ];
      const error = { code: 'cancelled' as const, message: 'The restore was canceled.' };
      const failures: Record<PossibleLeftover, RestoreTaskFailure> = {
        nothing: { error },
        unproved: { error, step: 'made' },
        part: { error, step: 'made', refusal: { code: 'serverError', message: 'unexpected EOF' } },
        all: { error, step: 'last' },
      };
      const cleanup = { target: { settings }, isConfirmed: true, assertOwner: () => Promise.resolve() };
      const api = await JetStreamApi.open(await connectForRun(settings, neverAborted));
      try {
        for (const [owner, createStream, possibleLeftover, expectedLeftover, isKept] of cases) {
          await createStream();
          const { result: leftBehind } = await finishRun((ctx): Promise<unknown> =>
            cleanUpFailedRestore(api, upload, failures[possibleLeftover], { ...cleanup, ctx }, neverAborted),
          );
          const exists = (await api.streamNames()).includes('ORDERS');
          assert.deepEqual([leftBehind, exists], [expectedLeftover, isKept], `${owner}, ${possibleLeftover}`);
          if (exists) await deleteStream(url, 'ORDERS');
        }
      } finally {
        await api.connection.close();
      }
    });
  });
});
