import assert from 'node:assert/strict';
import type { BackupResult } from '../../../src/engine';
import { useCleanUp } from '../../support/disk/cleanUp';
import { eventually } from '../../support/eventually';
import { ToolSite } from '../../support/history/toolSite';
import { startHubAndLeaf } from '../../support/servers/hubAndLeaf';
import { startRelay } from '../../support/servers/network/relay';
import { natsServerVersions, newestV1Version, newestVersion } from '../../support/servers/tools';
import { withClient } from '../../support/streams/sampleStreams';
import { writeContextFiles } from '../../support/vscode/contextFiles';

const repairAll = ['repair', '--yes', '--confirm', '*'];
const lossOrRepair = /lost data|jetstream-backup repair/;

describe('a context that leads to another server', () => {
  const cleanUp = useCleanUp();
  const startSite = async (name?: string, version?: string) =>
    cleanUp(await ToolSite.start(version, name && `server_name: ${name}`), (site) => site.stop());

  /** Starts two servers. The tool runs in the folder of `own`, and `connectTo` selects the server that it reaches. */
  async function startSites(names: readonly string[] = [], sharesPort = true, version?: string) {
    const own = await startSite(names[0], version);
    const other = await startSite(names[1], version);
    const addressOf = ({ server }: ToolSite) => `${server.host}:${server.port}`;
    const relay = cleanUp(await startRelay({ target: addressOf(own) }), (each) => each.cut());
    const connectTo = (site: ToolSite) => {
      relay.redirect(addressOf(site));
      writeContextFiles(own.folder, { prod: { url: sharesPort ? relay.url : site.server.url } });
    };
    connectTo(own);
    return { own, other, connectTo, relay };
  }

  for (const [names, sharesPort, older] of [
    [[], true, 'other'],
    [['nats', 'nats'], true, 'own'],
    [['nats', 'nats'], false, 'other'],
    [['local', 'prod'], true, 'other'],
    [['local', 'prod'], false, 'own'],
  ] as const) {
    const setup = `${names.join(' and ') || 'no names'}, ${sharesPort ? 'one port' : 'two ports'}, ${older} stream older`;
    it(`raises an alarm without a repair until the right server is backed up (${setup})`, async () => {
      const { own, other, connectTo } = await startSites(names, sharesPort);
      for (const site of older === 'own' ? [own, other] : [other, own]) await site.create('ORDERS', 10);
      await own.publish('ORDERS', 20);
      await own.create('OWN', 5);
      await own.create('IDLE');
      await other.publish('ORDERS', 190);
      await other.create('OTHER', 7);
      await other.create('IDLE', 3);
      const first = await own.backUp();

      connectTo(other);
      const repair = () => own.run(3, ...repairAll, ...(sharesPort ? [] : ['--dry-run']));
      const live = [await repair(), (await own.runUnchecked('assess')).output];
      const recorded = [await own.run(0, 'backup'), await own.run(7, 'status')];
      live.push(await repair());
      for (const output of sharesPort ? [...live, ...recorded] : recorded) {
        assert.match(output, /another server: ORDERS already had different messages/);
        assert.doesNotMatch(output.replace(/anyway, run:\n.*/, ''), lossOrRepair);
      }
      if (!sharesPort) for (const output of live) assert.match(output, /another stream of the same name: ORDERS/);
      assert.deepEqual(await other.countMessages(), { IDLE: 3, ORDERS: 200, OTHER: 7 });
      const stray = own.listSets().at(-1);
      await own.run(0, 'prune', '--keep-last', '1', '--yes');
      assert.deepEqual(own.listSets(), [first, stray]);

      connectTo(own);
      await own.publish('ORDERS', 1);
      await own.run(0, ...repairAll);
      const last = await own.backUp();
      assert.doesNotMatch(await own.run(0, 'status'), /repair.*ORDERS/);
      await own.run(0, ...repairAll);
      assert.deepEqual(await own.countMessages(), { IDLE: 0, ORDERS: 31, OWN: 5 });
      await own.run(0, 'prune', '--keep-last', '1', '--yes');
      assert.deepEqual(own.listSets(), [stray, last]);
    });
  }

  it('is neither restored nor reported as a loss once the context leads to the right server again', async () => {
    const { own, other, connectTo } = await startSites();
    for (const name of ['ORDERS', 'IDLE', 'OTHER']) await other.create(name, 200);
    for (const name of ['ORDERS', 'OWN']) await own.create(name, 30);
    await own.create('IDLE');
    await own.backUp();
    connectTo(other);
    await own.backUp();
    connectTo(own);
    await own.delete('OWN');
    const refusal = await own.run(2, 'restore', '--yes');
    assert.match(refusal, /seems to be from another server/);
    const [, before = ''] = /jetstream-backup restore.* --before (\S+)/.exec(refusal) ?? [];
    const restore = ['restore', '--existing', 'skip', '--yes'];
    const outputs = [refusal, await own.run(0, ...restore, '--before', before)];
    assert.deepEqual(await own.countMessages(), { IDLE: 0, ORDERS: 30, OWN: 30 });

    await own.backUp();
    outputs.push(await own.run(0, ...restore), await own.run(0, 'status'));
    assert.match(outputs.at(-1) ?? '', /A backup of .* that seems to be from another server/);
    assert.doesNotMatch(outputs.join('\n'), /\blost\b|\bloss\b|jetstream-backup repair|--existing merge/);
  });

  it('repairs only the streams that are named', async () => {
    const { own, other, connectTo } = await startSites([], true, natsServerVersions[0]);
    await other.create('ORDERS', 200);
    for (const name of ['ORDERS', 'A', 'B']) await own.create(name, 30);
    await own.backUp();
    connectTo(other);
    await own.run(3, ...repairAll, '--exclude', 'ORDERS');
    assert.match(await own.run(0, ...repairAll, '--stream', 'A'), /looks like another server/);
    await own.run(3, ...repairAll);
    await own.run(0, ...repairAll, '--stream', 'ORDERS');
    assert.deepEqual(await other.countMessages(), { A: 30, ORDERS: 230 });
  });

  it('is repaired by the command in the refusal, which leaves out deleted streams', async () => {
    const { own, other, connectTo } = await startSites();
    await other.create('ORDERS', 200);
    for (const name of ['ORDERS', 'OWN', 'DELETED']) await own.create(name, 30);
    await own.backUp();
    await own.delete('DELETED');
    await own.backUp();
    connectTo(other);
    const refusal = await own.run(3, ...repairAll);
    assert.deepEqual(await other.countMessages(), { ORDERS: 200 });
    await own.runPrinted(0, refusal, 'repair', '--confirm', '*');
    assert.deepEqual(await other.countMessages(), { ORDERS: 230, OWN: 30 });
  });

  for (const isBackedUp of [false, true])
    it(`holds back only the contradicted stream of a standby${isBackedUp ? ' that was backed up' : ''}`, async () => {
      const { own, other, connectTo } = await startSites(['prod', 'standby'], false);
      await own.changeKeys('KV_CONFIG', 'put', ['a', 'b']);
      await other.changeKeys('KV_CONFIG', 'put', ['standby']);
      await own.changeKeys('KV_CONFIG', 'put', ['c']);
      for (const name of ['ORDERS', 'EVENTS']) await own.create(name, 30);
      await own.backUp();
      await other.create('EVENTS', 5);
      connectTo(other);
      if (isBackedUp) await own.backUp();
      const output = await own.run(3, ...repairAll);
      await own.run(3, ...repairAll);
      assert.deepEqual(await other.countMessages(), { EVENTS: 35, KV_CONFIG: 1, ORDERS: 30 });
      const repaired = await own.runPrinted(0, output, 'repair --stream KV_CONFIG', '--confirm', '*');
      assert.match(repaired, /overwrites those that are older on this server/);
      assert.deepEqual(await other.countMessages(), { EVENTS: 35, KV_CONFIG: 4, ORDERS: 30 });
      await own.run(0, ...repairAll);
      await own.backUp();
      await own.run(0, 'status');
    });

  for (const first of ['own', 'other'] as const)
    it(`gets a working replace if both servers wrote in the same period, the ${first} one first`, async () => {
      const { own, other, connectTo } = await startSites([], false);
      for (const site of first === 'own' ? [own, other] : [other, own]) await site.create('ORDERS', 2);
      for (const site of [own, other, own]) await site.publish('ORDERS', 4);
      await own.create('COPY', 0, { mirror: { name: 'ORDERS' } });
      await eventually(async () => assert.equal((await own.countMessages())['COPY'], 10));
      await own.backUp();
      await other.publish('ORDERS', 1);
      connectTo(other);
      const output = await own.run(3, ...repairAll);
      assert.equal(output.includes('ORDERS on this server anyway'), first === 'other', output);
      await own.runPrinted(0, output, '--existing replace', '--confirm', 'ORDERS');
      assert.deepEqual(await other.countMessages(), { ORDERS: 10 });
      await own.run(0, ...repairAll);
      assert.deepEqual(await other.countMessages(), { COPY: 10, ORDERS: 10 });
    });

  it('gets a working merge if the standby wrote only before and after the backed-up messages', async () => {
    const { own, other, connectTo } = await startSites([], false);
    await other.create('ORDERS', 2);
    await own.create('ORDERS', 10);
    await own.backUp();
    await other.publish('ORDERS', 3);
    connectTo(other);
    const output = await own.runPrinted(0, await own.run(3, ...repairAll), 'repair', '--confirm', '*');
    assert.match(output, /A merge keeps its current messages/);
    assert.deepEqual(await other.countMessages(), { ORDERS: 15 });
  });

  it('holds back the mirror of a contradicted stream on a standby', async () => {
    const { own, other, connectTo } = await startSites([], false);
    await other.create('ORDERS', 8);
    for (const name of ['ORDERS', 'EVENTS']) await own.create(name, 5);
    await own.create('COPY', 0, { mirror: { name: 'ORDERS' } });
    await eventually(async () => assert.equal((await own.countMessages())['COPY'], 5));
    await own.backUp();
    connectTo(other);
    const output = await own.run(3, ...repairAll);
    assert.deepEqual(await other.countMessages(), { EVENTS: 5, ORDERS: 8 });
    await own.runPrinted(0, output, 'repair', '--existing', 'replace', '--confirm', 'ORDERS');
    assert.deepEqual(await other.countMessages(), { COPY: 5, EVENTS: 5, ORDERS: 5 });
  });

  it('is no standby if only the name of the loopback address differs', async () => {
    const { own, other, connectTo, relay } = await startSites();
    await other.create('ORDERS', 200);
    for (const name of ['ORDERS', 'OWN']) await own.create(name, 30);
    await own.backUp();
    connectTo(other);
    writeContextFiles(own.folder, { prod: { url: relay.url.replace('127.0.0.1', 'localhost') } });
    await own.run(3, ...repairAll);
    assert.deepEqual(await other.countMessages(), { ORDERS: 200 });
  });

  it('is not proven by the creation time of an outdated clone', async () => {
    const { own, other, connectTo } = await startSites([], true, newestV1Version);
    await other.create('ORDERS', 200);
    for (const name of ['ORDERS', 'CLONED']) await own.create(name, 30);
    await own.run(0, 'restore', await own.backUp(), '--stream', 'CLONED', '--server', other.server.url, '--yes');
    await own.publish('CLONED', 10);
    await own.backUp();
    connectTo(other);
    await own.run(3, ...repairAll);
    assert.deepEqual(await other.countMessages(), { CLONED: 30, ORDERS: 200 });
  });

  it('does not make an empty stream look lost after a stray backup at another address', async () => {
    const { own, other, connectTo } = await startSites([], false);
    await own.create('ORDERS');
    await own.create('PAYMENTS', 30);
    await own.backUp();
    await other.create('ORDERS', 10);
    for (const site of [other, own]) {
      connectTo(site);
      await own.backUp();
    }
    await own.run(0, 'status');
  });

  it('is recognized by an older message at the last sequence of the backup', async () => {
    const { own, other, connectTo } = await startSites();
    await own.create('ORDERS', 10);
    await other.create('ORDERS', 50);
    await other.purge('ORDERS', 2);
    await own.publish('ORDERS', 20);
    await own.backUp();
    connectTo(other);
    assert.match(await own.run(3, ...repairAll), /looks like another server/);
    assert.deepEqual(await other.countMessages(), { ORDERS: 49 });
  });

  for (const sharesPort of [true, false])
    it(`does not resume a history whose loss was accepted (${sharesPort ? 'one port' : 'two ports'})`, async () => {
      const { own: laptop, other: production, connectTo } = await startSites([], sharesPort);
      for (const name of ['ORDERS', 'PAYMENTS']) await production.create(name, 200);
      for (const name of ['ORDERS', 'SCRATCH']) await laptop.create(name, 30);
      await laptop.backUp();
      connectTo(production);
      const good = await laptop.backUp();
      await laptop.run(0, 'status', '--accept-reset', 'ORDERS', '--accept-reset', 'SCRATCH');
      connectTo(laptop);
      await laptop.backUp();
      const status = await laptop.run(7, 'status');
      for (const name of ['ORDERS', 'PAYMENTS'])
        assert.match(status, new RegExp(`${name}: The latest backup seems to be from another server.*${good}`));
      connectTo(production);
      await laptop.backUp();
      assert.doesNotMatch(await laptop.run(0, 'status'), lossOrRepair);
    });

  describe('through another JetStream domain', () => {
    async function startDomains() {
      const site = await startSite();
      const { version } = site.server;
      const { hub, leaf } = cleanUp(await startHubAndLeaf(version, version, { leafDomain: 'leaf' }), (each) =>
        each.stop(),
      );
      writeContextFiles(site.folder, { prod: { url: leaf.url } });
      site.server = hub;
      await site.create('ORDERS', 30);
      site.server = leaf;
      return site;
    }

    for (const isEmpty of [false, true])
      it(`names both domains and repairs nothing${isEmpty ? ' if the second one is empty' : ''}`, async () => {
        const site = await startDomains();
        if (!isEmpty) await site.create('SENSORS', 5);
        await site.backUp('--js-domain', 'hub');
        const reports = [
          (await site.runUnchecked('backup', '--js-domain', 'leaf')).output,
          await site.run(7, 'status'),
        ];
        const refusal = await site.run(3, ...repairAll, '--js-domain', 'leaf');
        for (const output of [...reports, refusal])
          assert.match(output, /another server: the JetStream domain leaf instead of the JetStream domain hub.*--name/);
        assert.doesNotMatch(refusal + reports.join(), /lost data|jetstream-backup repair|instead of 127/);
        assert.deepEqual(await site.countMessages(), isEmpty ? {} : { SENSORS: 5 });
        await site.backUp('--js-domain', 'hub');
        await site.run(0, 'status');
      });

    it('fails over to a domain that has no backups under this name', async () => {
      const site = await startDomains();
      await site.backUp('--js-domain', 'hub');
      assert.match(await site.run(0, ...repairAll, '--js-domain', 'leaf'), /came from the JetStream domain hub/);
      assert.deepEqual(await site.countMessages(), { ORDERS: 30 });
    });

    it('does not hold back the streams that were backed up from the same domain', async () => {
      const site = await startDomains();
      await site.create('SENSORS', 5);
      await site.backUp('--js-domain', 'hub', '--stream', 'ORDERS');
      await site.backUp('--stream', 'SENSORS');
      await site.delete('SENSORS');
      await site.run(0, ...repairAll, '--exclude', 'ORDERS');
      assert.deepEqual(await site.countMessages(), { SENSORS: 5 });
    });

    it('is not assumed if only the repair names the domain of the connected server', async () => {
      const site = await startDomains();
      await site.create('SENSORS', 5);
      await site.backUp();
      await site.delete('SENSORS');
      await site.run(0, ...repairAll, '--js-domain', 'leaf');
      assert.deepEqual(await site.countMessages(), { SENSORS: 5 });
    });
  });

  it('is not repaired if its stream starts before the first backed-up message', async () => {
    const { own, other, connectTo } = await startSites();
    await other.create('ORDERS', 20);
    for (const name of ['ORDERS', 'OWN']) await own.create(name, 30);
    await withClient(own.server.url, (_, jsm) => jsm.streams.purge('ORDERS', { keep: 20 }));
    await own.backUp();
    await other.publish('ORDERS', 180);
    connectTo(other);
    assert.match(await own.run(3, ...repairAll), /looks like another server/);
    assert.deepEqual(await other.countMessages(), { ORDERS: 200 });
    const { output } = await own.runUnchecked('assess');
    assert.match(output, /ORDERS +backup mismatch.*\s+OWN +backup mismatch/);
    await own.backUp();
    connectTo(own);
    await own.backUp();
    await own.run(0, 'status');
  });

  it('leaves no loss behind if all its streams are newer than the earlier backup', async () => {
    const { own, other, connectTo } = await startSites(['nats', 'nats']);
    await own.create('ORDERS', 30);
    await own.backUp();
    for (const name of ['ORDERS', 'OTHER']) await other.create(name, 5);
    for (const site of [other, own]) {
      connectTo(site);
      await own.backUp();
    }
    await own.run(0, 'status');
  });

  it('is not assumed for a stream that existed only between two wipes', async () => {
    const site = await startSite(undefined, natsServerVersions[0]);
    await site.create('ORDERS', 30);
    site.copyFolder(await site.backUp(), 'second');
    await site.wipe();
    await site.create('BETWEEN', 5);
    await site.backUp();
    await site.wipe();
    await site.run(0, 'restore', '--directory', 'second', '--yes');
    await site.run(0, ...repairAll);
    assert.deepEqual(await site.countMessages(), { BETWEEN: 5, ORDERS: 30 });
  });

  it('lists its streams as resets, which can be accepted', async () => {
    const { own, other, connectTo } = await startSites();
    for (const site of [other, own]) await site.create('ORDERS', 30);
    await own.backUp();
    connectTo(other);
    const { resets = [] } = await own.runForResult<BackupResult>(0, 'backup');
    assert.deepEqual(
      resets.map(({ stream, mismatch }) => [stream, mismatch?.kind]),
      [['ORDERS', 'otherServer']],
    );
    await own.run(0, 'status', '--accept-reset', 'ORDERS');
    await own.run(0, ...repairAll);
  });

  it('is repaired like a wipe if its messages are newer, with both names in the plan', async () => {
    const { own, other, connectTo } = await startSites(['local', 'prod']);
    await own.create('ORDERS', 30);
    await own.backUp();
    await other.create('ORDERS', 5);
    connectTo(other);
    const plan = await own.run(0, 'repair', '--dry-run');
    assert.equal(plan.match(/cluster local, but the target is the server or cluster prod/g)?.length, 1, plan);
    await own.run(0, ...repairAll);
    assert.deepEqual(await other.countMessages(), { ORDERS: 35 });
  });

  for (const version of [natsServerVersions[0], newestVersion]) {
    it(`is not suspected after a merge that another location recorded, on ${version}`, async () => {
      const site = await startSite(undefined, version);
      await site.create('ORDERS', 30);
      await site.backUp();
      await site.wipe();
      await site.create('ORDERS', 5);
      await site.backUp('--directory', 'second');
      await site.run(0, ...repairAll);
      assert.doesNotMatch(await site.run(0, 'backup', '--directory', 'second'), /looks like another/);
    });

    it(`is not suspected after an unrecorded restore of an older backup, on ${version}`, async () => {
      const site = await startSite(undefined, version);
      await site.create('ORDERS', 30);
      site.copyFolder(await site.backUp(), 'second');
      await site.publish('ORDERS', 10);
      await site.backUp();
      await site.wipe();
      await site.create('ORDERS', 5);
      await site.backUp();
      await site.run(0, 'status', '--accept-reset', 'ORDERS');
      await site.wipe();
      await site.run(0, 'restore', '--directory', 'second', '--yes');
      await site.run(0, ...repairAll);
      assert.deepEqual(await site.countMessages(), { ORDERS: 35 });
    });
  }
});
