import assert from 'node:assert/strict';
import {
  evaluateCreate,
  evaluateStreamUpdate,
  type RuleContext,
} from '../../../src/engine/config/verdict/evaluateConfiguration';
import { AccountStreams } from '../../../src/engine/config/verdict/server/accountStreams';
import type { FieldChange } from '../../../src/engine/results/configurationResults';
import { isBackupError } from '../../../src/engine/errors';
import { connectForRun } from '../../../src/engine/jobs/server/connectForRun';
import type { StreamConfig } from '../../../src/engine/model';
import { JetStreamApi } from '../../../src/engine/nats/api/jetstreamApi';
import { plainSettings } from '../../support/engine/engineRun';
import { withNatsServer } from '../../support/servers/natsServer';
import { createOperatorSetup, type TieredLimits } from '../../support/servers/operator';
import { natsServerVersions } from '../../support/servers/tools';

const neverAborted = new AbortController().signal;
const tierLimits = { mem_storage: 5000, disk_storage: 10_000, streams: 3, consumer: 2, max_ack_pending: 100 };

/** Each prediction is compared with the server's actual response. */
for (const version of natsServerVersions) {
  describe(`validation in an account with tiered limits on nats-server ${version}`, () => {
    async function withTieredAccount(tiers: TieredLimits, body: (api: JetStreamApi) => Promise<void>): Promise<void> {
      const operator = createOperatorSetup(tiers);
      await withNatsServer({ version, config: operator.config }, async ({ url }) => {
        const { jwt, seed } = operator.createUser('app');
        const api = await JetStreamApi.open(
          await connectForRun({ ...plainSettings(url), credentials: { jwt, seed } }, neverAborted),
        );
        await body(api).finally(() => api.connection.close());
      });
    }

    /** Returns the server's `err_code`, or undefined on success. Asserts that the prediction names the same code. */
    async function checkPrediction(predicted: FieldChange[], request: Promise<unknown>): Promise<number | undefined> {
      const code = await request.then(
        () => undefined,
        (error: unknown) => (isBackupError(error) ? error.serverCode : assert.fail(String(error))),
      );
      const rejected = predicted.filter(({ verdict }) => verdict === 'refused').map(({ reason }) => reason);
      assert.deepEqual(
        rejected.map((reason) => /\((\d+)\)/.exec(reason ?? '')?.[1]),
        code ? [String(code)] : [],
      );
      return code;
    }

    async function readValidationContext(
      api: JetStreamApi,
      overrides: Partial<RuleContext> = {},
    ): Promise<RuleContext> {
      const [account, { streams }] = await Promise.all([api.accountInfo(), api.listStreams()]);
      return {
        version,
        clustered: false,
        streams: new AccountStreams(streams.map((each) => each.config)),
        account,
        ...overrides,
      };
    }

    it('applies the R1 limits to streams with one replica', async () => {
      await withTieredAccount({ R1: tierLimits, R3: { disk_storage: 1, streams: 1 } }, async (api) => {
        const tryCreate = async (config: StreamConfig) =>
          checkPrediction(evaluateCreate('stream', config, await readValidationContext(api)), api.createStream(config));
        const createStreamConfig = (name: string, max_bytes: number) => ({
          name,
          subjects: [name],
          max_bytes,
          num_replicas: 1,
        });
        assert.equal(await tryCreate(createStreamConfig('A', 10_001)), 10047);
        assert.equal(await tryCreate(createStreamConfig('A', 9000)), undefined);
        assert.equal(await tryCreate(createStreamConfig('B', 1001)), 10047);
        assert.equal(await tryCreate({ ...createStreamConfig('B', 500), max_consumers: 3 }), 10026);
        assert.equal(await tryCreate(createStreamConfig('B', 500)), undefined);
        const { config } = await api.streamInfo('B');
        for (const [bytes, code] of [
          [1001, 10047],
          [1000, undefined],
        ] as const) {
          const desired = createStreamConfig('B', bytes);
          assert.equal(
            await checkPrediction(
              evaluateStreamUpdate(config, desired, await readValidationContext(api)),
              api.updateStream(desired),
            ),
            code,
          );
        }
        assert.equal(await tryCreate({ ...createStreamConfig('C', 5001), storage: 'memory' }), 10028);
        const consumer = { durable_name: 'c', ack_policy: 'explicit', max_ack_pending: 101 };
        const validationContext = await readValidationContext(api, { stream: config, consumers: [] });
        assert.equal(
          await checkPrediction(
            evaluateCreate('consumer', consumer, validationContext),
            api.createConsumer('B', consumer),
          ),
          10121,
        );
      });
    });

    it("rejects a stream that has no matching tier or exceeds the tier's stream limit", async () => {
      // Set `num_replicas` explicitly, because 2.9 finds no tier if it is omitted.
      const createStreamConfig = (name: string) => ({ name, subjects: [name], num_replicas: 1 });
      await withTieredAccount({ R3: { ...tierLimits, disk_storage: -1 } }, async (api) => {
        const predicted = evaluateCreate('stream', createStreamConfig('A'), await readValidationContext(api));
        assert.equal(await checkPrediction(predicted, api.createStream(createStreamConfig('A'))), 10120);
      });
      await withTieredAccount({ R1: { disk_storage: -1, streams: 1 } }, async (api) => {
        await api.createStream(createStreamConfig('A'));
        const predicted = evaluateCreate('stream', createStreamConfig('B'), await readValidationContext(api));
        assert.equal(await checkPrediction(predicted, api.createStream(createStreamConfig('B'))), 10027);
      });
    });
  });
}
