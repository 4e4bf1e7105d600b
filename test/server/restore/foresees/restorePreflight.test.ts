import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { RetentionPolicy, StorageType, type StreamConfig } from 'nats';
import { textOfWarning } from '../../../../src/engine/jobs/run/planNotes';
import type { RestoreRequest } from '../../../../src/engine/jobs/restore/plan/restorePlan';
import type { RestorePlan } from '../../../../src/engine/jobs/restore/plan/restorePlan';
import { planRestore } from '../../../../src/engine/jobs/restore/plan/planRestore';
import type { RestoreResult } from '../../../../src/engine/results/runResults';
import { eventually } from '../../../support/eventually';
import { eachServer } from '../../../support/servers/eachServer';
import {
  backupRequest,
  finishRun,
  plainSettings,
  forceRejectedRestore,
  restoreRequest,
  runBackup,
  runRestore,
} from '../../../support/engine/engineRun';
import { withNatsServer } from '../../../support/servers/natsServer';
import { readStream, withClient } from '../../../support/streams/sampleStreams';
import { writeStreamFolder } from '../../../support/streams/streamFolder';
import { useTempDir } from '../../../support/disk/tempDir';
import { hasArchiveV2, natsServerVersions } from '../../../support/servers/tools';

const dayNanos = 24 * 3600 * 1e9;
const createMaxAgeOverride = (nanoseconds: number) => ({
  overrides: { config: { max_age: nanoseconds, duplicate_window: 1e8 } },
});

