import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { AckPolicy, RetentionPolicy, type StreamConfig } from 'nats';
import { textOfWarning } from '../../../../src/engine/jobs/run/planNotes';
import { findOperations } from '../../../../src/engine/jobs/journal/findOperations';
import { removeFromStreams } from '../../../../src/engine/jobs/delete/removeFromStreams';
import { useTempDir } from '../../../support/disk/tempDir';
import { finishRun, plainSettings } from '../../../support/engine/engineRun';
import {
  backUpStream,
  buildDeleteStreamRequest,
  planReplace,
  readBackupPayloads,
  runReplace,
  markerOf,
} from '../../../support/engine/replaceRun';
import { eachCluster } from '../../../support/servers/cluster';
import { eachServerTiered } from '../../../support/servers/eachServer';
import { startRelay, type Relay } from '../../../support/servers/network/relay';
import { withClient } from '../../../support/streams/sampleStreams';

const config = `
  no_auth_user: all
  authorization { users: [
    { user: all, password: all }
    { user: no_update, password: p, permissions: { publish: { deny: ["$JS.API.STREAM.UPDATE.>"] } } }
    { user: no_delete, password: p, permissions: { publish: { deny: ["$JS.API.STREAM.DELETE.>"] } } }
  ] }`;

/** Gives each test its own stream and a relay that can delay one request while an action runs. */
function useRelayedStream(url: () => string, replicas = 1) {
  const temp = useTempDir();
  let count = 0;
  let relay: Relay | undefined;
  let heldRequest: { text: string; action: () => Promise<unknown> } | undefined;
  const hold = (bytes: Buffer) => {
    if (heldRequest === undefined || !bytes.includes(heldRequest.text)) return undefined;
    const { action } = heldRequest;
    heldRequest = undefined;
    return action();
  };
  beforeEach(async () => {
    count += 1;
    relay = await startRelay({ target: new URL(url()).host, hold });
  });
  afterEach(() => relay?.cut());
  const name = () => `LATE${count}`;
  const publish = (body: string) => withClient(url(), (nc) => nc.jetstream().publish(`${name()}.new`, body));
  const runDuringRequest = <T>(request: string, action: () => Promise<T>) =>
    new Promise<T>(
      (resolve) => (heldRequest = { text: markerOf(request, name()), action: () => action().then(resolve) }),
    );
  return {
    name,
    publish,
    during: runDuringRequest,
    safetyFolder: () => temp('safe'),
    relayUrl: () => relay?.url ?? '',
    /**
     * Publishes a message while the relay delays `request`. Resolves to whether the server acknowledged the message.
     */
    publishDuring: (request: string) => runDuringRequest(request, () => publish('late').then(Boolean, () => false)),
    subjects: () => withClient(url(), async (_, jsm) => (await jsm.streams.info(name())).config.subjects),
    create: async (overrides: Partial<StreamConfig> = {}) => {
      const stream = { name: name(), subjects: [`${name()}.*`], num_replicas: replicas, ...overrides };
      await withClient(url(), (_, jsm) => jsm.streams.add(stream));
      if (stream.subjects.length > 0) await publish('first');
    },
    plan: async (user?: string) => {
      const folders = { source: await backUpStream(url(), name(), temp('sets')), safetyFolder: temp('safe') };
      const settings = plainSettings(relay?.url ?? '');
      const credentials = user === undefined ? {} : { user, password: 'p' };
      return await planReplace(url(), name(), folders, { settings: { ...settings, credentials } });
    },
  };
}

function itLosesNoMessage(url: () => string, stream: ReturnType<typeof useRelayedStream>, tier: string): void {
  it(`is rejected between the last check and the delete of a replace${tier} @quick`, async () => {
    await stream.create();
    const planned = await stream.plan();
    const isAcknowledged = stream.publishDuring('DELETE');
    const result = await runReplace(planned);
    assert.equal(result.outcome, 'restored', result.error?.message);
    assert.equal(await isAcknowledged, false);
    assert.match(
      planned.plan.streams[0]?.warnings.map(textOfWarning).join(' ') ?? '',
      /Publishers get errors while the stream is being replaced/,
    );
    assert.equal(result.replaced?.warnings, undefined);
    assert.deepEqual(await stream.subjects(), [`${stream.name()}.*`]);
  });

  it(`is included in the safety backup if it arrives just before the placeholder subject is set${tier} @quick`, async () => {
    await stream.create();
    const planned = await stream.plan();
    const isAcknowledged = stream.publishDuring('UPDATE');
    const { replaced } = await runReplace(planned);
    assert.deepEqual(
      replaced?.steps.map(({ step }) => step),
      ['backUp', 'delete', 'backUp', 'delete', 'restore'],
    );
    assert.equal(await isAcknowledged, true);
    const savedIn = replaced.savedIn ?? '';
    assert.deepEqual(await readBackupPayloads(url(), savedIn), ['first', 'late']);
    const saved = JSON.parse(readFileSync(join(savedIn, 'data', stream.name(), 'backup.json'), 'utf8')) as {
      config: StreamConfig;
    };
    assert.deepEqual(saved.config.subjects, [`${stream.name()}.*`]);
    assert.deepEqual((await findOperations(stream.safetyFolder())).operations, []);
  });
}

