import assert from 'node:assert/strict';
import type { StreamConfig } from 'nats';
import { readRestoreRecords } from '../../../src/engine/catalog/logs/restoreLog';
import { useTempDir } from '../../support/disk/tempDir';
import { repairAll } from '../../support/incidents/incident';
import { IncidentSite } from '../../support/incidents/incidentSite';
import { newestVersion } from '../../support/servers/tools';

describe(`a repair after a merge, without a new backup, on nats-server ${newestVersion}`, () => {
  const folder = useTempDir();
  let site: IncidentSite;
  afterEach(() => site.stop());

  /** Backs up ORDERS with 20 messages, of which `billing` has finished 5. */
  async function start(fields: Partial<StreamConfig> = {}, isEncrypted = false): Promise<void> {
    const options = { version: newestVersion, folder: folder(), location: 'sets', env: {}, isEncrypted };
    site = await IncidentSite.start({ ...options, connection: 'context' });
    await site.create('ORDERS', 20, fields);
    await site.consume(5);
    await site.backUp();
  }

  /** Publishes messages that no backup has, purges the stream, and publishes others. */
  async function lose(unsaved: number, newer: number): Promise<void> {
    await site.publish('ORDERS', unsaved);
    await site.purge('ORDERS');
    await site.publish('ORDERS', newer);
  }

  async function wipe(newer: number): Promise<void> {
    await site.wipe();
    await site.create('ORDERS', newer);
  }

  async function run(command: string, exitCode = 0): Promise<string> {
    const printed = await site.run(command);
    assert.equal(printed.exitCode, exitCode, printed.output);
    return printed.output;
  }

  const readHistory = () => readRestoreRecords(folder('sets', 'prod'));

  /** Asserts that the plan, the result and one new entry of the history have the same figures. Returns the output. */
  async function assertRepair(expected: { returned: number; gone?: number; contents: string }): Promise<string> {
    const before = await readHistory();
    const plan = await run('repair --dry-run --verbose');
    const output = await run(repairAll);
    const added = (await readHistory()).slice(before.length);
    const effect = added[0]?.streams[0]?.effect ?? '';
    assert.match(plan, new RegExp(`brings back ${expected.returned} messages`));
    assert.match(output, new RegExp(`Restored 1 stream \\(${expected.returned} messages\\)`));
    assert.equal(added.length, 1);
    assert.match(effect, new RegExp(`^Merged ${expected.returned} messages`));
    for (const text of [plan, output.slice(output.indexOf('\nMerged ')), effect])
      assert.deepEqual(
        text.match(/\d+(?= messages[\w ]* cannot return)/g),
        expected.gone ? [`${expected.gone}`] : null,
      );
    assert.deepEqual(await site.readContents(), { ORDERS: expected.contents });
    return output;
  }

  it('counts both sources and both gaps of a used stream', async () => {
    await start();
    await lose(3, 7);
    await run(repairAll);
    await lose(4, 2);
    assert.match(await assertRepair({ returned: 27, gone: 7, contents: '1-20 24-30 35-36' }), /billing \(22\)/);
  });

  it('counts the gap at the end of a purged stream that has no new message', async () => {
    await start();
    await lose(3, 7);
    await run(repairAll);
    await lose(4, 0);
    await assertRepair({ returned: 27, gone: 7, contents: '1-20 24-30' });
  });

  for (const [state, empty] of [
    ['an unused', () => wipe(0)],
    ['a missing', () => site.wipe()],
  ] as const)
    it(`counts both sources of ${state} stream`, async () => {
      await start({}, true);
      await lose(3, 7);
      await run(repairAll);
      await empty();
      await assertRepair({ returned: 27, gone: 3, contents: '1-20 24-30' });
    });

  it('counts each message once after two merges, whose safety backups overlap', async () => {
    await start();
    await lose(3, 7);
    await run(repairAll);
    await lose(4, 2);
    await run(repairAll);
    await lose(5, 1);
    await assertRepair({ returned: 29, gone: 12, contents: '1-20 24-30 35-36 42-42' });
  });

  it('counts the messages that a safety backup shares with the backup once', async () => {
    await start();
    await site.publish('ORDERS', 7);
    await site.purge('ORDERS', 18);
    await run('repair --stream ORDERS --yes --confirm ORDERS');
    await lose(4, 2);
    await assertRepair({ returned: 27, gone: 4, contents: '1-27 32-33' });
  });

  it('does not count the sequences that an earlier merge has renumbered as a gap', async () => {
    await start();
    await wipe(7);
    await run(repairAll);
    await lose(4, 2);
    await assertRepair({ returned: 27, gone: 4, contents: '1-27 32-33' });
  });

  it('counts only the messages that fit the limits together', async () => {
    await start({ max_msgs: 25 });
    await lose(0, 7);
    await run(repairAll);
    await lose(0, 2);
    assert.match(await assertRepair({ returned: 23, contents: '5-29' }), /leaves out 4 messages/);
  });

  it('counts a message once that the limits remove from two safety backups', async () => {
    await start({ max_msgs: 18 });
    for (const newer of [7, 6]) {
      await lose(0, newer);
      await run(repairAll);
    }
    await lose(0, 7);
    assert.match(await assertRepair({ returned: 11, contents: '23-40' }), /ORDERS: The merge leaves out 20 messages/);
  });

  for (const [state, newer, figures] of [
    ['a used', 1, /brings back 7 messages and keeps the one/],
    ['an unused', 0, /replace KV_flags: 5 messages/],
  ] as const)
    it(`records one entry for ${state} bucket`, async () => {
      await start();
      await site.create('KV_flags', 5);
      await site.delete('ORDERS');
      await site.backUp();
      const repair = async (count: number) => {
        await site.wipe();
        await site.create('KV_flags', count);
        return await run(`${repairAll} --stream KV_flags`);
      };
      await repair(2);
      assert.match(await repair(newer), figures);
      const [, entry, ...others] = await readHistory();
      assert.deepEqual(others, []);
      assert.match(entry?.streams[0]?.effect ?? '', /^Merged 7 /);
      assert.deepEqual(await site.readContents(), { KV_flags: `1-${7 + newer}` });
    });

  it('warns in the plan of a safety backup that cannot be merged, and records the part that returned', async () => {
    await start({ max_msgs: 25 });
    await lose(0, 7);
    await run(repairAll);
    await site.wipe();
    assert.match(await run('repair --dry-run'), /The repair may stop .* its max_msgs of 25/);
    await run(repairAll, 3);
    const [, entry, ...others] = await readHistory();
    assert.deepEqual(others, []);
    assert.match(entry?.streams[0]?.effect ?? '', /^Merged 20 messages/);
    assert.match(entry?.streams[0]?.problem ?? '', /max_msgs of 25/);
  });
});
