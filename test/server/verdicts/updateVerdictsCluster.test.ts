import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { AccountStreams } from '../../../src/engine/config/verdict/server/accountStreams';
import {
  evaluateConsumerUpdate,
  evaluateCreate,
  evaluateStreamUpdate,
  type RuleContext,
} from '../../../src/engine/config/verdict/evaluateConfiguration';
import type { FieldChange } from '../../../src/engine/results/configurationResults';
import { ServerValidator } from '../../../src/engine/jobs/configuration/plan/validateOnServer';
import { planConfiguration } from '../../../src/engine/jobs/recreate/configurationOperations';
import { connectForRun } from '../../../src/engine/jobs/server/connectForRun';
import type { ConsumerConfig, JsonObject, StreamConfig } from '../../../src/engine/model';
import { JetStreamApi } from '../../../src/engine/nats/api/jetstreamApi';
import { isServerPatchAtLeast } from '../../../src/engine/util/serverVersion';
import { useTempDir } from '../../support/disk/tempDir';
import { startCluster, type Cluster } from '../../support/servers/cluster';
import { finishRun, plainSettings } from '../../support/engine/engineRun';
import { eventually } from '../../support/eventually';
import { natsServerVersions } from '../../support/servers/tools';
import { useServerVersion } from '../../support/servers/useServerVersion';

const neverAborted = new AbortController().signal;

/**
 * Tests cluster-only behavior, such as replicas and placement, on the newest server of each release line that validates
 * requests strictly. Server 2.15.2 stands for the clusters that do not check a work queue's filters on an update.
 */