eachServer('a restore plan', (server, version) => {
  const folder = useTempDir();
  let set: string;

  const withServerClient = <T>(body: Parameters<typeof withClient<T>>[1]) => withClient(server().url, body);
  const addStream = (config: Partial<StreamConfig> & { name: string }) =>
    withServerClient(async (nc, jsm) => {
      const options = { subjects: [`${config.name}.*`], storage: StorageType.File, ...config };
      await jsm.streams.add(options);
      for (let id = 1; id <= 20; id += 1) await nc.jetstream().publish(`${config.name}.${id % 3}`, `body ${id}`);
    });
  const request = (requestOverrides: Partial<RestoreRequest> = {}) =>
    restoreRequest(plainSettings(server().url), set, requestOverrides);
  const listStreamNames = () => withServerClient(async (_, jsm) => await jsm.streams.names().next());

  beforeEach(async () => {
    await addStream({ name: 'ORDERS' });
    const { result } = await runBackup(backupRequest(plainSettings(server().url), folder('backups')));
    assert.ok(result.directory);
    set = result.directory;
    await withServerClient((_, jsm) => jsm.streams.delete('ORDERS'));
  });
  afterEach(() =>
    withServerClient(async (_, jsm) => {
      for (const name of await jsm.streams.names().next()) await jsm.streams.delete(name);
    }),
  );

  /**
   * Asserts that the plan rejects the restore, the run fails without leftovers, and the server's streams are unchanged.
   */
  async function assertRestoreRejected(
    requestOverrides: Partial<RestoreRequest>,
    code: string,
    text: RegExp,
    url = server().url,
  ): Promise<void> {
    const before = await withClient(url, async (_, jsm) => await jsm.streams.names().next());
    const { plan, result } = await runRestore({ ...request(requestOverrides), settings: plainSettings(url) });
    assertRejected(plan, result, code, text);
    assert.deepEqual(await withClient(url, async (_, jsm) => await jsm.streams.names().next()), before);
  }

  it('rejects restoring an existing stream, or skips it if "existing" is "skip"', async () => {
    await addStream({ name: 'ORDERS' });
    await assertRestoreRejected({}, 'streamExists', /^Stream ORDERS already exists$/);
    const { plan, result } = await runRestore(request({ existing: 'skip' }));
    assert.equal(plan.streams[0]?.action, 'skip');
    assert.deepEqual(
      result.streams.map(({ name, outcome, error }) => ({ name, outcome, error })),
      [{ name: 'ORDERS', outcome: 'skipped', error: undefined }],
    );
  });

  it('rejects subjects that overlap those of another stream', async () => {
    await addStream({ name: 'OTHER', subjects: ['ORDERS.1', 'OTHER.*'] });
    await assertRestoreRejected({}, 'serverError', /ORDERS.*overlaps.*OTHER/);
    const { result } = await runRestore(request({ overrides: { config: { subjects: ['ORDERS.2'] } } }));
    assert.equal(result.streams[0]?.outcome, 'restored');
  });

  it('rejects subjects that overlap a stream that is replaced later in the run', async () => {
    await addStream({ name: 'FIRST' });
    await addStream({ name: 'SECOND' });
    const { result } = await runBackup(backupRequest(plainSettings(server().url), folder('swapped')));
    await withServerClient(async (_, jsm) => {
      await jsm.streams.update('FIRST', { subjects: ['elsewhere'] });
      await jsm.streams.update('SECOND', { subjects: ['FIRST.*'] });
    });
    const replaceRequest = request({ source: result.directory ?? '', existing: 'replace' });
    const { streams } = (await finishRun((ctx) => planRestore(replaceRequest, ctx))).result;
    assert.deepEqual(
      streams.map(({ name, action }) => `${name} ${action}`),
      ['FIRST refused', 'SECOND replace'],
    );
    assert.match(streams[0]?.error?.message ?? '', /FIRST.*overlaps.*SECOND/);
  });

  it('rejects multiple replicas on a standalone server', async () => {
    await assertRestoreRejected(
      { overrides: { replicas: 3 } },
      'notSupported',
      /3 replicas.*not in a cluster.*replicas set to 1/,
    );
  });

  it('rejects restoring a V1 archive to memory storage, which would yield an empty stream', async () => {
    const requestOverrides = { overrides: { config: { storage: 'memory' } } };
    if (!hasArchiveV2(version))
      return await assertRestoreRejected(requestOverrides, 'notSupported', /memory.*empty.*storage "file"/);
    const { result } = await runRestore(request(requestOverrides));
    assert.equal(result.streams[0]?.outcome, 'restored');
    assert.equal(result.streams[0].actual?.messages, 20);
    assert.deepEqual(result.streams[0].differences, []);
  });

  it('rejects a max_age that would drop every message, but accepts one that drops none', async () => {
    // The backup can be younger than that max_age.
    await delay(100);
    await assertRestoreRejected(
      createMaxAgeOverride(1e8),
      'invalidOption',
      /delete all messages .* max_age is 100 ms /,
    );
    const rejected = request(createMaxAgeOverride(1e8));
    const { result: planned } = await finishRun((ctx) => planRestore(rejected, ctx));
    await forceRejectedRestore(rejected, planned);
    // With a V2 archive, the messages exist briefly after the server's success reply.
    await eventually(async () => {
      assert.equal(await withServerClient(async (_, jsm) => (await jsm.streams.info('ORDERS')).state.messages), 0);
    });
    await withServerClient((_, jsm) => jsm.streams.delete('ORDERS'));
    const { plan, result } = await runRestore(request(createMaxAgeOverride(dayNanos)));
    assert.deepEqual([plan.streams[0]?.warnings.map(textOfWarning), plan.streams[0]?.trimmed], [[], false]);
    assert.deepEqual([result.streams[0]?.outcome, result.streams[0]?.actual?.messages], ['restored', 20]);
  });

  it('warns about a max_age that drops some messages', async () => {
    const format = hasArchiveV2(version) ? 'v2' : 'v1';
    const config = { name: 'AGED', subjects: ['AGED.*'], storage: 'file', retention: 'limits', num_replicas: 1 };
    // The archived messages are dated November 2026. Those published afterward have the current time.
    const oldBackupFolder = await writeStreamFolder(folder('AGED'), { format, config, subjects: ['AGED.1', 'AGED.2'] });
    await runRestore({ ...request(), source: oldBackupFolder });
    await withServerClient(async (nc, jsm) => {
      for (let id = 1; id <= 3; id += 1) await nc.jetstream().publish(`AGED.${id}`, 'body');
      assert.equal((await jsm.streams.info('AGED')).state.messages, 5);
    });
    const options = { streams: ['AGED'] };
    const backedUp = await runBackup(backupRequest(plainSettings(server().url), folder('aged'), options));
    await withServerClient((_, jsm) => jsm.streams.delete('AGED'));
    const { plan, result } = await runRestore({
      ...request(createMaxAgeOverride(dayNanos)),
      source: backedUp.result.directory ?? '',
    });
    assert.match(
      plan.streams[0]?.warnings.map(textOfWarning).join() ?? '',
      /^max_age is 24 h: 2 of 5 messages will be removed immediately as expired/,
    );
    assert.equal(plan.streams[0]?.trimmed, true);
    assert.equal(result.streams[0]?.outcome, 'restored', result.streams[0]?.error?.message);
    // Since 2.15, the server removes expired messages right after it replies.
    await eventually(async () => assert.equal((await readStream(server().url, 'AGED')).messages.length, 3));
  });

  it('omits a first_seq above the first message, which would restore an empty stream', async () => {
    const { result } = await runRestore(request({ overrides: { config: { first_seq: 15 } } }));
    assert.equal(result.streams[0]?.outcome, 'restored');
    assert.equal(result.streams[0].actual?.messages, 20);
  });

  it('rejects an override that differs from a known field only in case', async () => {
    const overrides = { config: { description: 'restored', MAX_MSGS: 1 } };
    await assert.rejects(
      runRestore(request({ overrides })),
      /"config" has "MAX_MSGS", which the server reads as "max_msgs"/,
    );
  });

  it('accepts configuration and tag overrides', async () => {
    const overrides = { tags: ['fast'], config: { description: 'restored', max_msgs: 1000 } };
    const { result } = await runRestore(request({ overrides }));
    assert.equal(result.streams[0]?.outcome, 'restored', result.streams[0]?.error?.message);
    const { config } = await withServerClient((_, jsm) => jsm.streams.info('ORDERS'));
    assert.equal(config.description, 'restored');
    assert.equal(config.max_msgs, 1000);
    assert.deepEqual(config.placement?.tags, ['fast']);
    assert.equal((await readStream(server().url, 'ORDERS')).messages.length, 20);
  });

  it('warns if a limit will remove messages, and the restore still succeeds', async () => {
    const { plan, result } = await runRestore(request({ overrides: { config: { max_msgs: 10 } } }));
    assert.match(plan.streams[0]?.warnings.map(textOfWarning).join() ?? '', /max_msgs is 10/);
    assert.equal(plan.streams[0]?.trimmed, true);
    assert.equal(result.streams[0]?.outcome, 'restored');
    assert.equal(result.streams[0].actual?.messages, 10);
    assert.deepEqual(result.streams[0].differences, []);
    assert.equal(result.streams[0].explained[0]?.because, 'max_msgs is 10');
  });

  it('rejects a restore that exceeds the account quota', async () => {
    const config = `accounts { A { users: [{ user: a, password: a }], jetstream: { max_file: 500 } } }\nno_auth_user: a`;
    await withNatsServer({ version, config }, async (smallQuotaServer) => {
      await assertRestoreRejected({}, 'serverError', /ORDERS needs .* of 500 B/, smallQuotaServer.url);
    });
  });

  it('warns about missing information but still restores if the manifest is damaged', async () => {
    const damagedManifestWarning =
      /manifest cannot be read.*consumers that the snapshot omitted.*SHA-256.*manifest\.json is damaged/;
    writeFileSync(join(set, 'manifest.json'), '{"kind": "jetstream-backup-set", "version": 1, "streams": 7}');
    const planAndAssertWarning = async (source: string) => {
      const plan = (await finishRun((ctx) => planRestore({ ...request(), source }, ctx))).result;
      assert.equal(plan.streams.length, 1);
      assert.equal(plan.streams[0]?.warnings.length, 1, plan.streams[0]?.warnings.map(textOfWarning).join('\n'));
      assert.match(plan.streams[0].warnings.map(textOfWarning)[0] ?? '', damagedManifestWarning);
      assert.equal(plan.streams[0].trimmed, false);
      return plan.streams[0];
    };
    assert.equal((await planAndAssertWarning(set)).action, 'restore');
    assert.equal((await planAndAssertWarning(join(set, 'data', 'ORDERS'))).action, 'restore');
    const { result } = await runRestore(request());
    assert.equal(result.streams[0]?.outcome, 'restored', result.streams[0]?.error?.message);
    assert.equal(result.streams[0].actual?.messages, 20);
    assert.equal((await planAndAssertWarning(set)).action, 'refused', 'it exists now');
  });

  it('reports a requested stream that is not in the backup', async () => {
    const { result } = await runRestore(request({ streams: ['NONE'] }));
    assert.equal(result.streams[0]?.error?.code, 'streamNotFound');
    assert.match(result.streams[0].error.message, /NONE is not in .*Available streams: ORDERS/);
  });

  it('rejects subjects that overlap a stream from another backup in the same restore', async () => {
    await addStream({ name: 'OTHER', subjects: ['ORDERS.1', 'OTHER.*'] });
    const { result } = await runBackup(backupRequest(plainSettings(server().url), folder('more')));
    await withServerClient((_, jsm) => jsm.streams.delete('OTHER'));
    const plannedEarlier = (await finishRun((ctx) => planRestore(request(), ctx))).result.streams;
    const source = result.directory ?? '';
    await assertRestoreRejected(
      { source, plannedEarlier },
      'serverError',
      /OTHER uses subject ORDERS\.1, which overlaps .* of stream ORDERS/,
    );
  });

  it('restores a work queue unchanged', async () => {
    await addStream({ name: 'WORK', retention: RetentionPolicy.Workqueue });
    const { result } = await runBackup(
      backupRequest(plainSettings(server().url), folder('queue'), { streams: ['WORK'] }),
    );
    const before = await readStream(server().url, 'WORK');
    await withServerClient((_, jsm) => jsm.streams.delete('WORK'));
    const restored = await runRestore({ ...request(), source: result.directory ?? '' });
    assert.deepEqual(restored.result.streams[0]?.differences, []);
    assert.deepEqual(await readStream(server().url, 'WORK'), before);
  });

  for (const target of natsServerVersions.filter((other) => other !== version)) {
    it(`determines before the upload whether nats-server ${target} can restore the backup`, async () => {
      await withServerClient(async (nc, jsm) => {
        await jsm.streams.add({ name: 'HOLES', subjects: ['HOLES.*'] });
        for (let id = 1; id <= 20; id += 1) await nc.jetstream().publish(`HOLES.${id}`, 'body');
        for (const seq of [3, 4, 20]) await jsm.streams.deleteMessage('HOLES', seq);
      });
      const backedUp = await runBackup(
        backupRequest(plainSettings(server().url), folder('more'), { streams: ['HOLES'] }),
      );
      const before = await readStream(server().url, 'HOLES');
      const source = backedUp.result.directory ?? '';
      await withNatsServer({ version: target }, async (other) => {
        const otherServerRequest = restoreRequest(plainSettings(other.url), source);
        const { plan, result } = await runRestore(otherServerRequest);
        if (target.startsWith('2.9.') && !hasArchiveV2(version))
          return assertRejected(plan, result, 'notSupported', /deletion markers.*2\.10 or later/);
        assert.equal(result.streams[0]?.outcome, 'restored', result.streams[0]?.error?.message);
        assert.deepEqual(result.streams[0].differences, []);
        assert.deepEqual(await readStream(other.url, 'HOLES'), before);
      });
    });
  }

  it('can be canceled before anything is sent', async () => {
    const cancel = new AbortController();
    cancel.abort();
    await assert.rejects(
      finishRun((ctx) => planRestore(request(), ctx), cancel.signal),
      { code: 'cancelled' },
    );
    assert.deepEqual(await listStreamNames(), []);
  });
});

function assertRejected(plan: RestorePlan, result: RestoreResult, code: string, text: RegExp): void {
  assert.equal(plan.streams[0]?.action, 'refused');
  assert.equal(plan.streams[0].error?.code, code);
  assert.match(plan.streams[0].error.message, text);
  assert.equal(result.streams[0]?.outcome, 'failed');
  assert.equal(result.streams[0].leftBehind, 'nothing');
}
