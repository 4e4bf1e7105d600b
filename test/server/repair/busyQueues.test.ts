import assert from 'node:assert/strict';
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { RetentionPolicy } from 'nats';
import { readLocation, repair } from '../../../src/engine';
import { useCleanUp } from '../../support/disk/cleanUp';
import { createContext, plainSettings } from '../../support/engine/engineRun';
import { mainLocation, ToolSite } from '../../support/history/toolSite';
import { startRelay, type RelayOptions } from '../../support/servers/network/relay';
import { writeContextFiles } from '../../support/vscode/contextFiles';

describe('the repair of a queue whose workers are running', () => {
  const cleanUp = useCleanUp();
  const confirmed = ['--yes', '--confirm', '*'];
  let site: ToolSite;

  async function startSite(config = '') {
    site = cleanUp(await ToolSite.start(undefined, config), (each) => each.stop());
    await createQueue();
  }
  async function createQueue() {
    await site.create('JOBS', 0, { retention: RetentionPolicy.Workqueue });
    await site.addConsumer('JOBS');
  }
  /** Returns the set that has the backlog. */
  async function loseBacklog(config?: string): Promise<string> {
    await startSite(config);
    await site.publish('JOBS', 15);
    const set = await site.backUp();
    await site.wipe();
    return set;
  }
  const startProxy = async (hold?: RelayOptions['hold']) =>
    cleanUp(await startRelay({ target: new URL(site.server.url).host, ...(hold && { hold }) }), (each) => each.cut());
  const repairThroughOtherPort = async () =>
    await site.run(0, 'repair', ...confirmed, '--server', (await startProxy()).url, '--name', 'prod');

  it('records the loss before its first change @quick', async () => {
    await startSite();
    const location = join(site.folder, mainLocation);
    const readBackups = () => readLocation(location, 'prod', {});
    const countLosses = async () => (await readBackups()).catalog.histories.get('JOBS')?.resets.length;
    let isApproved = false;
    let lossesAtFirstChange: Promise<number | undefined> | undefined;
    const { url } = await startProxy((bytes) => {
      const isChange = /PUB \$JS\.API\.STREAM\.(CREATE|UPDATE|DELETE|RESTORE)/.test(bytes.toString('latin1'));
      return isApproved && isChange ? (lossesAtFirstChange ??= countLosses()) : undefined;
    });
    await site.publish('JOBS', 15);
    await site.backUp('--server', url, '--name', 'prod');
    await site.delete('JOBS');
    await createQueue();
    await site.publish('JOBS', 2);
    const approve = async () => {
      assert.equal(await countLosses(), 0);
      isApproved = true;
    };
    const request = { overrides: {}, parallel: 1, safetyFolder: location, toolVersion: 'test', readBackups, approve };

    await repair({ ...request, settings: plainSettings(url, 'prod') }, createContext());

    assert.equal(await lossesAtFirstChange, 1);
    assert.deepEqual(await site.countMessages(), { JOBS: 17 });
  });

  it('is done by the printed command if only another stream shows the rewind, and a third is unreadable @quick', async () => {
    const user = '{ user: app, password: secret, permissions: { publish: { deny: "$JS.API.STREAM.MSG.GET.LOGS" } } }';
    await startSite(`authorization { users: [${user}] }\nno_auth_user: app`);
    await site.create('ORDERS');
    await site.create('LOGS', 1);
    const rollBack = await site.snapshotDisk();
    for (const stream of ['JOBS', 'ORDERS']) await site.publish(stream, 15);
    await site.backUp();
    await rollBack();
    for (const stream of ['JOBS', 'LOGS']) await site.publish(stream, 20);
    await site.drain('JOBS');

    await site.runPrinted(0, await site.run(0, 'repair', ...confirmed), '--stream JOBS', '--confirm', '*');

    assert.deepEqual(await site.countMessages(), { JOBS: 15, ORDERS: 15, LOGS: 21 });
  });

  for (const [title, run] of Object.entries({
    'through another port': repairThroughOtherPort,
    'through another port, if a backup had reported the loss': async () => {
      await createQueue();
      await site.backUp();
      await repairThroughOtherPort();
    },
    'through another port, if a backup had reported the queue as missing': async () => {
      await site.create('OTHER');
      await site.backUp();
      await repairThroughOtherPort();
    },
    'if a server without a name restarts': async () => {
      await site.run(0, 'repair', ...confirmed);
      await site.restart();
    },
  }))
    it(`is not advised again after a repair ${title}`, async () => {
      const original = await loseBacklog();
      await run();
      await site.drain('JOBS');

      assert.doesNotMatch((await site.run(0, 'backup')) + (await site.run(0, 'status')), /lost|repair --/);
      // The repair may have reached another server or account.
      await site.run(0, 'prune', '--keep-last', '1', '--yes');
      assert.ok(site.listSets().includes(original));
    });

  for (const [title, isLost] of Object.entries({ 'reports no loss': false, 'closes no loss': true }))
    it(`${title} after a trial restore to another account through another port`, async () => {
      const accounts = ['app', 'trial'].map(
        (name) => `${name}: { jetstream: enabled, users: [{ user: ${name}, password: secret }] }`,
      );
      await startSite(`accounts { ${accounts.join(', ')} }\nno_auth_user: app`);
      await site.publish('JOBS', 15);
      const first = await site.backUp();
      if (isLost) {
        await site.delete('JOBS');
        await createQueue();
      }
      await site.publish('JOBS', 5);
      await site.backUp();
      writeContextFiles(site.folder, { trial: { url: (await startProxy()).url, user: 'trial', password: 'secret' } });

      await site.run(0, 'restore', first, '--context', 'trial', '--yes');
      await site.publish('JOBS', 15);
      await site.drain('JOBS');

      await site.backUp();
      await site.run(isLost ? 7 : 0, 'status');
    });

  for (const [remedy, exitCode] of Object.entries({ ignore: 0, accept: 7 }))
    it(`comes with the advice to ${remedy} a loss that was repaired from a copy of the backups`, async () => {
      const advice = new RegExp(`If you have already repaired this loss, ${remedy} it`);
      await loseBacklog();
      await createQueue();
      if (remedy === 'accept') await site.backUp();
      cpSync(join(site.folder, mainLocation), join(site.folder, 'copy'), { recursive: true });
      await site.run(0, 'repair', ...confirmed, '--directory', 'copy');
      await site.drain('JOBS');

      const backup = await site.run(0, 'backup');

      if (remedy === 'ignore') assert.match(backup, advice);
      assert.match(await site.run(exitCode, 'status'), advice);
      assert.match(await site.run(0, 'repair', '--stream', 'JOBS', '--dry-run'), advice);
    });
});
