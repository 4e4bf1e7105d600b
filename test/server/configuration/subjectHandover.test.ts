import assert from 'node:assert/strict';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { AckPolicy, RetentionPolicy } from 'nats';
import type { StreamConfig } from '../../../src/engine/model';
import { applyConfiguration, planConfiguration } from '../../../src/engine/jobs/recreate/configurationOperations';
import { withUpdateStreams, type ConfigurationPlan } from '../../../src/engine/jobs/configuration/plan/plan';
import { eachServer } from '../../support/servers/eachServer';
import { finishRun, plainSettings } from '../../support/engine/engineRun';
import { withClient } from '../../support/streams/sampleStreams';
import { useTempDir } from '../../support/disk/tempDir';

eachServer('moving subjects between streams or consumers', (server) => {
  const temp = useTempDir();
  const chainNumbers = Array.from({ length: 12 }, (_, index) => index + 10);
  const settings = () => plainSettings(server().url);
  const plan = async (
    desired: StreamConfig[],
    updateStreams: boolean,
    consumers: { durable_name: string }[] = [],
  ): Promise<ConfigurationPlan> => {
    rmSync(temp('config'), { recursive: true, force: true });
    mkdirSync(temp('config'));
    for (const config of desired) writeFileSync(temp('config', `stream_${config.name}.json`), JSON.stringify(config));
    for (const config of consumers) {
      writeFileSync(temp('config', `stream_WORK_consumer_${config.durable_name}.json`), JSON.stringify(config));
    }
    const request = { settings: settings(), source: temp('config'), updateStreams };
    return (await finishRun((ctx) => planConfiguration(request, ctx))).result;
  };
  const apply = async (planned: ConfigurationPlan) => {
    const request = { settings: settings(), confirmed: [], undoFolder: temp('undo') };
    return (await finishRun((ctx) => applyConfiguration(request, planned, ctx))).result;
  };
  const actionsOf = ({ items }: ConfigurationPlan) => items.map(({ change }) => [change.stream, change.action]);

  it("creates a stream with another stream's subject only if the plan also releases that subject", async () => {
    await withClient(server().url, (_, jsm) => jsm.streams.add({ name: 'GIVES', subjects: ['kept', 'given'] }));
    const desired = [
      { name: 'GIVES', subjects: ['kept'] },
      { name: 'A_TAKES', subjects: ['given'] },
    ];
    const planWithoutUpdates = await plan(desired, false);
    const rejected = [
      ['GIVES', 'differs'],
      ['A_TAKES', 'refused'],
    ];
    assert.deepEqual(actionsOf(planWithoutUpdates), rejected);
    const planWithUpdates = withUpdateStreams(planWithoutUpdates, true);
    assert.deepEqual(actionsOf(planWithUpdates), [
      ['GIVES', 'update'],
      ['A_TAKES', 'create'],
    ]);
    assert.deepEqual(actionsOf(withUpdateStreams(await plan(desired, true), false)), rejected);
    const { applied, failed } = await apply(planWithUpdates);
    assert.deepEqual([applied.length, failed], [2, []]);
  });

  it('succeeds if each work queue consumer takes over the filter subject of the next one', async () => {
    const consumers = (offset: number) =>
      chainNumbers.map((number) => ({
        durable_name: `C${number}`,
        ack_policy: AckPolicy.Explicit,
        filter_subject: `work.${number + offset}`,
      }));
    const stream = { name: 'WORK', subjects: ['work.*'], retention: RetentionPolicy.Workqueue };
    await withClient(server().url, async (_, jsm) => {
      await jsm.streams.add(stream);
      for (const config of consumers(0)) await jsm.consumers.add('WORK', config);
    });
    for (const offset of [1, 0]) {
      const { applied, failed } = await apply(await plan([stream], true, consumers(offset)));
      assert.deepEqual([applied.length, failed], [chainNumbers.length, []]);
    }
  });

  it('succeeds if each stream takes over the subject of the next one', async () => {
    const shiftedStreams = (offset: number) =>
      chainNumbers.map((number) => ({ name: `ROW${number}`, subjects: [`row.${number + offset}`] }));
    await withClient(server().url, async (_, jsm) => {
      for (const config of shiftedStreams(0)) await jsm.streams.add(config);
    });
    for (const offset of [1, 0]) {
      const { applied, failed } = await apply(await plan(shiftedStreams(offset), true));
      assert.deepEqual([applied.length, failed], [chainNumbers.length, []]);
    }
  });
});
