import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { useCleanUp } from '../../support/disk/cleanUp';
import { readPayloads } from '../../support/engine/replaceRun';
import { useTool } from '../../support/engine/useTool';
import { eventually } from '../../support/eventually';
import { startCluster } from '../../support/servers/cluster';
import { startNatsServer } from '../../support/servers/natsServer';
import { natsServerVersions } from '../../support/servers/tools';
import { deleteStream, withClient } from '../../support/streams/sampleStreams';

const version = natsServerVersions.at(-1) ?? '';

describe("the tool on a developer's server", () => {
  const cleanUp = useCleanUp();
  const tool = useTool();
  let url = '';
  beforeEach(async () => ({ url } = cleanUp(await startNatsServer({ version }), (each) => each.stop())));
  const run = async (exitCode: number, ...args: string[]) => {
    const { out, log } = await tool.run(exitCode, ...args, '--server', url, '--name', 'shop');
    return out + log;
  };
  const listSets = () =>
    readdirSync(tool.folder('jetstream-backups', 'shop'))
      .filter((name) => /^\d/.test(name))
      .map((name) => tool.folder('jetstream-backups', 'shop', name));

  describe('after an experiment was discarded', () => {
    const publish = (body: string) => withClient(url, (nc) => nc.jetstream().publish('ORDERS', body));
    const create = () => withClient(url, (_, jsm) => jsm.streams.add({ name: 'ORDERS' }));
    const restore = (existing: string, ...source: string[]) =>
      run(0, 'restore', ...source, '--existing', existing, '--confirm', 'ORDERS', '--yes');
    const wipeAndRepair = async () => {
      await deleteStream(url, 'ORDERS');
      await create();
      return await run(0, 'repair', '--yes');
    };
    beforeEach(async () => {
      await create();
      await publish('order');
      await run(0, 'backup');
      await publish('experiment');
      await restore('replace');
    });

    it('does not recommend its safety backup', async () => {
      await publish('second experiment');
      assert.doesNotMatch(await restore('replace'), /has newer messages/);
      assert.doesNotMatch(await wipeAndRepair(), /has newer messages|--existing merge/);
      assert.deepEqual(await readPayloads(url, 'ORDERS'), ['order']);
    });

    for (const existing of ['replace', 'merge']) {
      it(`recommends its safety backup if a ${existing} has brought it back`, async () => {
        const safety = listSets()[1] ?? '';
        await restore(existing, safety);
        assert.ok((await wipeAndRepair()).includes(`restore ${safety} `));
      });
    }
  });

  it('refuses the replicas of a cluster once, and prints a command that works', async () => {
    const cluster = cleanUp(await startCluster({ version }), (each) => each.stop());
    const replicas = { AUDIT: 1, EVENTS: 3, ORDERS: 3 };
    await withClient(cluster.url, async (nc, jsm) => {
      for (const [name, count] of Object.entries(replicas)) {
        await eventually(() => jsm.streams.add({ name, num_replicas: count }));
        await eventually(() => nc.jetstream().publish(name, name, { msgID: name }));
      }
    });
    await tool.run(0, 'backup', '--server', cluster.url, '--name', 'shop');
    assert.equal((await run(3, 'restore', '--dry-run')).match(/not in a cluster/g)?.length, 1);
    for (const command of [['repair'], ['restore', ...listSets()]]) {
      const output = await run(3, ...command, '--yes');
      // The plan and the result each state it.
      assert.equal(output.match(/not in a cluster/g)?.length, 2, output);
      const [printed = '', ...others] = new Set(output.match(/(?<=^ +jetstream-backup ).*/gm));
      assert.deepEqual(others, []);
      assert.ok(printed.startsWith(`${command.join(' ')} --stream EVENTS --stream ORDERS --replicas 1 `), output);
      await tool.run(0, ...printed.split(' '), '--yes');
      for (const name of Object.keys(replicas)) {
        assert.deepEqual(await readPayloads(url, name), [name]);
        await deleteStream(url, name);
      }
    }
  });
});
