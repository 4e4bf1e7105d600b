import assert from 'node:assert/strict';
import { rmSync, writeFileSync } from 'node:fs';
import { AckPolicy } from 'nats';
import { textOfWarning } from '../../../../src/engine/jobs/run/planNotes';
import { deleteStreamIfUnchanged } from '../../../../src/engine/jobs/safety/deleteStreamIfUnchanged';
import { IntakePause } from '../../../../src/engine/jobs/safety/intakePause';
import { readFingerprint, type StreamFingerprint } from '../../../../src/engine/jobs/safety/streamFingerprint';
import { withApi } from '../../../../src/engine/jobs/server/withApi';
import { planRestore } from '../../../../src/engine/jobs/restore/plan/planRestore';
import { describeKnownServer } from '../../../../src/engine/jobs/server/knownServer';
import type { ReplaceRequest } from '../../../../src/engine/jobs/restore/replace/replaceStream';
import { restore } from '../../../../src/engine/jobs/restore/restore';
import type { StreamRestoreResult } from '../../../../src/engine/results/runResults';
import { useTempDir } from '../../../support/disk/tempDir';
import {
  backupRequest,
  createContext,
  finishRun,
  plainSettings,
  restoreRequest,
  runBackup,
} from '../../../support/engine/engineRun';
import { eachServerTiered } from '../../../support/servers/eachServer';
import type { NatsServer } from '../../../support/servers/natsServer';
import { deleteStream, createSampleStreams, readStream, withClient } from '../../../support/streams/sampleStreams';

const neverAborted = new AbortController().signal;

/** Server configuration in which a client without credentials has all permissions. */
const config = `
  no_auth_user: all
  authorization { users: [
    { user: all, password: all }
    { user: no_delete, password: p, permissions: { publish: { deny: ["$JS.API.STREAM.DELETE.>"] } } }
    { user: no_upload, password: p, permissions: { publish: { deny: ["$JS.SNAPSHOT.RESTORE.>"] } } }
    { user: no_restore, password: p, permissions: { publish: { deny: ["$JS.API.STREAM.RESTORE.>"] } } }
  ] }`;

