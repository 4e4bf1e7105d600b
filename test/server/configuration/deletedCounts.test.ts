import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { AckPolicy } from 'nats';
import { applyConfiguration as applyChanges } from '../../../src/engine/jobs/configuration/apply';
import { applyConfiguration } from '../../../src/engine/jobs/recreate/configurationOperations';
import { assessApply } from '../../../src/engine/jobs/configuration/assessConfiguration';
import type { ConfigurationPlan } from '../../../src/engine/jobs/configuration/plan/plan';
import { recountPlan } from '../../../src/engine/jobs/configuration/recountPlan';
import type { StreamConfig } from '../../../src/engine/model';
import { useTempDir } from '../../support/disk/tempDir';
import { useConfigurationRuns } from '../../support/engine/configurationRun';
import { finishRun, plainSettings } from '../../support/engine/engineRun';
import { eventually } from '../../support/eventually';
import { eachServerTiered } from '../../support/servers/eachServer';
import { withClient } from '../../support/streams/sampleStreams';

eachServerTiered('the count of deleted messages', (server) => {
  const temp = useTempDir();
  const settings = () => plainSettings(server().url);
  const runs = useConfigurationRuns(settings);

  const publish = (subject: string, count: number) =>
    withClient(server().url, (nc) =>
      Promise.all(Array.from({ length: count }, () => nc.jetstream().publish(subject, 'x'.repeat(100)))),
    );
  const countMessages = async (stream: string) => (await runs.api.streamInfo(stream)).state.messages;

  async function planAfter(messages: number, config: StreamConfig): Promise<ConfigurationPlan> {
    await runs.change({ name: config.name });
    await publish(config.name, messages);
    return await runs.plan(config);
  }

  async function apply(
    plan: ConfigurationPlan,
    stream: string,
    afterBackup?: () => Promise<ConfigurationPlan['server']>,
  ) {
    const safety = { safetyFolder: temp('safety'), parallel: 1, toolVersion: '0.0.0' };
    const request = { settings: settings(), confirmed: [stream], undoFolder: temp('undo'), safety };
    // Only the inner step has a hook between the safety backup and the update.
    const run = finishRun((ctx) =>
      afterBackup ? applyChanges(request, plan, ctx, undefined, afterBackup) : applyConfiguration(request, plan, ctx),
    );
    return (await run).result;
  }

  it('includes the messages that arrive after the plan, in the confirmation and in the result @quick', async () => {
    const plan = await planAfter(15, { name: 'GROWING', max_msgs: 10 });
    await publish('GROWING', 200);
    const { result: recounted } = await finishRun((ctx) => recountPlan(settings(), plan, ctx));
    assert.deepEqual(
      [plan, recounted].map(({ items }) => items[0]?.change.deletes?.messages),
      [5, 205],
    );
    await publish('GROWING', 100);
    const { details } = assessApply(await apply(recounted, 'GROWING'));
    assert.match(details.join('\n'), /Deleted 305 messages from GROWING\. They were saved/);
  });

  it('is exact in the result although the plan had only an upper bound', async () => {
    const plan = await planAfter(100, { name: 'SIZED', max_bytes: 5000 });
    const { deleted } = (await apply(plan, 'SIZED')).applied[0] ?? {};
    assert.equal(plan.items[0]?.change.deletes?.exact, false);
    assert.deepEqual([deleted?.messages, deleted?.exact], [100 - (await countMessages('SIZED')), true]);
  });

  it('causes a safety backup if only the new messages exceed the limit @quick', async () => {
    const plan = await planAfter(5, { name: 'SURPRISED', max_msgs: 10 });
    await publish('SURPRISED', 20);
    const { deleted, savedIn } = (await apply(plan, 'SURPRISED')).applied[0] ?? {};
    assert.deepEqual([deleted?.messages, savedIn !== undefined], [15, true]);
  });

  it('is absent from the result if the messages have gone since the plan', async () => {
    const plan = await planAfter(15, { name: 'PURGED', max_msgs: 10 });
    await withClient(server().url, (_, jsm) => jsm.streams.purge('PURGED'));
    assert.doesNotMatch(assessApply(await apply(plan, 'PURGED')).details.join('\n'), /delete/i);
  });

  it('is zero if the safety backup cannot be written, and the error has the step without one @quick', async () => {
    const plan = await planAfter(15, { name: 'UNSAVED', max_msgs: 10 });
    writeFileSync(temp('safety'), 'a file in place of the folder');
    await assert.rejects(apply(plan, 'UNSAVED'), { option: 'backupFirst', steps: [{ kind: 'repeatWithoutBackup' }] });
    assert.equal(await countMessages('UNSAVED'), 15);
  });

  it('names the deleted messages that arrived after the safety backup', async () => {
    const plan = await planAfter(15, { name: 'LATE', max_msgs: 10 });
    const result = await apply(plan, 'LATE', () => publish('LATE', 30).then(() => plan.server));
    assert.match(
      assessApply(result).details.join('\n'),
      /Deleted 35 messages from LATE\. Except for 20 messages that arrived after its safety backup/,
    );
  });

  it('omits the messages that a busy interest stream finishes during the update @quick', async () => {
    const stream = { name: 'BUSY', subjects: ['BUSY.*'], retention: 'interest' } satisfies StreamConfig;
    await runs.change(stream);
    await withClient(server().url, async (nc, jsm) => {
      const filter = { filter_subject: 'BUSY.slow', ack_policy: AckPolicy.Explicit };
      await jsm.consumers.add('BUSY', { durable_name: 'slow', ...filter });
      await publish('BUSY.slow', 50);
      const planExpiry = () => runs.plan({ ...stream, max_age: 100e6, duplicate_window: 100e6 });
      await eventually(async () => assert.equal((await planExpiry()).items[0]?.change.deletes?.messages, 50));
      const done = new AbortController();
      const keepPublishing = async () => {
        while (!done.signal.aborted) await nc.jetstream().publish('BUSY.finished');
      };
      const applying = apply(await planExpiry(), 'BUSY').finally(() => done.abort());
      const [{ applied }] = await Promise.all([applying, keepPublishing()]);
      assert.deepEqual([applied[0]?.deleted?.messages, applied[0]?.unsaved], [50, undefined]);
    });
  });

  it('includes the messages that a queue receives after its safety backup @quick', async () => {
    const stream = { name: 'QUEUE', retention: 'workqueue' } satisfies StreamConfig;
    await runs.change(stream);
    await publish('QUEUE', 15);
    const plan = await runs.plan({ ...stream, max_msgs: 10 });
    const { applied } = await apply(plan, 'QUEUE', () => publish('QUEUE', 30).then(() => plan.server));
    const { deleted, unsaved } = applied[0] ?? {};
    assert.deepEqual([deleted?.messages, deleted?.exact, unsaved], [35, true, 20]);
  });
});
