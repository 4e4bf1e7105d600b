import assert from 'node:assert/strict';
import { readdirSync, truncateSync } from 'node:fs';
import { join } from 'node:path';
import { RetentionPolicy, type StreamSource } from 'nats';
import { assessRepair, readLocation, repair, type RepairRequest, type RepairResult } from '../../../src/engine';
import { createContext, plainSettings } from '../../support/engine/engineRun';
import { eventually } from '../../support/eventually';
import { mainLocation, useToolSite, type ToolSite } from '../../support/history/toolSite';
import { withClient } from '../../support/streams/sampleStreams';

describe('a repair', () => {
  let site: ToolSite;
  useToolSite((started) => (site = started));
  beforeEach(async () => {
    await site.create('ORDERS', 40);
    await site.create('EVENTS', 30);
    await site.backUp();
  });

  function repairWith(approve: RepairRequest['approve']): Promise<RepairResult> {
    const location = join(site.folder, mainLocation);
    const settings = plainSettings(site.server.url, 'prod');
    const readBackups = () => readLocation(location, 'prod', {});
    return repair(
      { settings, overrides: {}, parallel: 2, safetyFolder: location, toolVersion: 'test', readBackups, approve },
      createContext(),
    );
  }

  it('exits with 0 without asking if nothing is lost, even for a named stream', async () => {
    assert.match(await site.run(0, 'repair'), /^Nothing was changed/m);
    assert.match(await site.run(0, 'repair', '--stream', 'ORDERS'), /ORDERS is left out. It has no open data loss/);
  });

  it('reports a stream or a location without backups', async () => {
    assert.match(await site.run(3, 'repair', '--stream', 'ODRERS'), /No backup has a stream that matches ODRERS/);
    assert.match(await site.run(1, 'repair', '--name', 'other'), /has no backups of other/);
  });

  it('changes nothing in a dry run, or without the name of a merged stream', async () => {
    await site.wipe();
    await site.create('ORDERS', 3);
    assert.match(
      await site.run(0, 'repair', '--dry-run'),
      /restore EVENTS[^]*merge ORDERS[^]*2 streams would be repaired/,
    );
    assert.match(await site.run(2, 'repair', '--yes'), /Nothing was changed. To proceed, add --confirm ORDERS/);
    assert.deepEqual(await site.countMessages(), { ORDERS: 3 });
  });

  it("does not accept --confirm '*' for a replace @quick", async () => {
    await site.purge('ORDERS');
    await site.publish('ORDERS', 3);
    const output = await site.run(2, 'repair', '--existing', 'replace', '--yes', '--confirm', '*');
    assert.match(output, /Nothing was changed.*add --confirm ORDERS/);
    assert.deepEqual(await site.countMessages(), { ORDERS: 3, EVENTS: 30 });
  });

  it('still finds an excluded stream lost after it has restored the others', async () => {
    await site.wipe();
    await site.run(0, 'repair', '--exclude', 'EV*', '--next-sequence', '1000', '--yes');
    assert.deepEqual(await site.countMessages(), { ORDERS: 40 });
    const { state } = await withClient(site.server.url, (_, jsm) => jsm.streams.info('ORDERS'));
    assert.equal(state.last_seq, 999);
    await site.run(0, 'repair', '--yes');
    assert.deepEqual(await site.countMessages(), { ORDERS: 40, EVENTS: 30 });
  });

  it('refills a recreated mirror together with its origin', async () => {
    const createMirror = () => site.create('MIRROR', 0, { mirror: { name: 'ORDERS' } });
    const awaitMirror = () => eventually(async () => assert.equal((await site.countMessages())['MIRROR'], 40));
    await createMirror();
    await awaitMirror();
    await site.backUp();
    await site.wipe();
    await site.create('ORDERS');
    await createMirror();
    await site.run(0, 'repair', '--yes', '--confirm', '*');
    await awaitMirror();
  });

  describe('of an unused sourcing stream', () => {
    const createCopy = (...others: StreamSource[]) =>
      site.create('COPY', 0, { subjects: [], sources: [{ name: 'ORDERS' }, ...others] });
    const awaitCopy = () => eventually(async () => assert.equal((await site.countMessages())['COPY'], 40));
    beforeEach(async () => {
      await createCopy();
      await awaitCopy();
      await site.backUp();
      await site.wipe();
    });

    it('needs its name if it has an external source', async () => {
      await site.create('ORDERS');
      await createCopy({ name: 'JOBS', external: { api: '$JS.other.API' } });
      assert.match(await site.run(2, 'repair', '--yes', '--confirm', '*'), /Nothing was changed.*add --confirm COPY/);
      await site.run(0, 'repair', '--yes', '--confirm', 'COPY');
      await awaitCopy();
    });

    it('leaves it alone if its origin is a work queue now', async () => {
      await site.create('ORDERS', 0, { retention: RetentionPolicy.Workqueue });
      await createCopy();
      const output = await site.run(3, 'repair', '--yes', '--confirm', '*');
      assert.match(output, /COPY: .*receives messages as soon as its origins are repaired/);
    });
  });

  it('restores no MQTT stream if the archive of one is damaged', async () => {
    for (const name of ['$MQTT_msgs', '$MQTT_sess']) await site.create(name, 5);
    await site.backUp();
    await site.wipe();
    const sets = join(site.folder, mainLocation, 'prod');
    const archive = readdirSync(sets, { recursive: true, encoding: 'utf8' }).find((path) =>
      /MQTT_sess.stream\./.test(path),
    );
    truncateSync(join(sets, archive ?? ''), 20);
    const { streams } = await repairWith(() => Promise.resolve());
    assert.deepEqual(await site.countMessages(), { ORDERS: 40, EVENTS: 30 }, JSON.stringify(streams));
    assert.match(await site.run(3, 'repair', '--yes'), /only be repaired together, but one has no good backup/);
  });

  it('merges the streams that an application creates or uses after the plan', async () => {
    await site.wipe();
    await site.create('ORDERS');
    const confirmations: string[][] = [];
    const result = await repairWith(async ({ toConfirm }) => {
      if (confirmations.push(toConfirm) > 1) return;
      await site.publish('ORDERS', 2);
      await site.create('EVENTS', 1);
    });
    assert.deepEqual(confirmations, [[], ['EVENTS', 'ORDERS']]);
    assert.deepEqual(await site.countMessages(), { ORDERS: 42, EVENTS: 31 });
    assert.equal(assessRepair('prod', result).status, 'ok');
  });

  it('reports its first changes if the second plan is declined', async () => {
    await site.wipe();
    await site.create('ORDERS');
    const result = await repairWith(({ toConfirm }) =>
      toConfirm.length === 0 ? site.publish('ORDERS', 2) : Promise.reject(new Error('Declined.')),
    );
    assert.deepEqual(await site.countMessages(), { ORDERS: 2, EVENTS: 30 });
    const { status, steps } = assessRepair('prod', result);
    assert.deepEqual([status, steps?.[0]], ['incomplete', { kind: 'repair', streams: ['ORDERS'] }]);
  });
});