const defineReplaceTests = (server: () => NatsServer) => {
  const temp = useTempDir();
  const settings = () => plainSettings(server().url);
  const readOrdersStream = () => readStream(server().url, 'ORDERS');
  const publish = (count: number) =>
    withClient(server().url, async (nc) => {
      for (let id = 1; id <= count; id += 1) await nc.jetstream().publish('orders.new', `after the backup ${id}`);
    });
  /** Backs up ORDERS, then publishes two more messages to it. */
  const backUpThenPublish = async (): Promise<{
    source: string;
    backedUp: Awaited<ReturnType<typeof readOrdersStream>>;
  }> => {
    await withClient(server().url, (_, jsm) => jsm.streams.delete('ORDERS')).catch(() => undefined);
    for (const stream of ['EVENTS', 'KV_settings']) await deleteStream(server().url, stream).catch(() => undefined);
    await createSampleStreams(server().url);
    const backedUp = await readOrdersStream();
    const options = { streams: ['ORDERS'] };
    const { result } = await runBackup(backupRequest(settings(), temp('sets'), options));
    await publish(2);
    return { source: result.directory ?? '', backedUp };
  };
  const replace = async (
    source: string,
    overrides: Partial<ReplaceRequest> = {},
    before: () => void | Promise<void> = () => undefined,
    signal = neverAborted,
  ): Promise<{ warnings: string[]; target: string; result: StreamRestoreResult }> => {
    const options = {
      existing: 'replace' as const,
      confirmedDeletions: ['ORDERS'],
      toolVersion: '0.0.0',
      safetyFolder: temp('safe'),
    };
    const request = { ...restoreRequest(settings(), source), ...options, ...overrides };
    const plan = (await finishRun((ctx) => planRestore(request, ctx))).result;
    await before();
    const { result } = await finishRun((ctx) => restore(request, plan, ctx), signal);
    const [stream] = result.streams;
    assert.ok(stream);
    return {
      warnings: plan.streams[0]?.warnings.map(textOfWarning) ?? [],
      target: describeKnownServer(plan.server),
      result: stream,
    };
  };
  const stepsOf = ({ replaced }: StreamRestoreResult) =>
    replaced?.steps.map(({ step, error }) => (error === undefined ? step : `${step}: ${error.code}`));

  it('gets a safety backup and a warning about the messages that will be lost @quick', async () => {
    const { source, backedUp } = await backUpThenPublish();
    const streamBeforeReplace = await readOrdersStream();
    const { warnings, target, result } = await replace(source);
    assert.match(target, /, which has 3 streams$/);
    assert.match(warnings[0] ?? '', /up to 2 messages that are newer than the backup/);
    assert.equal(result.outcome, 'restored', result.error?.message);
    assert.equal(result.compared, 'equal');
    assert.equal(result.replaced?.now, 'replaced');
    assert.deepEqual(stepsOf(result), ['backUp', 'delete', 'restore']);
    assert.deepEqual(await readOrdersStream(), { ...backedUp, lastSeq: streamBeforeReplace.lastSeq });

    const undone = await replace(result.replaced?.savedIn ?? '');
    assert.equal(undone.result.outcome, 'restored');
    assert.deepEqual(
      await readOrdersStream(),
      streamBeforeReplace,
      'the safety backup contains the entire replaced stream',
    );
  });

  it('is unchanged if its name is not confirmed or the safety backup fails @quick', async () => {
    const { source } = await backUpThenPublish();
    const before = await readOrdersStream();
    const unconfirmed = await replace(source, { confirmedDeletions: [] });
    assert.deepEqual(
      [unconfirmed.result.error?.code, unconfirmed.result.replaced?.now],
      ['confirmationRequired', 'asItWas'],
    );
    writeFileSync(temp('file'), '');
    const failedSafetyBackup = await replace(source, { safetyFolder: temp('file') });
    assert.equal(failedSafetyBackup.result.outcome, 'failed');
    assert.deepEqual(stepsOf(failedSafetyBackup.result), ['backUp: fileAccess']);
    assert.equal(failedSafetyBackup.result.replaced?.now, 'asItWas');
    assert.deepEqual(await readOrdersStream(), before);
  });

  it('is rolled back if the backup cannot be restored @quick', async () => {
    const { source } = await backUpThenPublish();
    const before = await readOrdersStream();
    // Otherwise, the plan has its own copy of the archive.
    const { result } = await replace(source, { nextSequence: 'backup' }, () => rmSync(source, { recursive: true }));
    assert.equal(result.outcome, 'failed');
    assert.deepEqual(stepsOf(result), ['backUp', 'delete', 'restore: fileAccess', 'putBack']);
    assert.equal(result.replaced?.now, 'putBack');
    assert.deepEqual(await readOrdersStream(), before);
  });

  const requestAsUser = (user: string) => ({ settings: { ...settings(), credentials: { user, password: 'p' } } });

  it('is not deleted if it changed after its fingerprint was read @quick', async () => {
    const request = restoreRequest(settings(), temp('none'));
    await withClient(server().url, async (nc, jsm) => {
      await jsm.streams.add({ name: 'CHANGING', subjects: ['changing'] });
      const changes = [
        () => nc.jetstream().publish('changing', 'new'),
        () => jsm.streams.update('CHANGING', { max_msgs: 1000 }),
        () => jsm.consumers.add('CHANGING', { durable_name: 'LATE', ack_policy: AckPolicy.Explicit }),
      ];
      const readStreamFingerprint = () => withApi(request, neverAborted, (api) => readFingerprint(api, 'CHANGING'));
      const deleteIfUnchanged = (before: StreamFingerprint) =>
        withApi(request, neverAborted, (api) =>
          deleteStreamIfUnchanged(
            api,
            {
              target: request,
              before,
              pause: new IntakePause(before.info.config),
              assertOwner: () => Promise.resolve(),
            },
            createContext(),
          ),
        );
      for (const change of changes) {
        const before = await readStreamFingerprint();
        await change();
        assert.equal(await deleteIfUnchanged(before), false);
      }
      assert.equal(await deleteIfUnchanged(await readStreamFingerprint()), true);
      await assert.rejects(jsm.streams.info('CHANGING'), /stream not found/);
    });
  });

  it('is unchanged if it cannot be deleted @quick', async () => {
    const { source } = await backUpThenPublish();
    const before = await readOrdersStream();
    const { result } = await replace(source, requestAsUser('no_delete'));
    assert.deepEqual(stepsOf(result), ['backUp', 'delete: permissionDenied']);
    assert.equal(result.replaced?.now, 'asItWas');
    assert.deepEqual(await readOrdersStream(), before);
  });

  it('is unchanged if the user may delete it but not restore it @quick', async () => {
    const { source } = await backUpThenPublish();
    const before = await readOrdersStream();
    const denied = { no_restore: '"$JS.API.STREAM.RESTORE.ORDERS"', no_upload: '"$JS.SNAPSHOT.RESTORE.ORDERS.>"' };
    for (const [user, subject] of Object.entries(denied)) {
      const { error } = (await replace(source, requestAsUser(user))).result;
      assert.equal(error?.code, 'permissionDenied');
      assert.ok(error.message.includes(subject), error.message);
      assert.deepEqual(await readOrdersStream(), before);
    }
  });

  it('can be restored from the reported safety backup if both the restore and the rollback fail @quick', async () => {
    const { source } = await backUpThenPublish();
    const before = await readOrdersStream();
    // A trial plan does not check the permission, which is the same as losing it after the plan.
    const { result } = await replace(source, { ...requestAsUser('no_restore'), isTrial: true });
    assert.deepEqual(stepsOf(result), ['backUp', 'delete', 'restore: permissionDenied', 'putBack: permissionDenied']);
    assert.equal(result.replaced?.now, 'onlyInBackup');
    const { result: again } = await replace(result.replaced.savedIn ?? '', { existing: 'fail' });
    assert.equal(again.compared, 'equal');
    assert.deepEqual(await readOrdersStream(), before);
  });
};

eachServerTiered('a stream that is replaced by its backup @quick', defineReplaceTests, { config });
