import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { applyConfiguration, planConfiguration } from '../../../src/engine/jobs/recreate/configurationOperations';
import { connectForRun } from '../../../src/engine/jobs/server/connectForRun';
import { JetStreamApi } from '../../../src/engine/nats/api/jetstreamApi';
import { isServerVersionAtLeast } from '../../../src/engine/util/serverVersion';
import { finishRun, plainSettings } from '../../support/engine/engineRun';
import { useTempDir } from '../../support/disk/tempDir';
import { eachServer } from '../../support/servers/eachServer';

const neverAborted = new AbortController().signal;
const accounts = `accounts {
  FEW: { jetstream: { max_consumers: 3 }, users: [{ user: FEW, password: "x" }] }
  MANY: { jetstream: enabled, users: [{ user: MANY, password: "x" }] }
}`;

eachServer(
  'plans that exceed the consumer limit',
  (server, version) => {
    const temp = useTempDir();
    const settingsOf = (user: string) => ({ ...plainSettings(server().url), credentials: { user, password: 'x' } });

    async function planConsumers(user: string, count: number) {
      writeFileSync(temp('stream_S.json'), JSON.stringify({ name: 'S', storage: 'memory' }));
      for (let number = 0; number < count; number += 1) {
        const consumer = { durable_name: `C${number}`, ack_policy: 'explicit', mem_storage: true };
        writeFileSync(temp(`stream_S_consumer_C${number}.json`), JSON.stringify(consumer));
      }
      const request = { settings: settingsOf(user), source: temp(), updateStreams: false };
      return (await finishRun((ctx) => planConfiguration(request, ctx))).result;
    }

    it('count consumers that other clients created toward the limit @versions', async () => {
      const api = await JetStreamApi.open(await connectForRun(settingsOf('FEW'), neverAborted));
      try {
        await api.createStream({ name: 'S', storage: 'memory' });
        // Before nats-server 2.10, `createConsumer` can create only durable consumers.
        const clientConsumerConfig = isServerVersionAtLeast(version, 10)
          ? { name: 'OWN', inactive_threshold: 600e9 }
          : { durable_name: 'OWN' };
        await api.createConsumer('S', { ...clientConsumerConfig, ack_policy: 'explicit' });
        const { items } = await planConsumers('FEW', 4);
        const actions = items.filter(({ change }) => change.kind === 'consumer').map(({ change }) => change.action);
        assert.deepEqual(actions, ['create', 'create', 'refused', 'refused']);
      } finally {
        await api.connection.close();
      }
    });

    it('warn about consumers above the default limit of 1,000 on nats-server 2.15 and later @versions', async () => {
      const plan = await planConsumers('MANY', 1002);
      const consumersWithWarnings = plan.items.flatMap(({ change }) =>
        change.warnings.length > 0 ? [change.consumer] : [],
      );
      assert.equal(consumersWithWarnings.length, isServerVersionAtLeast(version, 15) ? 2 : 0);
      if (!isServerVersionAtLeast(version, 15)) return;
      const request = { settings: settingsOf('MANY'), confirmed: [], undoFolder: temp('undo') };
      const { failed } = (await finishRun((ctx) => applyConfiguration(request, plan, ctx))).result;
      assert.equal(failed.length, consumersWithWarnings.length);
      assert.match(failed[0]?.error.message ?? '', /10026/);
    });
  },
  { config: accounts },
);
