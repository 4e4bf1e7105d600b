import assert from 'node:assert/strict';
import { existsSync, readdirSync, readFileSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { BackupListing } from '../../../src/engine';
import { useTempDir } from '../../support/disk/tempDir';
import { useLocationTool } from '../../support/engine/locationTool';
import { startNatsServer, type NatsServer } from '../../support/servers/natsServer';
import { startRelay } from '../../support/servers/network/relay';
import { natsServerVersions } from '../../support/servers/tools';
import { createSampleStreams } from '../../support/streams/sampleStreams';

describe('unattended runs into one location', () => {
  const folder = useTempDir();
  let server: NatsServer;
  const { start, run, runForResult } = useLocationTool(folder, () => server.url);
  const cleanUps: (() => unknown)[] = [];
  beforeEach(async () => {
    server = await startNatsServer({ version: natsServerVersions.at(-1) ?? '' });
    await createSampleStreams(server.url);
  });
  afterEach(async () => {
    for (const cleanUp of cleanUps.splice(0)) await cleanUp();
    await server.stop();
  });

  const listPartials = () => readdirSync(folder('backups', 'prod')).filter((name) => name.includes('.partial-'));
  const backUpOrders = () => run(0, 'backup', '--stream', 'ORDERS');
  const prune = () => run(0, 'prune', '--keep-last', '1', '--yes');

  /** Starts a backup that waits for its snapshot, and returns it with the owner file of its temporary folder. */
  async function startStalledBackup() {
    const relay = await startRelay({ target: `127.0.0.1:${server.port}` });
    const snapshotRequested = relay.dropRepliesAfter('STREAM.SNAPSHOT');
    const { child, ended } = start('backup', '--server', relay.url, '--stream', 'EVENTS');
    const kill = async () => {
      child.kill('SIGKILL');
      await ended;
    };
    cleanUps.push(kill, () => relay.cut());
    await Promise.race([snapshotRequested, ended]);
    return { child, kill, ownerFile: folder('backups', 'prod', listPartials()[0] ?? '', 'owner.json') };
  }

  function moveToOtherPod(ownerFile: string): void {
    const owner = JSON.parse(readFileSync(ownerFile, 'utf8')) as object;
    writeFileSync(ownerFile, JSON.stringify({ ...owner, host: 'other-pod' }));
  }

  function backdateHeartbeat(ownerFile: string): void {
    const time = new Date(Date.now() - 11 * 60_000);
    utimesSync(ownerFile, time, time);
  }

  it('keep the folder of a backup in progress, and remove it after the backup was killed @quick', async () => {
    const { kill, ownerFile } = await startStalledBackup();
    await backUpOrders();
    await backUpOrders();
    await prune();
    assert.ok(existsSync(ownerFile));
    await kill();
    assert.match((await backUpOrders()).log, /Removed .*partial/);
    assert.deepEqual(listPartials(), []);
  });

  it('report a killed job as failed until it succeeds, but not while it runs', async () => {
    await backUpOrders();
    const { kill } = await startStalledBackup();
    await run(0, 'status');
    await kill();
    await backUpOrders();
    assert.match((await run(3, 'status')).out, /"backup --stream EVENTS" did not succeed .* was killed/);
    await run(0, 'backup', '--stream', 'EVENTS');
    await run(0, 'status');
    assert.deepEqual(readdirSync(folder('backups', 'prod', '.catalog', 'running')), []);
  });

  it("remove another pod's folder only after its heartbeat has stopped, whatever its process ID", async () => {
    const { kill, ownerFile } = await startStalledBackup();
    await kill();
    moveToOtherPod(ownerFile);
    await backUpOrders();
    assert.ok(existsSync(ownerFile));
    writeFileSync(ownerFile, JSON.stringify({ host: 'other-pod', pid: process.pid }));
    backdateHeartbeat(ownerFile);
    await prune();
    assert.deepEqual(listPartials(), []);
  });

  it('keep the folder of a suspended backup on the same machine', async function () {
    if (process.platform === 'win32') this.skip();
    const { child, ownerFile } = await startStalledBackup();
    child.kill('SIGSTOP');
    backdateHeartbeat(ownerFile);
    await backUpOrders();
    assert.ok(existsSync(ownerFile));
  });

  it('all succeed if backups, prunes and status checks overlap', async function () {
    this.timeout(180_000);
    for (let count = 0; count < 3; count++) await run(0, 'backup');
    for (let round = 0; round < 3; round++) {
      const backups = [run(0, 'backup', '--stream', 'ORD*'), run(0, 'backup', '--exclude', 'ORD*')];
      await Promise.all([...backups, prune(), prune(), run(0, 'status')]);
    }
    await Promise.all([prune(), prune()]);
    const { sets } = await runForResult<BackupListing>(0, 'list');
    assert.deepEqual(sets.map(({ selection }) => selection).sort(), ['--exclude ORD*', '--stream ORD*']);
    for (const { directory } of sets) await run(0, 'verify', directory);
    const others = readdirSync(folder('backups', 'prod')).filter(
      (name) => !existsSync(join(folder('backups', 'prod', name), 'manifest.json')),
    );
    assert.deepEqual(others, ['.catalog']);
    await run(0, 'status');
  });

  it('both succeed if they back up the same streams at the same time', async () => {
    await Promise.all([run(0, 'backup'), run(0, 'backup')]);
    const { sets } = await runForResult<BackupListing>(0, 'list');
    assert.deepEqual(
      sets.map(({ condition, streams }) => [condition, streams]),
      [
        ['good', 3],
        ['good', 3],
      ],
    );
    await run(0, 'status');
  });
});
