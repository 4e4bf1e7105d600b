import assert from 'node:assert/strict';
import type { JetStreamManager, NatsConnection } from 'nats';
import { applyConfiguration, planConfiguration } from '../../../../src/engine/jobs/recreate/configurationOperations';
import { useTempDir } from '../../../support/disk/tempDir';
import { writeFiles } from '../../../support/disk/writeFiles';
import { finishRun, plainSettings } from '../../../support/engine/engineRun';
import { eventually } from '../../../support/eventually';
import { startCluster, type Cluster } from '../../../support/servers/cluster';
import { startRelay } from '../../../support/servers/network/relay';
import { connectTestClient } from '../../../support/servers/testClient';
import { newestV1Version } from '../../../support/servers/tools';
import { requestApi } from '../../../support/streams/consumerClients';

describe(`the start of interest retention with an ephemeral consumer on nats-server ${newestV1Version}`, () => {
  const temp = useTempDir();
  let cluster: Cluster;
  let client: NatsConnection;
  let jsm: JetStreamManager;
  before(async () => {
    cluster = await startCluster({ version: newestV1Version, size: 2 });
    client = await connectTestClient({ servers: cluster.url });
    jsm = await client.jetstreamManager();
  });
  after(async () => {
    await client.close();
    await cluster.stop();
  });

  const declareReader = (stream: string, name: string) =>
    requestApi(client, `CONSUMER.CREATE.${stream}.${name}`, {
      stream_name: stream,
      config: { name, ack_policy: 'explicit', inactive_threshold: 600e9 },
    });

  /** Creates a replicated stream with a reader and a message, and returns its configuration with interest retention. */
  async function create(name: string, ...others: string[]) {
    const config = { name, subjects: [name, ...others], num_replicas: 2 };
    await jsm.streams.add({ ...config });
    await declareReader(name, 'reader');
    await client.jetstream().publish(name);
    return { ...config, retention: 'interest' };
  }

  /** Applies the streams, and returns the tool's requests. Each of them waits for `onRequest`. */
  async function apply(
    streams: { name: string; subjects: string[] }[],
    onRequest: (request: string) => Promise<unknown> | undefined = () => undefined,
    signal?: AbortSignal,
  ) {
    const names = streams.map(({ name }) => name);
    const source = temp(names.join());
    writeFiles(source, Object.fromEntries(streams.map((each) => [`stream_${each.name}.json`, each])));
    const planned = { settings: plainSettings(cluster.url), source, updateStreams: true };
    const { result: plan } = await finishRun((ctx) => planConfiguration(planned, ctx));
    const requests: string[] = [];
    const hold = (bytes: Buffer) => {
      const sent = String(bytes).match(/(?<=PUB \$JS\.API\.).*\r\n.*/g) ?? [];
      requests.push(...sent);
      return sent.length > 0 ? Promise.all(sent.flatMap((each) => onRequest(each) ?? [])) : undefined;
    };
    const relay = await startRelay({ target: new URL(cluster.url).host, hold });
    const request = {
      settings: plainSettings(relay.url),
      confirmed: names,
      backUpFirst: false,
      undoFolder: temp('undo'),
    };
    const { result } = await finishRun((ctx) => applyConfiguration(request, plan, ctx), signal).finally(() =>
      relay.cut(),
    );
    assert.deepEqual([result.problems, result.failed], [[], []]);
    return requests;
  }

  const setsInterest = (request: string) => /^STREAM\.UPDATE[^]*"retention":"interest"/.test(request);

  async function assertReplicated(stream: string, ...names: string[]): Promise<void> {
    const { config: own, state } = await jsm.streams.info(stream);
    assert.deepEqual([own.retention, state.consumer_count], ['interest', names.length]);
    for (const name of names) {
      const { config, cluster: group, num_pending: pending } = await jsm.consumers.info(stream, name);
      assert.deepEqual([config.num_replicas, group?.replicas?.length, pending], [0, 1, 1], name);
      assert.doesNotMatch(JSON.stringify(config), /jetstream-backup/);
    }
  }

  it('hands a subject over only after the consumers of both streams are protected @quick', async () => {
    const [giver, taker] = await Promise.all([create('GIVER', 'moved'), create('TAKER')]);
    const requests = await apply([
      { ...giver, subjects: ['GIVER'] },
      { ...taker, subjects: ['TAKER', 'moved'] },
    ]);
    const release = requests.findIndex((each) => each.includes('"subjects":["GIVER"]'));
    const receipt = requests.findIndex((each) => each.includes('"subjects":["TAKER","moved"]'));
    assert.ok(release >= 0 && release < receipt);
    assert.deepEqual(
      requests.slice(release, receipt).filter((each) => /^CONSUMER\.(CREATE|DELETE)/.test(each)),
      [],
    );
    await assertReplicated('GIVER', 'reader');
    await assertReplicated('TAKER', 'reader');
  });

  it('gives the consumer its own configuration after a cancellation @quick', async () => {
    const controller = new AbortController();
    let hasInterest = false;
    const cancel = (request: string) => {
      if (hasInterest && request.startsWith('CONSUMER.LIST')) controller.abort();
      hasInterest ||= setsInterest(request);
      return undefined;
    };
    await apply([await create('CANCELED')], cancel, controller.signal);
    assert.ok(controller.signal.aborted);
    // A cancellation ends the wait for the consumer's new replica.
    await eventually(() => assertReplicated('CANCELED', 'reader'));
  });

  it('replicates the consumer again if a declaration takes effect after the first check @quick', async () => {
    const stream = await create('DECLARED');
    // The cluster decides on the replicas under limits retention, and can apply that later.
    const declareLate = async () => {
      await requestApi(client, 'STREAM.UPDATE.DECLARED', { ...stream, retention: 'limits' });
      await declareReader('DECLARED', 'reader');
      await requestApi(client, 'STREAM.UPDATE.DECLARED', stream);
    };
    // A request during an election gets no reply, and the tool's update cannot be held for long.
    const { consumers } = await client.jetstreamManager({ timeout: 500, checkAPI: false });
    // With a current replica, the first check has nothing to wait for.
    const awaitReplica = async () =>
      assert.deepEqual(
        (await consumers.info('DECLARED', 'reader')).cluster?.replicas?.map(({ current }) => current),
        [true],
      );
    let replication: Promise<void> | undefined;
    let listings = 0;
    await apply([stream], (request) => {
      if (setsInterest(request)) return (replication ??= eventually(awaitReplica));
      return replication && request.startsWith('CONSUMER.LIST') && (listings += 1) === 2 ? declareLate() : undefined;
    });
    assert.ok(listings >= 2);
    await assertReplicated('DECLARED', 'reader');
  });

  it('returns to limits retention as soon as it finds a new consumer with one replica', async () => {
    let creation: Promise<unknown> | undefined;
    const requests = await apply([await create('JOINED')], (request) =>
      setsInterest(request) ? (creation ??= declareReader('JOINED', 'late')) : undefined,
    );
    const later = requests.slice(requests.findIndex(setsInterest) + 1);
    const watch = later.slice(
      0,
      later.findIndex((each) => each.startsWith('STREAM.UPDATE')),
    );
    assert.equal(watch.filter((each) => each.startsWith('CONSUMER.LIST')).length, 1);
    await assertReplicated('JOINED', 'reader', 'late');
  });
});
