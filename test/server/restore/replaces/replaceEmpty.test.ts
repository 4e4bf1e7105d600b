import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { AckPolicy, nanos, type JetStreamManager, type StreamConfig } from 'nats';
import { textOfWarning } from '../../../../src/engine/jobs/run/planNotes';
import type { Resolution } from '../../../../src/engine/jobs/journal/resolutionsOf';
import { copyStreams } from '../../../../src/engine/jobs/restore/copyStreams';
import { planResolution } from '../../../../src/engine/jobs/recovery/interrupted/planResolution';
import { findOperations } from '../../../../src/engine/jobs/journal/findOperations';
import { resolveOperation } from '../../../../src/engine/jobs/recovery/interrupted/resolveOperation';
import type { ReplaceRequest } from '../../../../src/engine/jobs/restore/replace/replaceStream';
import { restore } from '../../../../src/engine/jobs/restore/restore';
import type { StreamRestoreResult } from '../../../../src/engine/results/runResults';
import { isServerVersionAtLeast } from '../../../../src/engine/util/serverVersion';
import { useTempDir } from '../../../support/disk/tempDir';
import { backupRequest, finishRun, plainSettings, runBackup } from '../../../support/engine/engineRun';
import {
  backUpStream,
  killDuring,
  planReplace,
  readPayloads,
  runReplace,
  markerOf,
} from '../../../support/engine/replaceRun';
import { eventually } from '../../../support/eventually';
import { eachCluster } from '../../../support/servers/cluster';
import { eachServerTiered } from '../../../support/servers/eachServer';
import { startRelay, type Relay } from '../../../support/servers/network/relay';
import { withClient } from '../../../support/streams/sampleStreams';

const config = `
  no_auth_user: all
  authorization { users: [
    { user: all, password: all }
    { user: no_update, password: p, permissions: { publish: { deny: ["$JS.API.STREAM.UPDATE.>"] } } }
    { user: no_restore, password: p, permissions: { publish: { deny: ["$JS.API.STREAM.RESTORE.>"] } } }
  ] }`;

/** Gives each test a stream that was backed up with one message and then recreated empty, and a relay to its server. */
function useRecreatedStream(url: () => string, replicas = 1) {
  const temp = useTempDir();
  let count = 0;
  let relay: Relay;
  let source: string;
  let held: { text: string; action: () => Promise<unknown> } | undefined;
  const name = () => `S${count}`;
  const manage = <T>(body: (jsm: JetStreamManager) => Promise<T>) => withClient(url(), (_, jsm) => body(jsm));
  const publish = (body: string, stream = name(), timeout = 30_000) =>
    withClient(url(), (nc) => nc.jetstream({ timeout }).publish(stream, body));
  const create = (fields: Partial<StreamConfig> = {}) =>
    manage((jsm) => jsm.streams.add({ name: name(), subjects: [name()], num_replicas: replicas, ...fields }));
  const recreate = async (fields: Partial<StreamConfig> = {}) => {
    await manage((jsm) => jsm.streams.delete(name()));
    await create(fields);
  };
  const addConsumer = (consumer: string, fields: object = {}) =>
    manage((jsm) => jsm.consumers.add(name(), { durable_name: consumer, ack_policy: AckPolicy.Explicit, ...fields }));
  const hold = (bytes: Buffer) => {
    if (held === undefined || !bytes.includes(held.text)) return undefined;
    const { action } = held;
    held = undefined;
    return action();
  };
  // A server can fail to create a stream right after the account's last stream was deleted.
  before(() => manage((jsm) => jsm.streams.add({ name: 'KEPT' })));
  beforeEach(async () => {
    count += 1;
    relay = await startRelay({ target: new URL(url()).host, hold });
    await create();
    await addConsumer('SAVED');
    await publish('saved');
    source = await backUpStream(url(), name(), temp('sets'));
    await recreate();
  });
  afterEach(() => relay.cut());
  const listOperations = async () => (await findOperations(temp('safe'))).operations;
  const readInfo = () => manage((jsm) => jsm.streams.info(name()));
  return {
    name,
    temp,
    manage,
    publish,
    create,
    recreate,
    /** Creates and uses the stream with other subjects, which no fence prevents. */
    takeName: async () => {
      await create({ subjects: [`other.${name()}`] });
      await publish('new', `other.${name()}`);
    },
    addConsumer,
    listOperations,
    readInfo,
    readPayloads: () => readPayloads(url(), name()),
    listConsumers: () => manage(async (jsm) => (await jsm.consumers.list(name()).next()).map((each) => each.name)),
    /** Delays the next request of this kind until `action` has run. Call this after planning. */
    during: <T>(request: string, action: () => Promise<T>) =>
      new Promise<T>((resolve, reject) => {
        held = { text: markerOf(request, name()), action: () => action().then(resolve, reject) };
      }),
    plan: async (extra: Partial<ReplaceRequest> = {}, user?: string) => {
      const settings = { ...plainSettings(relay.url), credentials: user === undefined ? {} : { user, password: 'p' } };
      const options = { settings, existing: 'replace-empty' as const, confirmedDeletions: [], ...extra };
      const replace = await planReplace(url(), name(), { source, safetyFolder: temp('safe') }, options);
      const [planned] = replace.plan.streams;
      assert.ok(planned);
      return { ...replace, planned };
    },
    assertKept: async (result: StreamRestoreResult, code: string, text: RegExp) => {
      const { outcome, error, replaced } = result;
      assert.deepEqual([outcome, error?.code, replaced?.now], ['failed', code, 'asItWas'], JSON.stringify(result));
      assert.match(error?.message ?? '', text);
      assert.deepEqual(await listOperations(), []);
    },
  };
}

