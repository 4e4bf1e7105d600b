import assert from 'node:assert/strict';
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { delimiter, dirname } from 'node:path';
import type { RestoreConsumersResult } from '../../../src/engine';
import { runOrThrow } from '../../support/cli/installTool';
import { useCleanUp } from '../../support/disk/cleanUp';
import { toolFile, useTool } from '../../support/engine/useTool';
import { eventually } from '../../support/eventually';
import { startHubAndLeaf } from '../../support/servers/hubAndLeaf';
import { startNatsServer } from '../../support/servers/natsServer';
import { natsCliPath, natsServerVersions } from '../../support/servers/tools';
import {
  consume,
  createConsumer,
  createNumberedStream,
  deleteConsumer,
  publishNumbered,
  range,
  requestApi,
} from '../../support/streams/consumerClients';
import { readStream, withClient } from '../../support/streams/sampleStreams';
import { writeContextFiles } from '../../support/vscode/contextFiles';

const version = natsServerVersions.at(-1) ?? '';

describe('restore --consumer', () => {
  const { folder, env, run, runWithJson } = useTool();
  const cleanUp = useCleanUp();
  const select = ['--context', 'prod', '--stream', 'ORDERS', '--consumer', 'billing'];
  beforeEach(() => {
    mkdirSync(folder('bin'));
    symlinkSync(toolFile, folder('bin', 'jetstream-backup'));
    symlinkSync(natsCliPath(), folder('bin', 'nats'));
  });
  const runLine = (line: string) =>
    runOrThrow('/bin/sh', ['-c', line], folder(), {
      ...env,
      PATH: [folder('bin'), dirname(process.execPath)].join(delimiter),
    });

  async function backUpOrders(config: object = {}): Promise<string> {
    const { url } = cleanUp(await startNatsServer({ version }), (server) => server.stop());
    writeContextFiles(folder(), { prod: { url } });
    await createNumberedStream(url, 'ORDERS', 60, config);
    await createConsumer(url, 'ORDERS', 'billing');
    await consume(url, 'ORDERS', 'billing', 40);
    await run(0, 'backup', '--context', 'prod');
    return url;
  }

  it('shows the plan, and prints a command that returns to the previous position', async () => {
    const url = await backUpOrders();
    await consume(url, 'ORDERS', 'billing', 15);
    const plan = /billing: moves from sequence 56 to 41\.\n {4}It will deliver 15 messages again\./;
    assert.match((await run(0, 'restore', ...select, '--dry-run')).out, plan);
    assert.match((await run(2, 'restore', ...select)).log, /Nothing was changed\. To proceed, add --yes/);
    const { out } = await run(0, 'restore', ...select, '--yes');
    assert.deepEqual(await consume(url, 'ORDERS', 'billing', 1), [41]);
    await runLine(`${/previous position, run:\n {2}(.*)/.exec(out)?.[1] ?? assert.fail(out)} --yes`);
    assert.deepEqual(await consume(url, 'ORDERS', 'billing', 1), [56]);
  });

  it('is named by the backup that misses a consumer, and by the plan of apply', async () => {
    const url = await backUpOrders();
    await run(0, 'export', '--context', 'prod');
    await deleteConsumer(url, 'ORDERS', 'billing');
    const { out, log } = await run(0, 'backup', '--context', 'prod');
    const apply = await run(0, 'apply', '--context', 'prod', '--dry-run');
    const lines = [
      /Consumer billing of stream ORDERS no longer exists[^]*, run:\n {2}(.*)/.exec(out + log)?.[1],
      /Delivery starts at the stream's first message, sequence 1\. [^]*, run:\n {2}(.*)/.exec(apply.out)?.[1],
    ];
    for (const line of lines) {
      assert.match(line ?? '', /restore \S*prod\/\d{4}-\S* --stream ORDERS --consumer billing .*--context prod$/);
      await runLine(`${line} --yes`);
      assert.deepEqual(await consume(url, 'ORDERS', 'billing', 1), [41]);
      await deleteConsumer(url, 'ORDERS', 'billing');
    }
    const { result } = await runWithJson<RestoreConsumersResult>(0, 'restore', ...select, '--yes');
    assert.deepEqual([result.consumers[0]?.action, result.consumers[0]?.nextSeq], ['create', '41']);
  });

  it('needs the name of a work queue to skip its messages', async () => {
    await backUpOrders({ retention: 'workqueue' });
    assert.match((await run(2, 'restore', ...select, '--until', '50', '--yes')).log, /add --confirm ORDERS/);
    await run(0, 'restore', ...select, '--until', '50', '--yes', '--confirm', 'ORDERS');
  });

  it('exits with 3 if only some consumers are restored, and with 2 for flags that change a stream', async () => {
    const url = await backUpOrders();
    await createConsumer(url, 'ORDERS', 'live', { deliver_policy: 'new' });
    assert.match(
      (await run(3, 'restore', ...select, '--consumer', 'live', '--until', '5', '--yes')).out,
      /With --start-sequence/,
    );
    for (const flags of [
      ['--existing', 'replace'],
      ['--stream', 'OTHER'],
      ['--subject', 'a'],
      ['--until', '61'],
    ])
      await run(2, 'restore', ...select, ...flags, '--yes');
    await run(2, 'restore', '--context', 'prod', '--start-sequence');
  });

  it('gives a promoted mirror the consumers of its origin', async () => {
    const deployments = await startHubAndLeaf(natsServerVersions[0] ?? '', version, { leafDomain: 'new' });
    const { hub, leaf } = cleanUp(deployments, (each) => each.stop());
    writeContextFiles(folder(), { old: { url: hub.url }, new: { url: leaf.url } });
    await createNumberedStream(hub.url, 'ORDERS', 50);
    await createConsumer(hub.url, 'ORDERS', 'billing');
    await consume(hub.url, 'ORDERS', 'billing', 40);
    const apply = (config: object) => {
      writeFileSync(folder('stream.json'), JSON.stringify({ name: 'ORDERS', ...config }));
      return run(0, 'apply', 'stream.json', '--context', 'new', '--update-streams', '--yes');
    };
    await apply({ mirror: { name: 'ORDERS', external: { api: '$JS.hub.API' } } });
    await publishNumbered(hub.url, 'ORDERS', 10);
    const origin = await readStream(hub.url, 'ORDERS');
    await eventually(async () => {
      const { state } = await withClient(leaf.url, (nc) =>
        requestApi<{ state: { last_seq: number } }>(nc, 'STREAM.INFO.ORDERS'),
      );
      assert.equal(state.last_seq, 60);
    });
    await run(0, 'backup', '--context', 'old', '--stream', 'ORDERS');
    await runLine('nats --context old stream edit ORDERS --subjects retired.orders --force');
    await apply({ subjects: ['ORDERS.*'] });
    await runLine("jetstream-backup restore --context new --name old --stream ORDERS --consumer '*' --yes");
    assert.deepEqual((await readStream(leaf.url, 'ORDERS')).messages, origin.messages);
    await publishNumbered(leaf.url, 'ORDERS', 1);
    await createConsumer(leaf.url, 'ORDERS', 'billing');
    assert.deepEqual((await consume(leaf.url, 'ORDERS', 'billing', 21)).join(), range(41, 61).join());
    assert.equal((await readStream(hub.url, 'ORDERS')).lastSeq, 60);
  });
});
