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
import { isBackupError } from '../../../src/engine/errors';
import { applyConfiguration, planConfiguration } from '../../../src/engine/jobs/recreate/configurationOperations';
import { connectForRun } from '../../../src/engine/jobs/server/connectForRun';
import type { ConsumerConfig, JsonObject, StreamConfig } from '../../../src/engine/model';
import { dryRunConsumer } from '../../../src/engine/nats/api/dryRun';
import { JetStreamApi } from '../../../src/engine/nats/api/jetstreamApi';
import { eachServer } from '../../support/servers/eachServer';
import { finishRun, plainSettings } from '../../support/engine/engineRun';
import { useTempDir } from '../../support/disk/tempDir';

const neverAborted = new AbortController().signal;

/**
 * JetStream storage limits shared by several test accounts. Each test has its own account, because a server can fail to
 * create a stream right after the account's last stream was deleted.
 */
const storageLimits = 'max_file: 10000, max_mem: 5000';
const consumers = 'max_consumers: 2, max_ack_pending: 100';
const limits = {
  COUNT: 'max_streams: 2',
  SIZE: 'max_bytes_required: true, store_max_stream_bytes: 1000000, mem_max_stream_bytes: 1000',
  ROOM_file: storageLimits,
  ROOM_memory: storageLimits,
  ROOM_plan: storageLimits,
  ROOM_handed: storageLimits,
  STREAMS: consumers,
  CONSUMERS: consumers,
};
type Account = keyof typeof limits;

const accounts = Object.entries(limits).map(
  ([name, text]) => `${name}: { jetstream: { ${text} }, users: [{ user: ${name}, password: "x" }] }`,
);

