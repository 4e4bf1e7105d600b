import assert from 'node:assert/strict';
import { textOfWarning } from '../../../../src/engine/jobs/run/planNotes';
import { planRestore } from '../../../../src/engine/jobs/restore/plan/planRestore';
import { useTempDir } from '../../../support/disk/tempDir';
import {
  finishRun,
  plainSettings,
  forceRejectedRestore,
  restoreRequest,
  runRestore,
} from '../../../support/engine/engineRun';
import { eachServerTiered } from '../../../support/servers/eachServer';
import { hasArchiveV2 } from '../../../support/servers/tools';
import { writeStreamFolder } from '../../../support/streams/streamFolder';

const dayNanos = 24 * 3600 * 1e9;
const createArchivedConsumer = (name: string, overrides: object = {}) => ({
  name,
  config: { durable_name: name, ack_policy: 'explicit', deliver_policy: 'all', ...overrides },
});

/**
 * Invalid streams, each with the error that the server returns after an upload and the error that the plan reports
 * without uploading.
 */
const rejectedStreamCases = {
  SHARED: {
    config: { retention: 'workqueue' },
    consumers: [
      createArchivedConsumer('A', { filter_subject: 'SHARED.>' }),
      createArchivedConsumer('B', { filter_subject: 'SHARED.1' }),
    ],
    serverError: /10100|not unique/,
    plan: /Consumer B of stream SHARED.*subjects overlap those of consumer A, which is not allowed/,
  },
  UNACKNOWLEDGED: {
    config: { retention: 'workqueue' },
    consumers: [createArchivedConsumer('A', { ack_policy: 'none' })],
    serverError: /requires (explicit )?ack/,
    plan: /Consumer A of stream UNACKNOWLEDGED.*acknowledge/,
  },
  BACKOFF: {
    config: {},
    consumers: [createArchivedConsumer('A', { backoff: [1e9, 2e9], max_deliver: 1 })],
    serverError: /max deliver/,
    plan: /Consumer A of stream BACKOFF.*10116/,
  },
  WINDOW: {
    config: { max_age: 3000 * dayNanos, duplicate_window: 4000 * dayNanos },
    consumers: [],
    serverError: /duplicates window/,
    plan: /Stream WINDOW.*duplicates window.*"config"/,
  },
};

/** Streams that can be restored, including a configuration that the server rejects when creating a stream. */
const restorableStreamCases = {
  SEALED: {
    config: {
      sealed: true,
      discard: 'new',
      deny_delete: true,
      deny_purge: true,
      metadata: { '_nats.req.level': '0', '_nats.ver': '2.14.9', '_nats.level': '4' },
    },
    consumers: [createArchivedConsumer('A')],
  },
  PARTED: {
    config: { retention: 'workqueue' },
    consumers: [
      createArchivedConsumer('A', { filter_subject: 'PARTED.1' }),
      createArchivedConsumer('B', { filter_subject: 'PARTED.2' }),
    ],
  },
};

eachServerTiered('predicting server rejections', (server, version) => {
  const folder = useTempDir();
  const format = hasArchiveV2(version) ? 'v2' : 'v1';

  async function writeBackupAndBuildRequest(
    source: string,
    streams: Record<string, { config: object; consumers: ReturnType<typeof createArchivedConsumer>[] }>,
  ) {
    for (const [name, { config, consumers }] of Object.entries(streams)) {
      const common = { name, subjects: [`${name}.*`], storage: 'file', retention: 'limits', num_replicas: 1 };
      const subjects = [`${name}.1`, `${name}.2`];
      await writeStreamFolder(`${source}/${name}`, { format, config: { ...common, ...config }, subjects, consumers });
    }
    return restoreRequest(plainSettings(server().url), source);
  }

  it('reports each stream that the server would reject, with the cause @quick', async () => {
    const request = await writeBackupAndBuildRequest(folder('refused'), rejectedStreamCases);
    const plan = (await finishRun((ctx) => planRestore(request, ctx))).result;
    const forced = await forceRejectedRestore(request, plan);
    for (const [name, { serverError, plan: text }] of Object.entries(rejectedStreamCases)) {
      const result = forced.find((each) => each.name === name);
      assert.match(result?.error?.message ?? `the server accepted ${name}`, serverError);
      const planned = plan.streams.find((each) => each.name === name);
      assert.equal(planned?.action, 'refused', name);
      assert.match(planned.error?.message ?? '', text);
    }
  });

  it('rejects a consumer whose archived name differs from its configured name', async () => {
    const consumers = [{ ...createArchivedConsumer('OTHER'), name: 'OWN' }];
    const request = await writeBackupAndBuildRequest(folder('renamed'), { RENAMED: { config: {}, consumers } });
    const plan = (await finishRun((ctx) => planRestore(request, ctx))).result;
    assert.match(plan.streams[0]?.error?.message ?? '', /configuration of consumer OWN has a different name, "OTHER"/);
  });

  it("raises max_consumers if the stream has more consumers than the server's default limit", async function () {
    if (!hasArchiveV2(version)) this.skip();
    const consumers = Array.from({ length: 1001 }, (_, index) => createArchivedConsumer(`C${index}`));
    const request = {
      ...(await writeBackupAndBuildRequest(folder('crowded'), { CROWDED: { config: {}, consumers } })),
      confirmedDeletions: ['CROWDED'],
    };
    const plan = (await finishRun((ctx) => planRestore(request, ctx))).result;
    const [planned] = plan.streams;
    assert.match(
      planned?.warnings.map(textOfWarning).join() ?? '',
      /max_consumers 1,000,000.*has 1,001 consumers.*allows only 1,000/,
    );
    assert.ok(planned?.upload);
    const unlimited = {
      ...planned,
      upload: { ...planned.upload, config: { ...planned.upload.config, max_consumers: -1 } },
    };
    const [forced] = await forceRejectedRestore(request, { ...plan, streams: [unlimited] });
    assert.match(forced?.error?.message ?? 'the server accepted the consumers', /maximum consumers limit reached/);
    const [fullRestoreResult] = await forceRejectedRestore(request, plan);
    assert.deepEqual(
      [fullRestoreResult?.outcome, fullRestoreResult?.differences],
      ['restored', []],
      fullRestoreResult?.error?.message,
    );
  });

  it('changes consumer settings that would fail the stream but do not affect delivery, and says so', async () => {
    // Server 2.11 accepted the priority fields without a priority policy.
    const fields = { num_replicas: 3, priority_groups: ['a'], priority_timeout: 1e9 };
    const streams = { ADAPTED: { config: {}, consumers: [createArchivedConsumer('A', fields)] } };
    const { plan, result } = await runRestore(await writeBackupAndBuildRequest(folder('adapted'), streams));
    assert.deepEqual([result.streams[0]?.outcome, result.streams[0]?.differences], ['restored', []]);
    const warnings = plan.streams[0]?.warnings.map(textOfWarning).join(' ') ?? '';
    assert.match(warnings, /^Consumer A is restored without num_replicas.*priority_groups, priority_timeout/);
  });

  it('accepts configurations that the server rejects only when creating a stream', async () => {
    const { plan, result } = await runRestore(
      await writeBackupAndBuildRequest(folder('restored'), restorableStreamCases),
    );
    for (const { outcome, differences, error } of result.streams) {
      assert.deepEqual([outcome, differences], ['restored', []], error?.message);
    }
    assert.deepEqual(
      plan.streams.flatMap(({ warnings }) => warnings.map(textOfWarning)),
      [],
    );
  });
});