function itHandlesRaces(stream: ReturnType<typeof useRecreatedStream>, tier: string): void {
  it(`is replaced without a confirmation or a safety backup, and rejects a late message${tier}`, async () => {
    const replace = await stream.plan();
    const isAcknowledged = stream.during('DELETE', () =>
      stream.publish('late', stream.name(), 1000).then(Boolean, () => false),
    );
    const { outcome, compared, replaced, error } = await runReplace(replace);
    assert.deepEqual([outcome, compared], ['restored', 'equal'], error?.message);
    const { pausedSeconds = 0, ...report } = replaced ?? {};
    assert.ok(pausedSeconds > 0);
    assert.deepEqual(report, { now: 'replaced', wasEmpty: true, steps: [{ step: 'delete' }, { step: 'restore' }] });
    assert.equal(await isAcknowledged, false);
    assert.deepEqual([await stream.readPayloads(), await stream.listConsumers()], [['saved'], ['SAVED']]);
    assert.equal(existsSync(stream.temp('safe', 'test')), false);
    assert.deepEqual(await stream.listOperations(), []);
  });

  it(`is kept if a message arrives just before its subjects are swapped${tier}`, async () => {
    const replace = await stream.plan();
    const published = stream.during('UPDATE', () => stream.publish('late'));
    await stream.assertKept(await runReplace(replace), 'changedMeanwhile', /has received a message/);
    await published;
    await stream.publish('next');
    assert.deepEqual(await stream.readPayloads(), ['late', 'next']);
  });

  it("keeps the application's stream if it is recreated between the deletion and the restore", async () => {
    const replace = await stream.plan();
    // The first request after the deletion checks that the name is free.
    const recreated = stream.during('DELETE', () => Promise.resolve({ done: stream.during('INFO', stream.takeName) }));
    await assertRecreated(await runReplace(replace));
    await (
      await recreated
    ).done;
  });

  it("keeps the application's stream if it is recreated just before the restore request", async () => {
    const replace = await stream.plan();
    const recreated = stream.during('RESTORE', stream.takeName);
    await assertRecreated(await runReplace(replace));
    await recreated;
  });

  async function assertRecreated(result: StreamRestoreResult): Promise<void> {
    const { outcome, error, replaced, leftBehind } = result;
    assert.deepEqual(
      [outcome, error?.code, replaced?.now, leftBehind],
      ['failed', 'streamExists', 'deleted', 'nothing'],
      JSON.stringify(result),
    );
    assert.match(error?.message ?? '', /Stop the application or controller/);
    assert.deepEqual([await stream.readPayloads(), await stream.listOperations()], [['new'], []]);
  }
}