/** Each validation result is compared with the server's actual response. */
eachServer(
  'configuration validation in an account with limits',
  (server, version) => {
    let api: JetStreamApi;
    const temp = useTempDir();
    afterEach(() => api.connection.close());

    async function connectAs(user: Account): Promise<void> {
      const settings = { ...plainSettings(server().url), credentials: { user, password: 'x' } };
      api = await JetStreamApi.open(await connectForRun(settings, neverAborted));
    }

    async function readValidationContext(name: string, overrides: Partial<RuleContext> = {}): Promise<RuleContext> {
      const [account, { streams }] = await Promise.all([api.accountInfo(), api.listStreams()]);
      assert.equal(account.tiers, undefined);
      const otherStreams = streams.map(({ config }) => config).filter((config) => config.name !== name);
      return { version, clustered: false, streams: new AccountStreams(otherStreams), account, ...overrides };
    }

    const createStreamConfig = (name: string, overrides: Partial<StreamConfig> = {}): StreamConfig => ({
      name,
      subjects: [name],
      ...overrides,
    });

    /** Checks a prediction against the server's response. Returns the `err_code`, or undefined on success. */
    async function checkPrediction(predicted: FieldChange[], request: Promise<unknown>): Promise<number | undefined> {
      const rejected = predicted.filter(({ verdict }) => verdict === 'refused');
      const code = await request.then(
        () => undefined,
        (error: unknown) => {
          if (isBackupError(error) && error.serverCode !== undefined) return error.serverCode;
          throw error;
        },
      );
      assert.equal(rejected.length > 0, code !== undefined, `${code}: ${JSON.stringify(predicted)}`);
      if (code !== undefined) {
        assert.equal(rejected.length, 1, JSON.stringify(rejected));
        assert.match(rejected[0]?.reason ?? '', new RegExp(`\\(${code}\\)`));
      }
      return code;
    }

    const tryCreate = async (config: StreamConfig) =>
      checkPrediction(
        evaluateCreate('stream', config, await readValidationContext(config.name)),
        api.createStream(config),
      );
    const tryUpdate = async (config: StreamConfig) => {
      const live = (await api.streamInfo(config.name)).config;
      return checkPrediction(
        evaluateStreamUpdate(live, config, await readValidationContext(config.name)),
        api.updateStream(config),
      );
    };

    it('rejects a stream above max_streams but allows updates to existing streams', async () => {
      await connectAs('COUNT');
      assert.equal(await tryCreate(createStreamConfig('A')), undefined);
      assert.equal(await tryCreate(createStreamConfig('B')), undefined);
      assert.equal(await tryCreate(createStreamConfig('C')), 10027);
      assert.equal(await tryUpdate(createStreamConfig('B', { max_msgs: 5 })), undefined);
    });

    it('rejects a stream whose max_bytes is missing or above the per-stream limit', async () => {
      await connectAs('SIZE');
      assert.equal(await tryCreate(createStreamConfig('A')), 10113);
      assert.equal(await tryCreate(createStreamConfig('A', { max_bytes: 1_000_001 })), 10122);
      assert.equal(await tryCreate(createStreamConfig('M', { max_bytes: 1001, storage: 'memory' })), 10122);
      assert.equal(await tryCreate(createStreamConfig('M', { max_bytes: 1000, storage: 'memory' })), undefined);
      assert.equal(await tryCreate(createStreamConfig('A', { max_bytes: 1_000_000 })), undefined);
      assert.equal(await tryUpdate(createStreamConfig('A', { max_bytes: 5000 })), undefined);
      assert.equal(await tryUpdate(createStreamConfig('A')), 10113);
      assert.equal(await tryUpdate(createStreamConfig('A', { max_bytes: 2_000_000 })), 10122);
    });

    for (const [storage, limit, code] of [
      ['file', 10_000, 10047],
      ['memory', 5000, 10028],
    ] as const) {
      it(`rejects a stream that needs more ${storage} storage than other streams leave unreserved`, async () => {
        await connectAs(`ROOM_${storage}`);
        const createSizedConfig = (name: string, bytes: number) =>
          createStreamConfig(name, { storage, max_bytes: bytes });
        assert.equal(await tryCreate(createSizedConfig('A', limit + 1)), code);
        assert.equal(await tryCreate(createSizedConfig('A', limit - 1000)), undefined);
        assert.equal(await tryCreate(createSizedConfig('B', 1001)), code);
        assert.equal(await tryCreate(createSizedConfig('B', 500)), undefined);
        assert.equal(await tryUpdate(createSizedConfig('B', 1001)), code);
        assert.equal(await tryUpdate(createSizedConfig('B', 1000)), undefined);
        assert.equal(await tryCreate(createStreamConfig('C', { storage })), code);
        assert.equal(await tryUpdate(createSizedConfig('B', 999)), undefined);
        assert.equal(await tryCreate(createStreamConfig('C', { storage })), undefined);
        assert.equal(await tryUpdate(createSizedConfig('C', 1)), undefined);
        assert.equal(await tryUpdate(createSizedConfig('C', 2)), code);
        assert.equal(await tryUpdate(createStreamConfig('A', { storage })), undefined);
      });
    }

    it('adds up the reservations of all streams that a plan creates', async () => {
      await connectAs('ROOM_plan');
      await api.createStream(createStreamConfig('OLD', { max_bytes: 3000 }));
      const sizes = { A: 4000, B: 4000, C: 2000 };
      for (const [name, bytes] of Object.entries(sizes)) {
        writeFileSync(temp(`stream_${name}.json`), JSON.stringify(createStreamConfig(name, { max_bytes: bytes })));
      }
      const request = { settings: api.connection.settings, source: temp(), updateStreams: false };
      const plan = (await finishRun((ctx) => planConfiguration(request, ctx))).result;
      assert.deepEqual(
        plan.items.map(({ change }) => [change.stream, change.action, change.changes.map(({ field }) => field)]),
        [
          ['A', 'create', []],
          ['B', 'refused', ['max_bytes']],
          ['C', 'create', []],
        ],
      );
      const applyRequest = { settings: api.connection.settings, confirmed: [], undoFolder: temp('undo') };
      const { applied, failed } = (await finishRun((ctx) => applyConfiguration(applyRequest, plan, ctx))).result;
      assert.deepEqual(applied.map((each) => each.stream).sort(), ['A', 'C']);
      assert.deepEqual(
        failed.map((each) => each.stream),
        ['B'],
      );
      await assert.rejects(api.createStream(createStreamConfig('B', { max_bytes: 4000 })), { serverCode: 10047 });
    });

    it('lets a stream reserve storage that another stream releases in the same plan', async () => {
      await connectAs('ROOM_handed');
      const names = Array.from({ length: 5 }, (_, index) => [`A${index}`, `B${index}`] as const);
      for (const [small, large] of names) {
        await api.createStream(createStreamConfig(small, { max_bytes: 500 }));
        await api.createStream(createStreamConfig(large, { max_bytes: 1500 }));
        writeFileSync(temp(`stream_${small}.json`), JSON.stringify(createStreamConfig(small, { max_bytes: 1500 })));
        writeFileSync(temp(`stream_${large}.json`), JSON.stringify(createStreamConfig(large, { max_bytes: 500 })));
      }
      const request = { settings: api.connection.settings, source: temp(), updateStreams: true };
      const plan = (await finishRun((ctx) => planConfiguration(request, ctx))).result;
      const applyRequest = { settings: api.connection.settings, confirmed: [], undoFolder: temp('undo') };
      const { applied, failed } = (await finishRun((ctx) => applyConfiguration(applyRequest, plan, ctx))).result;
      assert.deepEqual([applied.length, failed], [10, []]);
    });

    it("rejects a max_consumers above the account's limit", async () => {
      await connectAs('STREAMS');
      assert.equal(await tryCreate(createStreamConfig('A', { max_consumers: 3 })), 10026);
      assert.equal(await tryCreate(createStreamConfig('A', { max_consumers: 2 })), undefined);
      if (version.startsWith('2.9.')) return;
      assert.equal(await tryUpdate(createStreamConfig('A', { max_consumers: 3 })), 10026);
      assert.equal(await tryUpdate(createStreamConfig('A', { max_consumers: 1 })), undefined);
    });

    it('rejects consumers that exceed max_consumers or max_ack_pending', async () => {
      await connectAs('CONSUMERS');
      const createConsumerConfig = (durable: string, overrides: JsonObject = {}): ConsumerConfig => ({
        durable_name: durable,
        ack_policy: 'explicit',
        ...overrides,
      });
      for (const limit of [-1, 1, 2]) {
        const name = `S${limit}`;
        const { config } = await api.createStream(createStreamConfig(name, { max_consumers: limit }));
        const tryCreateConsumer = async (consumer: ConsumerConfig) => {
          const consumers = (await api.listConsumers(name)).map((each) => each.config);
          const validationContext = await readValidationContext('', { stream: config, consumers });
          return checkPrediction(
            evaluateCreate('consumer', consumer, validationContext),
            api.createConsumer(name, consumer),
          );
        };
        assert.equal(await tryCreateConsumer(createConsumerConfig('A', { max_ack_pending: 101 })), 10121);
        if (api.rules.supportsConsumerActions) {
          const dryRunResult = await dryRunConsumer(api, name, createConsumerConfig('A', { max_ack_pending: 101 }));
          assert.equal(
            dryRunResult.valid || dryRunResult.code,
            10121,
            'server-side validation must report the limit without a local rule',
          );
        }
        assert.equal(await tryCreateConsumer(createConsumerConfig('A')), undefined);
        const [live] = await api.listConsumers(name);
        assert.equal(live?.config['max_ack_pending'], 100, 'the default must be the account limit');
        const validationContext = await readValidationContext('', { stream: config });
        assert.deepEqual(evaluateConsumerUpdate(live.config, createConsumerConfig('A'), validationContext), []);
        for (const [pending, code] of [
          [50, undefined],
          [101, 10121],
        ] as const) {
          const desiredConfig = createConsumerConfig('A', { max_ack_pending: pending });
          assert.equal(
            await checkPrediction(
              evaluateConsumerUpdate(live.config, desiredConfig, validationContext),
              api.updateConsumer(name, desiredConfig),
            ),
            code,
          );
        }
        if (limit !== 1) assert.equal(await tryCreateConsumer(createConsumerConfig('B')), undefined);
        assert.equal(await tryCreateConsumer(createConsumerConfig('C')), 10026);
      }
    });
  },
  { config: `accounts { ${accounts.join('\n')} }` },
);