eachCluster('a late message to a replicated stream', (cluster) => {
  const url = () => cluster().url;
  itLosesNoMessage(url, useRelayedStream(url, 3), ' @full');
});

eachServerTiered(
  'a late message',
  (server, version) => {
    const url = () => server().url;
    const stream = useRelayedStream(url);
    itLosesNoMessage(url, stream, '');

    it('is rejected between the last check and the deletion of a stream @quick', async () => {
      await stream.create();
      const isAcknowledged = stream.publishDuring('DELETE');
      const request = buildDeleteStreamRequest(stream.relayUrl(), stream.name(), stream.safetyFolder());
      const [result] = (await finishRun((ctx) => removeFromStreams(request, ctx))).result.streams;
      assert.deepEqual([result?.outcome, result?.warnings], ['removed', undefined]);
      assert.equal(await isAcknowledged, false);
    });

    it('is accepted again after a failed delete, and the work queue keeps its consumer and messages', async () => {
      await stream.create({ retention: RetentionPolicy.Workqueue });
      const workerConfig = {
        durable_name: 'W',
        ack_policy: AckPolicy.Explicit,
        filter_subject: `${stream.name()}.new`,
      };
      await withClient(url(), (_, jsm) => jsm.consumers.add(stream.name(), workerConfig));
      const { error, replaced } = await runReplace(await stream.plan('no_delete'));
      assert.deepEqual([error?.code, replaced?.now], ['permissionDenied', 'asItWas']);
      await stream.publish('second');
      const info = await withClient(url(), (_, jsm) => jsm.consumers.info(stream.name(), 'W'));
      assert.equal(info.num_pending, 2);
      assert.deepEqual((await findOperations(stream.safetyFolder())).operations, []);
    });

    it('is accepted again if the replace is canceled while the placeholder subject is being set', async () => {
      await stream.create();
      const planned = await stream.plan();
      const cancel = new AbortController();
      void stream.during('UPDATE', () => Promise.resolve(cancel.abort()));
      const { outcome, replaced } = await runReplace(planned, cancel.signal);
      assert.deepEqual([outcome, replaced?.now], ['cancelled', 'asItWas']);
      assert.equal((await stream.publish('second')).seq, 2);
    });

    const assertMessageLossWarning = async (reason: RegExp, user?: string) => {
      const planned = await stream.plan(user);
      const { outcome, error, replaced } = await runReplace(planned);
      assert.equal(outcome, 'restored', error?.message);
      const [warning = ''] = replaced?.warnings ?? [];
      assert.match(warning, /may be lost/);
      assert.match(warning, reason);
      assert.ok(
        planned.plan.streams[0]?.warnings.map(textOfWarning).includes(warning),
        'the plan has the same warning',
      );
    };

    it('is reported as possibly lost if the user may not update the stream', async () => {
      await stream.create();
      await assertMessageLossWarning(/may not update/, 'no_update');
    });

    it('is reported as possibly lost if the stream is a mirror', async () => {
      await stream.create({ subjects: [], mirror: { name: 'ORIGIN' } });
      await assertMessageLossWarning(/its origin/);
    });

    it('is reported as possibly lost if the stream has sources, although direct publishes are still rejected', async () => {
      await stream.create({ sources: [{ name: 'ORIGIN' }] });
      const isAcknowledged = stream.publishDuring('DELETE');
      await assertMessageLossWarning(/its sources/);
      assert.equal(await isAcknowledged, false);
    });

    it('is reported as possibly lost if the server rejects the placeholder subject because of republish @versions', async function () {
      if (!version.startsWith('2.9.')) this.skip();
      await stream.create({ republish: { src: `${stream.name()}.new`, dest: 'copies' } });
      await assertMessageLossWarning(/rejects the update.*10052/);
    });
  },
  { config },
);
