import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import type { BackupListing, BackupResult, CopyBackupResult } from '../../../src/engine';
import { formatSetFolderName } from '../../../src/engine/backupSet/layout/layout';
import { readCatalog } from '../../../src/engine/catalog/catalogReader';
import type { BackupStatus } from '../../../src/engine/jobs/unattended/status/backupStatus';
import { useTempDir } from '../../support/disk/tempDir';
import { useLocationTool } from '../../support/engine/locationTool';
import { eventually } from '../../support/eventually';
import { scriptModule } from '../../support/scriptModule';
import { startNatsServer, type NatsServer } from '../../support/servers/natsServer';
import { startRelay } from '../../support/servers/network/relay';
import { natsServerVersions } from '../../support/servers/tools';
import { deleteStream, withClient } from '../../support/streams/sampleStreams';

describe('backup jobs of the command-line tool', () => {
  const folder = useTempDir();
  let server: NatsServer;
  const { run, runForResult } = useLocationTool(folder, () => server.url);
  beforeEach(async () => {
    server = await startNatsServer({ version: natsServerVersions.at(-1) ?? '' });
    for (const name of ['EU_ORDERS', 'EU_USERS', 'US_ORDERS']) await createStream(name, 3);
  });
  afterEach(() => server.stop());

  async function createStream(name: string, messages: number): Promise<void> {
    await withClient(server.url, async (connection, jsm) => {
      await jsm.streams.add({ name });
      for (let count = 0; count < messages; count++) await connection.jetstream().publish(name, Buffer.from('x'));
    });
  }

  const backUp = (...args: string[]) => runForResult<Required<BackupResult>>(0, 'backup', ...args);
  const listMissing = async () => (await readCatalog(folder('backups'), 'prod')).listDeletedStreams();

  /** Runs a backup against a port that refuses connections. */
  async function failBackup(...args: string[]): Promise<void> {
    const relay = await startRelay({ target: `127.0.0.1:${server.port}` });
    await relay.cut();
    await run(1, 'backup', '--server', relay.url, ...args);
  }

  it("report a stream as missing once, and only after its own job's backup", async () => {
    const first = await backUp('--stream', 'EU_*');
    assert.deepEqual(
      first.streams.map(({ name }) => name),
      ['EU_ORDERS', 'EU_USERS'],
    );
    await deleteStream(server.url, 'EU_USERS');
    assert.equal((await backUp('--exclude', 'EU_*')).missingStreams, undefined);
    assert.deepEqual(await listMissing(), []);
    assert.deepEqual((await backUp('--stream', 'EU_*')).missingStreams, ['EU_USERS']);
    assert.equal((await backUp('--stream', 'EU_*')).missingStreams, undefined);
    assert.deepEqual(await listMissing(), ['EU_USERS']);
    assert.match(
      (await run(0, 'status')).out,
      /^EU_USERS: The stream no longer exists.*\nPrune keeps.*\n.*\n.*good \(2 streams,/m,
    );
  });

  it("do not let one job's success hide another job's failure", async () => {
    await backUp('--stream', 'EU_*');
    await failBackup('--stream', 'US_*');
    await backUp('--stream', 'EU_*');
    await backUp('--no-data');
    assert.match((await run(3, 'status')).out, /The job "backup --stream US_\*" did not succeed/);
    await run(0, 'status', '--stream', 'EU_*');
    await backUp('--stream', 'US_*');
    await run(0, 'status');
  });

  it('clear a failed account backup once other jobs have covered every name', async () => {
    await backUp();
    await failBackup();
    await backUp('--stream', 'EU_*');
    await backUp('--stream', 'US_*');
    await run(3, 'status');
    await backUp('--exclude', 'EU_*');
    await run(0, 'status');
  });

  it('name a stream that does not exist, and a selection that matches nothing', async () => {
    const { out, log } = await run(3, 'backup', '--stream', 'US_*', '--stream', 'NOPE', '--stream', 'X*');
    assert.match(out, /^NOPE: the stream does not exist\. Check its name/);
    assert.match(log, /--stream X\* selects no stream/);
    assert.match((await run(3, 'status')).out, /NOPE: the stream does not exist/);
    assert.match(
      (await run(1, 'backup', '--stream', 'X*')).out,
      /^Warning: --stream X\* selects no stream.\nNo stream matches/,
    );
  });

  it('treat the loss of all streams of a job as a reset, which prune respects until it is accepted', async () => {
    const { directory } = await backUp('--stream', 'US_*');
    await backUp('--stream', 'EU_*');
    await deleteStream(server.url, 'US_ORDERS');
    assert.match((await run(1, 'backup', '--stream', 'US_*')).out, /US_ORDERS lost data/);
    assert.deepEqual(await listMissing(), []);
    await createStream('US_ORDERS', 1);
    await backUp('--stream', 'US_*');
    assert.match((await run(7, 'status')).out, /US_ORDERS: It lost data: .* has 3 messages/);
    assert.match(
      (await run(0, 'list', '--stream', 'US_*')).out,
      /1-3 .* last before a data loss\n.* latest, after a data loss\n/,
    );
    await run(0, 'prune', '--keep-last', '1', '--yes');
    assert.ok(existsSync(directory));
    assert.match((await run(2, 'status', '--accept-reset', 'EU_ORDERS')).log, /open data loss: US_ORDERS/);
    await run(0, 'status', '--accept-reset', 'US_ORDERS');
    await run(0, 'prune', '--keep-last', '1', '--yes');
    assert.ok(!existsSync(directory));
  });

  it("are pruned only with approval, and each keeps its streams' last backup", async () => {
    const us = await backUp('--stream', 'US_*');
    const old = await backUp('--stream', 'EU_*');
    const recent = await backUp('--stream', 'EU_*');
    const plan = new RegExp(`^delete  ${basename(old.directory)} `, 'm');
    assert.match((await run(2, 'prune')).log, /--keep-last/);
    assert.match((await run(0, 'prune', '--keep-last', '1', '--dry-run', '--yes')).out, plan);
    assert.match((await run(2, 'prune', '--keep-last', '1')).out, plan);
    assert.ok(existsSync(old.directory));
    assert.match((await run(0, 'prune', '--keep-last', '1', '--yes')).out, /Deleted 1 of 3 backup sets/);
    const { sets } = await runForResult<BackupListing>(0, 'list');
    assert.deepEqual(
      sets.map(({ directory, selection }) => [directory, selection]),
      [
        [us.directory, '--stream US_*'],
        [recent.directory, '--stream EU_*'],
      ],
    );
  });

  it('are reported as damaged if the newest set lacks an archive or its manifest', async () => {
    await backUp();
    const { directory } = await backUp('--window-size', '256KiB', '--check');
    const streamFolder = join(directory, 'data', 'EU_USERS');
    rmSync(join(streamFolder, readdirSync(streamFolder).find((name) => name.endsWith('.s2')) ?? ''));
    assert.match((await run(4, 'verify')).out, /^data\/EU_USERS\/stream.*\n.*damaged \(1 problem\)/);
    assert.match((await run(4, 'status')).out, /^EU_USERS: Its backup in .* is damaged/);
    await run(1, 'copy', directory, 'offsite');
    rmSync(join(directory, 'manifest.json'));
    assert.match((await run(4, 'verify')).out, /manifest\.json is missing/);
    assert.equal((await runForResult<BackupStatus>(4, 'status')).unreadableSets.length, 1);
    assert.match((await run(0, 'list')).out, / good\n.* damaged +no readable manifest\n/);
    // The name of an unreadable set does not show whether it is older than a backup of the same second.
    await eventually(() => assert.ok(formatSetFolderName(new Date()) > basename(directory)));
    await backUp();
    await run(0, 'status');
  });

  it('have sets that can be copied to another location', async () => {
    const { directory } = await backUp('--stream', 'EU_*');
    const copy = await runForResult<CopyBackupResult>(0, 'copy', directory, 'offsite');
    assert.equal(basename(copy.directory), basename(directory));
    await run(0, 'verify', copy.directory);
    assert.match((await run(1, 'copy', 'backups/prod', 'offsite')).log, /is not a backup set.*\[notABackup\]/);
  });

  describe('with --metrics-file', () => {
    const readGauge = (name: string, file = 'job.prom') =>
      Number(new RegExp(`^jetstream_backup_${name}\\S*.*} (\\S+)$`, 'm').exec(readFileSync(folder(file), 'utf8'))?.[1]);

    it('keep the last success after a failure, even if the location is gone', async () => {
      await backUp('--metrics-file', 'job.prom');
      const success = readGauge('last_success_timestamp_seconds');
      assert.ok(Math.abs(success - Date.now() / 1000) < 600);
      assert.equal(readGauge('streams'), 3);
      if (process.platform !== 'win32') assert.equal(statSync(folder('job.prom')).mode & 0o777, 0o644);
      await failBackup('--metrics-file', 'fresh.prom');
      assert.equal(readGauge('last_success_timestamp_seconds', 'fresh.prom'), success);
      rmSync(folder('backups'), { recursive: true });
      writeFileSync(folder('backups'), '');
      await run(1, 'backup', '--metrics-file', 'job.prom');
      assert.deepEqual([readGauge('last_success_timestamp_seconds'), readGauge('last_run_exit_code')], [success, 1]);
    });

    it('do not succeed if the file cannot be written', async () => {
      mkdirSync(folder('job.prom'));
      assert.match((await run(3, 'backup', '--metrics-file', 'job.prom')).out, /metrics file was not written/);
    });

    it('write files that promtool accepts', async function () {
      this.timeout(300_000);
      const { getPromtool } = await scriptModule<{ getPromtool: () => Promise<string> }>('tools/debianPrograms.mjs');
      const promtool = await getPromtool();
      await run(6, 'status', '--metrics-file', 'empty.prom');
      await backUp('--exclude', 'quote"*', '--metrics-file', 'job.prom');
      await failBackup('--metrics-file', 'failed.prom');
      await run(3, 'status', '--metrics-file', 'status.prom');
      assert.equal(readGauge('status_exit_code', 'status.prom'), 3);
      for (const file of ['empty.prom', 'job.prom', 'failed.prom', 'status.prom']) {
        const input = readFileSync(folder(file));
        const { status, stdout, stderr } = spawnSync(promtool, ['check', 'metrics'], { input, encoding: 'utf8' });
        assert.equal(status, 0, `${file}: ${stdout}${stderr}`);
      }
    });
  });
});
