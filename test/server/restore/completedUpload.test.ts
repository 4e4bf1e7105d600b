import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { AckPolicy } from 'nats';
import { planRestore } from '../../../src/engine/jobs/restore/plan/planRestore';
import { restore } from '../../../src/engine/jobs/restore/restore';
import type { RestoreRequest } from '../../../src/engine/jobs/restore/plan/restorePlan';
import {
  backupRequest,
  finishRun,
  plainSettings,
  restoreRequest,
  runBackup,
  runRestore,
} from '../../support/engine/engineRun';
import { eventually } from '../../support/eventually';
import { eachServer } from '../../support/servers/eachServer';
import { createBigStream } from '../../support/streams/bigStream';
import { withClient } from '../../support/streams/sampleStreams';

const admin = { user: 'admin', pass: 'secret' };
const config = `authorization { users = [
  { user: admin, password: secret }
  { user: nolist, password: secret, permissions: { publish: { deny: "$JS.API.CONSUMER.LIST.>" } } }
] }`;
const messageCount = 32;

/**
 * Tests that a restore never deletes a stream that the server has received completely, even if the stream's state
 * cannot be verified.
 */
eachServer(
  'a restore whose upload is complete',
  (server) => {
    let folder: string;
    let set: string;
    const settings = (user = 'admin') => ({
      ...plainSettings(server().url),
      credentials: { user, password: 'secret' },
    });
    const request = (overrides: Partial<RestoreRequest> = {}) =>
      restoreRequest(settings(), set, { confirmedDeletions: ['BIG'], ...overrides });
    const withAdminClient = <T>(body: Parameters<typeof withClient<T>>[1]) => withClient(server().url, body, admin);
    const assertComplete = () =>
      eventually(() =>
        withAdminClient(async (_, jsm) => assert.equal((await jsm.streams.info('BIG')).state.messages, messageCount)),
      );

    before(async () => {
      folder = mkdtempSync(join(tmpdir(), 'jetstream-backup-original-'));
      await createBigStream(server().url, { name: 'BIG', megabytes: 1, credentials: admin });
      await withAdminClient((_, jsm) =>
        jsm.consumers.add('BIG', { durable_name: 'C', ack_policy: AckPolicy.Explicit }),
      );
      set = (await runBackup(backupRequest(settings(), folder))).result.directory ?? '';
    });
    after(() => rmSync(folder, { recursive: true, force: true }));
    beforeEach(() => withAdminClient((_, jsm) => jsm.streams.delete('BIG')));

    it('is reported as restored but not compared if a follow-up request fails', async () => {
      const { result, messages } = await runRestore({ ...request(), settings: settings('nolist') });
      const [stream] = result.streams;
      assert.equal(stream?.outcome, 'restored', stream?.error?.message);
      assert.equal(stream.compared, 'notCompared');
      assert.match(stream.notComparedBecause ?? '', /no permission to publish to "\$JS\.API\.CONSUMER\.LIST\.BIG"/);
      assert.equal(stream.actual?.messages, messageCount);
      assert.doesNotMatch(messages.join('\n'), /delete/i);
      await assertComplete();
    });

    it('is not cleaned up if it is canceled after the last chunk @quick', async () => {
      const { result: plan } = await finishRun((ctx) => planRestore(request(), ctx));
      const cancel = new AbortController();
      const { result } = await finishRun(
        (ctx) => restore(request(), plan, ctx),
        cancel.signal,
        (event) => {
          if (event.kind === 'progress' && event.progress.phase === 'recover') cancel.abort();
        },
      );
      assert.ok(cancel.signal.aborted, 'the restore was canceled');
      const [stream] = result.streams;
      // Whether the server confirms the restore before the run has to end depends on timing.
      if (stream?.outcome === 'restored') assert.equal(stream.leftBehind, 'nothing');
      else assert.equal(stream?.leftBehind, 'unknown');
      await assertComplete();
    });
  },
  { config },
);