eachServerTiered(
  'a stream that has never held a message',
  (server, version) => {
    const url = () => server().url;
    const stream = useRecreatedStream(url);
    itHandlesRaces(stream, ' @quick');

    it('has its lost consumers and settings listed in the plan', async () => {
      await stream.recreate({ max_age: nanos(3_600_000), description: 'from the controller' });
      await stream.addConsumer('SAVED', { max_deliver: 7 });
      const added = ['A', 'B', 'C', 'D', 'E', 'F'];
      for (const consumer of added) await stream.addConsumer(consumer);
      const { planned } = await stream.plan();
      const text = planned.warnings.map(textOfWarning).join('\n');
      assert.match(text, /never held a message.* without a safety backup/);
      assert.match(text, /^Settings .*description: "from the controller" → .*max_age: 1 h/m);
      assert.match(text, /^Settings of consumer SAVED .*max_deliver: 7/m);
      assert.match(text, /will be deleted: A, B, C, D, E, F\./);
      assert.equal(planned.replaces?.changedConsumers, 7);
    });

    it('has no losses listed if it matches the backup', async () => {
      await stream.addConsumer('SAVED');
      assert.doesNotMatch((await stream.plan()).planned.warnings.map(textOfWarning).join('\n'), /Settings|Consumers/);
    });

    it('is replaced if it starts at a configured first_seq', async function () {
      if (!isServerVersionAtLeast(version, 10)) this.skip();
      await stream.recreate({ first_seq: 100 });
      assert.equal((await runReplace(await stream.plan())).outcome, 'restored');
    });

    it('differs from a stream with messages and from a purged one, which are rejected even if confirmed', async () => {
      const assertRejected = async () => {
        const replace = await stream.plan({ confirmedDeletions: [stream.name()] });
        const { error, replaced } = await runReplace(replace);
        assert.deepEqual([replace.planned.action, error?.code, replaced], ['refused', 'streamNotEmpty', undefined]);
      };
      await stream.publish('new');
      await assertRejected();
      await stream.manage((jsm) => jsm.streams.purge(stream.name()));
      await assertRejected();
    });

    it('is kept if a message arrives after the plan, even if its name is confirmed', async () => {
      const replace = await stream.plan({ confirmedDeletions: [stream.name()] });
      await stream.publish('new');
      await stream.assertKept(await runReplace(replace), 'changedMeanwhile', /has received a message/);
      assert.deepEqual(await stream.readPayloads(), ['new']);
    });

    it('is kept if it is recreated after the plan', async () => {
      const replace = await stream.plan();
      await stream.recreate();
      await stream.assertKept(await runReplace(replace), 'changedMeanwhile', /recreated.*Stop the application/);
    });

    it('is kept if it gets a consumer that the plan does not list', async () => {
      const replace = await stream.plan();
      await stream.addConsumer('LATE');
      await stream.assertKept(await runReplace(replace), 'changedMeanwhile', /consumers.*Stop the application/);
      assert.deepEqual((await stream.readInfo()).config.subjects, [stream.name()]);
    });

    it('gives the same advice in an ordinary replace if it is recreated after the deletion', async () => {
      const replace = await stream.plan({ existing: 'replace', confirmedDeletions: [stream.name()] });
      const recreated = stream.during('RESTORE', stream.takeName);
      const { error, replaced } = await runReplace(replace);
      await recreated;
      assert.equal(replaced?.now, 'onlyInBackup');
      assert.match(error?.message ?? '', /Stop the application or controller/);
    });

    it('is created again with its settings and consumers if the restore fails', async () => {
      await stream.recreate({ description: 'new' });
      await stream.addConsumer('NEW');
      // The user loses the permission after the plan.
      const { plan } = await stream.plan();
      const { request } = await stream.plan({}, 'no_restore');
      const server = { ...plan.server, account: 'user no_restore' };
      const { outcome, replaced } = await runReplace({ request, plan: { ...plan, server } });
      assert.deepEqual([outcome, replaced?.now, await stream.listOperations()], ['failed', 'putBack', []]);
      const { description, subjects } = (await stream.readInfo()).config;
      assert.deepEqual([description, subjects, await stream.listConsumers()], ['new', [stream.name()], ['NEW']]);
    });

    it('needs its name if the user may not swap its subjects', async () => {
      const unconfirmed = await runReplace(await stream.plan({}, 'no_update'));
      await stream.assertKept(unconfirmed, 'confirmationRequired', /"confirm"/);
      const { outcome, replaced } = await runReplace(
        await stream.plan({ confirmedDeletions: [stream.name()] }, 'no_update'),
      );
      assert.equal(outcome, 'restored');
      assert.match(replaced?.warnings?.join() ?? '', /may be lost/);
    });

    it('is kept if the swap is rejected although the plan expected it to work', async () => {
      const { plan } = await stream.plan();
      const { request } = await stream.plan({}, 'no_update');
      const server = { ...plan.server, account: 'user no_update' };
      const result = await runReplace({ request, plan: { ...plan, server } });
      await stream.assertKept(result, 'confirmationRequired', /may not update the stream.*"confirm"/);
    });

    for (const kind of ['mirror', 'sources'] as const) {
      const readFrom = (name: string) =>
        kind === 'mirror' ? { subjects: [], mirror: { name } } : { sources: [{ name }] };

      it(`needs its name if it has ${kind}`, async () => {
        await stream.recreate(readFrom('KEPT'));
        await stream.assertKept(await runReplace(await stream.plan()), 'confirmationRequired', /"confirm"/);
        assert.equal(
          (await runReplace(await stream.plan({ confirmedDeletions: [stream.name()] }))).outcome,
          'restored',
        );
      });

      it(`is kept if it copies a message through its ${kind} after the plan`, async () => {
        const origin = `${stream.name()}_ORIGIN`;
        await stream.manage((jsm) => jsm.streams.add({ name: origin }));
        await stream.recreate(readFrom(origin));
        const replace = await stream.plan({ confirmedDeletions: [stream.name()] });
        await stream.publish('copied', origin);
        await eventually(async () => assert.equal((await stream.readInfo()).state.messages, 1));
        await stream.assertKept(await runReplace(replace), 'changedMeanwhile', /has received a message/);
      });
    }

    it('is replaced after a safety backup if it mirrors a stream that the same run restores', async () => {
      const mirror = { name: `${stream.name()}_MIRROR`, mirror: { name: stream.name() } };
      const streams = [stream.name(), mirror.name];
      await stream.publish('both');
      await stream.manage((jsm) => jsm.streams.add(mirror));
      await eventually(async () => assert.deepEqual(await readPayloads(url(), mirror.name), ['both']));
      const { result } = await runBackup(backupRequest(plainSettings(url()), stream.temp('both'), { streams }));
      await stream.manage((jsm) => jsm.streams.delete(mirror.name));
      await stream.recreate();
      await stream.manage((jsm) => jsm.streams.add(mirror));
      const { request, plan } = await stream.plan({
        source: result.directory ?? '',
        confirmedDeletions: [mirror.name],
      });
      const restored = (await finishRun((ctx) => restore(request, plan, ctx))).result.streams;
      assert.deepEqual(
        restored.map(({ error, replaced }) => [error?.message, replaced?.now, replaced?.savedIn !== undefined]),
        [
          [undefined, 'replaced', false],
          [undefined, 'replaced', true],
        ],
      );
    });

    it('is replaced by a copy of another stream', async () => {
      const origin = `${stream.name()}_ORIGIN`;
      await stream.manage((jsm) => jsm.streams.add({ name: origin }));
      await stream.publish('copied', origin);
      const { request } = await stream.plan({ overrides: { config: { subjects: [stream.name()] } } });
      const copy = { ...request, from: request.settings, streams: [origin], renameTo: stream.name() };
      const { result } = await finishRun((ctx) => copyStreams({ ...copy, existing: 'replace-empty' }, ctx));
      assert.equal(result.streams[0]?.replaced?.wasEmpty, true, JSON.stringify(result));
      assert.deepEqual(await stream.readPayloads(), ['copied']);
    });

    describe('after its replace was killed', () => {
      /** Kills a replace at a request, which never reaches the server. */
      async function killAt(kind: string) {
        const { request, plan } = await stream.plan();
        const reached = new Promise<void>((resolve) => {
          void stream.during(kind, () => new Promise(() => resolve()));
        });
        await killDuring({ request, plan }, reached);
        const [operation] = await stream.listOperations();
        assert.ok(operation);
        return async (resolution: Resolution) => {
          const target = { ...request, folder: operation.folder, resolution, confirmed: [] };
          const planned = (await finishRun((ctx) => planResolution(target, ctx))).result;
          assert.ok((await finishRun((ctx) => resolveOperation(target, planned, ctx))).result.isResolved);
        };
      }

      it('gets its subjects back', async () => {
        const resolve = await killAt('DELETE');
        assert.match((await stream.readInfo()).config.subjects.join(), /PAUSED/);
        await resolve('rollBack');
        assert.deepEqual((await stream.readInfo()).config.subjects, [stream.name()]);
      });

      it('can only be finished once it is deleted', async () => {
        const resolve = await killAt('RESTORE');
        await assert.rejects(resolve('rollBack'), /no safety backup\. Finish/);
        await resolve('finish');
        assert.deepEqual(await stream.readPayloads(), ['saved']);
      });
    });
  },
  { config },
);

eachCluster('a replicated stream that has never held a message', (cluster) => {
  itHandlesRaces(
    useRecreatedStream(() => cluster().url, 3),
    '',
  );
});
