import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { AckPolicy, StorageType } from 'nats';
import { applyConfiguration, planConfiguration } from '../../../src/engine/jobs/recreate/configurationOperations';
import { backupConfiguration } from '../../../src/engine/jobs/configuration/backupConfiguration';
import type { OperationContext } from '../../../src/engine/jobs/run/operationContext';
import { inParallel } from '../../../src/engine/util/async/inParallel';
import { eachServer } from '../../support/servers/eachServer';
import { finishRun, plainSettings } from '../../support/engine/engineRun';
import { withClient } from '../../support/streams/sampleStreams';
import { useTempDir } from '../../support/disk/tempDir';
import { assertNonBlocking } from '../../support/vscode/threadLoad';

const streamCount = 2000;
/** Total number of durable consumers: one on every tenth stream. */
const consumerCount = streamCount / 10;

eachServer(`the configuration of ${streamCount} streams`, (server) => {
  const temp = useTempDir();

  it('exports to identical files after all streams are deleted and restored', async () => {
    const settings = plainSettings(server().url);
    const numbers = Array.from({ length: streamCount }, (_, index) => index);
    await withClient(server().url, async (_, jsm) => {
      await inParallel(numbers, 32, async (number) => {
        const name = `S${number}`;
        await jsm.streams.add({ name, subjects: [`s.${number}.>`], storage: StorageType.Memory, max_msgs: number });
        if (number % 10 === 0)
          await jsm.consumers.add(name, { durable_name: 'c', ack_policy: AckPolicy.Explicit, mem_storage: true });
      });
    });
    const backUp = async () =>
      (await finishRun((ctx) => backupConfiguration({ settings, directory: temp('config') }, ctx))).result;
    assert.deepEqual((await backUp()).written.length, streamCount + consumerCount);
    const firstExportHash = hashFolderContent(temp('config'));
    assert.deepEqual((await backUp()).written, []);
    await withClient(server().url, async (_, jsm) => {
      await inParallel(numbers, 32, (number) => jsm.streams.delete(`S${number}`));
    });
    const request = { settings, source: temp('config'), updateStreams: false };
    const plan = (await finishRun((ctx) => planConfiguration(request, ctx))).result;
    assert.deepEqual(
      plan.items.filter(({ change }) => change.action !== 'create').map(({ change }) => change),
      [],
    );
    const run = (ctx: OperationContext) =>
      applyConfiguration({ settings, confirmed: [], undoFolder: temp('undo') }, plan, ctx);
    const { applied, failed } = (await finishRun(run)).result;
    assert.deepEqual(failed, []);
    assert.equal(applied.length, streamCount + consumerCount);
    assert.deepEqual((await backUp()).written, []);
    assert.equal(hashFolderContent(temp('config')), firstExportHash);
    const secondPlan = (await finishRun((ctx) => planConfiguration(request, ctx))).result;
    assert.deepEqual(
      secondPlan.items.filter(({ change }) => change.action !== 'unchanged').map(({ change }) => change),
      [],
    );
    const bulkUpdateRequest = { ...request, updateStreams: true, overrides: { config: { description: 'reviewed' } } };
    const bulkUpdateRun = await assertNonBlocking('planning a change of each', () =>
      finishRun((ctx) => planConfiguration(bulkUpdateRequest, ctx)),
    );
    assert.equal(bulkUpdateRun.result.items.filter(({ change }) => change.action === 'update').length, streamCount);
    assert.ok(bulkUpdateRun.result.asked.questions >= streamCount);
  });
});

function hashFolderContent(folder: string): string {
  const hash = createHash('sha256');
  for (const name of readdirSync(folder).sort()) hash.update(name).update(readFileSync(join(folder, name)));
  return hash.digest('hex');
}
