import assert from 'node:assert/strict';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { applyConfiguration, planConfiguration } from '../../../src/engine/jobs/recreate/configurationOperations';
import { backupConfiguration } from '../../../src/engine/jobs/configuration/backupConfiguration';
import type { ConfigurationPlan } from '../../../src/engine/jobs/configuration/plan/plan';
import { planRestore } from '../../../src/engine/jobs/restore/plan/planRestore';
import { planStreamChange } from '../../../src/engine/jobs/configuration/plan/planStreamChange';
import { restore } from '../../../src/engine/jobs/restore/restore';
import { eachServerTiered } from '../../support/servers/eachServer';
import { backupRequest, finishRun, plainSettings, restoreRequest, runBackup } from '../../support/engine/engineRun';
import { deleteStream, withClient } from '../../support/streams/sampleStreams';
import { startNatsServer, type NatsServer } from '../../support/servers/natsServer';
import { useTempDir } from '../../support/disk/tempDir';

eachServerTiered('changes between planning and applying', (server, version) => {
  const temp = useTempDir();
  const settings = () => plainSettings(server().url);
  const apply = async (plan: ConfigurationPlan, targetSettings = settings(), confirmed: string[] = []) =>
    (
      await finishRun((ctx) =>
        applyConfiguration(
          { settings: targetSettings, confirmed, undoFolder: temp('undo'), backUpFirst: false },
          plan,
          ctx,
        ),
      )
    ).result;
  const planFrom = async (source: string) =>
    (await finishRun((ctx) => planConfiguration({ settings: settings(), source, updateStreams: true }, ctx))).result;
  const exportAll = async () => {
    const request = { settings: settings(), directory: temp('config') };
    await finishRun((ctx) => backupConfiguration(request, ctx));
    return temp('config');
  };

  let otherServer: NatsServer;
  before(async () => {
    otherServer = await startNatsServer({ version });
    await withClient(server().url, (_, jsm) => jsm.streams.add({ name: 'ORDERS', subjects: ['orders.>'] }));
  });
  after(() => otherServer.stop());

  it('cause the plan to be rejected if the context connects to a different server', async () => {
    const folder = await exportAll();
    const setFolder = (await runBackup(backupRequest(settings(), temp('sets')))).result.directory ?? '';
    await deleteStream(server().url, 'ORDERS');
    const plan = await planFrom(folder);
    const restorePlan = (await finishRun((ctx) => planRestore(restoreRequest(settings(), setFolder), ctx))).result;
    const otherSettings = plainSettings(otherServer.url);
    await assert.rejects(apply(plan, otherSettings), { code: 'changedMeanwhile' });
    await assert.rejects(
      finishRun((ctx) => restore(restoreRequest(otherSettings, setFolder), restorePlan, ctx)),
      {
        code: 'changedMeanwhile',
      },
    );
    await withClient(otherServer.url, async (_, jsm) => {
      assert.deepEqual(await jsm.streams.names().next(), []);
    });
    assert.equal((await apply(plan)).applied.length, 1);
  });

  it('require confirmation if the plan would delete messages that arrived after planning @quick', async () => {
    const change = { max_msgs: 1 };
    const request = { settings: settings(), streams: ['ORDERS'], change };
    const plan = (await finishRun((ctx) => planStreamChange(request, ctx))).result;
    assert.equal(plan.items[0]?.change.deletes, undefined);
    await withClient(server().url, async (nc) => {
      for (let number = 0; number < 3; number += 1) await nc.jetstream().publish('orders.new', '');
    });
    const { applied, failed } = await apply(plan);
    assert.deepEqual(applied, []);
    assert.deepEqual(
      failed.map(({ stream, error }) => [stream, error.code]),
      [['ORDERS', 'confirmationRequired']],
    );
    await withClient(server().url, async (_, jsm) => {
      assert.equal((await jsm.streams.info('ORDERS')).state.messages, 3);
    });
    assert.equal((await apply(plan, settings(), ['ORDERS'])).applied.length, 1);
  });

  it('prevent all changes if a file that the plan found unchanged was edited', async () => {
    const folder = await exportAll();
    const write = (name: string, description: string) =>
      writeFileSync(join(folder, `stream_${name}.json`), JSON.stringify({ name, description }));
    for (const name of ['A', 'B']) write(name, 'old');
    await apply(await planFrom(folder));
    write('A', 'new');
    const plan = await planFrom(folder);
    write('B', 'new');
    const { applied, failed } = await apply(plan);
    assert.deepEqual([applied, failed.map(({ stream }) => stream)], [[], ['B', 'A']]);
    assert.equal(existsSync(temp('undo')), false);
  });

  it('prevent a file from being applied if it was edited after planning', async () => {
    const file = join(await exportAll(), 'stream_ORDERS.json');
    const text = readFileSync(file, 'utf8');
    const setDescription = (description: string) =>
      writeFileSync(file, text.replace('"name"', `"description": ${JSON.stringify(description)},\n  "name"`));
    setDescription('as planned');
    const plan = await planFrom(file);
    assert.equal(plan.items[0]?.change.action, 'update');
    setDescription('as shown beside the plan');
    const { applied, failed } = await apply(plan);
    assert.deepEqual([applied, failed.map(({ error }) => error.code)], [[], ['changedMeanwhile']]);
    assert.equal((await apply(await planFrom(file))).applied.length, 1);
  });
});