for (const version of [...natsServerVersions.filter((each) => !each.startsWith('2.9.')), '2.15.2']) {
  describe(`configuration validation in a cluster of nats-server ${version}`, () => {
    useServerVersion(version);
    const temp = useTempDir();
    let cluster: Cluster | undefined;
    let api: JetStreamApi;

    before(async () => {
      cluster = await startCluster({ version, config: 'server_tags: ["ssd"]' });
      api = await JetStreamApi.open(await connectForRun(plainSettings(cluster.url), neverAborted));
      // A server removes the account folder shortly after its last stream is deleted, and creating a stream at that
      // moment fails (10049). This stream keeps the folder on every server.
      await api.createStream({ name: 'KEPT', subjects: ['kept'], num_replicas: 3 });
    });
    after(async () => {
      await api.connection.close();
      await cluster?.stop();
    });
    afterEach(async () => {
      for (const name of await api.streamNames()) if (name !== 'KEPT') await api.deleteStream(name);
    });

    const createRuleContext = (overrides: Partial<RuleContext> = {}): RuleContext => ({
      version,
      clustered: true,
      streams: new AccountStreams(),
      ...overrides,
    });
    const createStreamConfig = (overrides: Partial<StreamConfig>): StreamConfig => ({
      name: 'S',
      subjects: ['S.>'],
      ...overrides,
    });
    const name = () => cluster?.name ?? '';
    const formatVerdicts = (changes: FieldChange[]) => changes.map(({ field, verdict }) => `${field} ${verdict}`);

    async function changes(
      from: Partial<StreamConfig>,
      to: Partial<StreamConfig>,
      expected: string[],
    ): Promise<FieldChange[]> {
      const live = (await api.createStream(createStreamConfig(from))).config;
      assert.deepEqual(evaluateStreamUpdate(live, live, createRuleContext()), []);
      const predicted = evaluateStreamUpdate(live, createStreamConfig(to), createRuleContext());
      assert.deepEqual(formatVerdicts(predicted), expected);
      return predicted;
    }

    async function assertApplies(
      from: Partial<StreamConfig>,
      to: Partial<StreamConfig>,
      expected: string[],
    ): Promise<void> {
      const predicted = await changes(from, to, expected);
      // Retry, because the server rejects another replica change while a replica is being added or removed.
      const { config } = await eventually(() => api.updateStream(createStreamConfig(to)));
      assert.deepEqual(
        evaluateStreamUpdate(config, createStreamConfig(to), createRuleContext()),
        [],
        'the server keeps what was sent',
      );
      assert.ok(predicted.length > 0);
    }

    it("allows scaling a stream's replicas up and down", async () => {
      await assertApplies({}, { num_replicas: 3 }, ['num_replicas applies']);
      await api.deleteStream('S');
      await assertApplies({ num_replicas: 3 }, { num_replicas: 1 }, ['num_replicas applies']);
    });

    it('rejects more than five replicas', async () => {
      await changes({}, { num_replicas: 6 }, ['num_replicas refused']);
      await assert.rejects(api.updateStream(createStreamConfig({ num_replicas: 6 })), { serverCode: 10052 });
      assert.deepEqual(
        formatVerdicts(
          evaluateCreate('stream', createStreamConfig({ name: 'T', num_replicas: 6 }), createRuleContext()),
        ),
        ['num_replicas refused'],
      );
    });

    it('defers to the cluster on whether a replica count or placement can be satisfied', async () => {
      for (const overrides of [
        { num_replicas: 5 },
        { placement: { tags: ['tape'] } },
        { placement: { cluster: 'elsewhere' } },
      ]) {
        const predicted = await changes({}, overrides, [`${Object.keys(overrides)[0]} applies`]);
        assert.match(predicted[0]?.reason ?? '', /^The cluster will check whether enough servers/);
        await assert.rejects(api.updateStream(createStreamConfig(overrides)), { code: 'serverError' });
        assert.deepEqual(evaluateCreate('stream', createStreamConfig(overrides), createRuleContext()), []);
        await api.deleteStream('S');
      }
    });

    it('allows setting, changing and removing a placement that the cluster satisfies', async () => {
      await assertApplies({}, { placement: { tags: ['ssd'] } }, ['placement applies']);
      await api.deleteStream('S');
      await assertApplies({ placement: { tags: ['ssd'] } }, { placement: { cluster: name() } }, [
        'placement.cluster applies',
        'placement.tags applies',
      ]);
      await api.deleteStream('S');
      await assertApplies({ placement: { cluster: name() } }, {}, ['placement applies']);
    });

    it("applies the cluster's rules if they differ from those of a standalone server", async () => {
      const counterStreamConfig = createStreamConfig({ allow_msg_counter: true, subject_delete_marker_ttl: 3600e9 });
      assert.deepEqual(formatVerdicts(evaluateCreate('stream', counterStreamConfig, createRuleContext())), [
        'allow_msg_ttl refused',
      ]);
      await assert.rejects(api.createStream(counterStreamConfig), { serverCode: 10052 });
    });

    it('predicts whether an update may overlap the filter of another work queue consumer', async () => {
      const createFilteredConsumerConfig = (durable: string, filter: string): ConsumerConfig => ({
        durable_name: durable,
        ack_policy: 'explicit',
        filter_subject: filter,
      });
      const queue = (await api.createStream(createStreamConfig({ retention: 'workqueue' }))).config;
      const other = (await eventually(() => api.createConsumer('S', createFilteredConsumerConfig('A', 'S.a')))).config;
      const live = (await api.createConsumer('S', createFilteredConsumerConfig('B', 'S.b'))).config;
      const predicted = evaluateConsumerUpdate(
        live,
        createFilteredConsumerConfig('B', 'S.a'),
        createRuleContext({ stream: queue, consumers: [other] }),
      );
      const update = () => api.updateConsumer('S', createFilteredConsumerConfig('B', 'S.a'));
      if (isServerPatchAtLeast(version, [14, 11], [15, 4])) {
        assert.deepEqual(formatVerdicts(predicted), ['filter_subject refused']);
        await assert.rejects(update(), { serverCode: 10100 });
      } else {
        assert.deepEqual(formatVerdicts(predicted), ['filter_subject applies']);
        assert.equal((await update()).config['filter_subject'], 'S.a');
      }
    });

    it('validates the other consumers on the server if a local rule rejects one that would get no reply', async () => {
      await api.createStream(createStreamConfig({}));
      const writeConfigFile = (file: string, config: JsonObject) => writeFileSync(temp(file), JSON.stringify(config));
      writeConfigFile('stream_S.json', createStreamConfig({}));
      writeConfigFile('stream_S_consumer_A.json', { durable_name: 'A', ack_policy: 'explicit', direct: true });
      writeConfigFile('stream_S_consumer_B.json', { durable_name: 'B', ack_policy: 'explicit' });
      const request = { settings: plainSettings(cluster?.url ?? ''), source: temp(), updateStreams: true };
      const { items, asked } = (await finishRun((ctx) => planConfiguration(request, ctx))).result;
      const plannedActions = items.map(({ change }) => [change.consumer, change.action, change.judgedBy]);
      assert.deepEqual(plannedActions, [
        [undefined, 'unchanged', 'rule'],
        ['A', 'refused', 'rule'],
        ['B', 'create', 'server'],
      ]);
      assert.deepEqual(asked?.unasked, []);
    });

    it("reports that a mirror's duplicate_window is ignored on create and update", async () => {
      const origin = (await api.createStream(createStreamConfig({ name: 'O', subjects: ['O'] }))).config;
      const withOrigin = createRuleContext({ streams: new AccountStreams([origin]) });
      const mirror = (window?: number): StreamConfig => ({
        name: 'S',
        mirror: { name: 'O' },
        ...(window === undefined ? {} : { duplicate_window: window }),
      });
      const predicted = evaluateCreate('stream', mirror(60e9), withOrigin);
      assert.deepEqual(formatVerdicts(predicted), ['duplicate_window ignored']);
      const live = (await eventually(() => api.createStream(mirror(60e9)))).config;
      assert.equal(live['duplicate_window'], undefined);
      assert.deepEqual(formatVerdicts(evaluateStreamUpdate(live, mirror(60e9), withOrigin)), [
        'duplicate_window ignored',
      ]);
      const changed = (await api.updateStream(mirror(60e9))).config;
      assert.equal(changed['duplicate_window'], undefined);
      assert.deepEqual(formatVerdicts(evaluateStreamUpdate(live, mirror(), withOrigin)), []);
      await api.deleteStream('S');
    });

    it("rejects consumer replica counts that exceed the stream's or conflict with its retention", async () => {
      const consumer = (replicas: number): ConsumerConfig => ({
        durable_name: 'C',
        ack_policy: 'explicit',
        num_replicas: replicas,
      });
      const cases: [retention: string, own: number, to: number, verdict: string[]][] = [
        ['limits', 3, 1, ['num_replicas applies']],
        ['limits', 3, 3, ['num_replicas applies']],
        ['limits', 1, 3, ['num_replicas refused']],
        ['interest', 3, 1, ['num_replicas refused']],
        ['interest', 3, 3, ['num_replicas applies']],
        ['workqueue', 3, 1, ['num_replicas refused']],
      ];
      for (const [retention, streamReplicas, to, expected] of cases) {
        const config = (await api.createStream(createStreamConfig({ retention, num_replicas: streamReplicas }))).config;
        const live = (await eventually(() => api.createConsumer('S', consumer(0)))).config;
        const request = { kind: 'consumer', stream: 'S', wanted: consumer(to), changed: ['num_replicas'] } as const;
        const answer = await new ServerValidator(api).validate({ ...request, live });
        const validationContext = createRuleContext({ stream: config, answer });
        assert.deepEqual(
          formatVerdicts(evaluateConsumerUpdate(live, consumer(to), validationContext)),
          expected,
          `${retention} ${streamReplicas} ${to}`,
        );
        // A consumer that is restored with its stream is validated only by local rules.
        const withoutServerValidation = evaluateCreate('consumer', consumer(to), createRuleContext({ stream: config }));
        assert.deepEqual(formatVerdicts(withoutServerValidation), expected[0]?.endsWith('refused') ? expected : []);
        if (to > streamReplicas) await assert.rejects(api.updateConsumer('S', consumer(to)), { serverCode: 10126 });
        if (expected[0]?.endsWith('refused')) {
          await assert.rejects(api.updateConsumer('S', consumer(to)), { code: 'serverError' });
          assert.deepEqual(formatVerdicts(evaluateCreate('consumer', consumer(to), validationContext)), expected);
        } else {
          const { config: returned } = await api.updateConsumer('S', consumer(to));
          assert.equal(returned.num_replicas, to);
        }
        await api.deleteStream('S');
      }
    });
  });
}
