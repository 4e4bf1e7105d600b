import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readFileSync, rmSync, statSync, truncateSync } from 'node:fs';
import { basename, join } from 'node:path';
import { RetentionPolicy } from 'nats';
import type { BackupResult } from '../../../src/engine';
import type { BackupStatus } from '../../../src/engine/jobs/unattended/status/backupStatus';
import { flipBit } from '../../support/disk/flipBit';
import { useTempDir } from '../../support/disk/tempDir';
import { useLocationTool } from '../../support/engine/locationTool';
import { startNatsServer, type NatsServer } from '../../support/servers/natsServer';
import { natsServerVersions, repositoryRoot } from '../../support/servers/tools';
import { deleteStream, withClient } from '../../support/streams/sampleStreams';

describe('the commands that read a backup location', () => {
  const folder = useTempDir();
  let server: NatsServer;
  const { run, runForResult } = useLocationTool(folder, () => server.url);
  beforeEach(async () => {
    server = await startNatsServer({ version: natsServerVersions.at(-1) ?? '' });
    await withClient(server.url, async (connection, jsm) => {
      for (const name of ['ORDERS', 'PAY']) {
        await jsm.streams.add({ name });
        await connection.jetstream().publish(name, Buffer.from('x'));
      }
    });
  });
  afterEach(() => server.stop());

  const backUp = async (...args: string[]) =>
    (await runForResult<Required<BackupResult>>(0, 'backup', ...args)).directory;

  async function readJobLabels(expectedCode: number): Promise<string[]> {
    await run(expectedCode, 'status', '--metrics-file', 'status.prom');
    const series = readFileSync(folder('status.prom'), 'utf8').matchAll(/last_success\w+\{context="prod",?(.*)\}/g);
    return [...series].map(([, labels = '']) => labels).sort();
  }

  it("report a job's only set as damaged if it is unreadable, and as overdue if it is deleted", async () => {
    const set = await backUp('--stream', 'PAY*');
    await backUp('--exclude', 'PAY*');
    truncateSync(join(set, 'manifest.json'), 20);
    await run(4, 'status');
    rmSync(set, { recursive: true });
    assert.match((await run(6, 'status')).out, /^PAY: The job "backup --stream PAY\*" saved it .* missing/m);
    await run(0, 'status', '--exclude', 'PAY*');
    await backUp('--no-data');
    await run(6, 'status');
    await backUp();
    await run(0, 'status');
  });

  it("do not report a job's set as lost if prune replaced it with the sets of another job", async () => {
    await backUp('--stream', 'PAY*');
    await backUp('--stream', 'PAY');
    assert.match((await run(0, 'prune', '--keep-last', '1', '--yes')).out, /Deleted 1 of 2/);
    await run(0, 'status');
  });

  it('report a reset if only a never-used stream was recreated after the loss of all streams', async () => {
    const createQueue = () =>
      withClient(server.url, (_, jsm) => jsm.streams.add({ name: 'JOBS', retention: RetentionPolicy.Workqueue }));
    await createQueue();
    await backUp();
    for (const name of ['ORDERS', 'PAY', 'JOBS']) await deleteStream(server.url, name);
    await createQueue();
    await backUp();
    assert.match((await run(7, 'status')).out, /ORDERS: It lost data: it no longer exists/);
  });

  it('warn about a status pattern that selects no stream', async () => {
    await backUp();
    const { log } = await run(0, 'status', '--stream', 'ORD*', '--stream', 'PYA*');
    assert.deepEqual(log.match(/--stream \S+ selects no stream/g), ['--stream PYA* selects no stream']);
  });

  it('omit the metrics of a job that later backups cover, or whose record was deleted', async () => {
    await backUp('--stream', 'PAY*');
    await run(1, 'backup', '--stream', 'orders');
    assert.deepEqual(await readJobLabels(3), ['selection="--stream PAY*"', 'selection="--stream orders"']);
    await backUp();
    assert.deepEqual(await readJobLabels(0), ['']);
    await backUp('--stream', 'PAY*');
    assert.deepEqual(await readJobLabels(0), ['', 'selection="--stream PAY*"']);
    const { jobs } = await runForResult<BackupStatus>(0, 'status');
    for (const path of jobs.find(({ scope }) => scope.streams !== undefined)?.paths ?? []) rmSync(path);
    assert.deepEqual(await readJobLabels(0), ['']);
  });

  it('accept the set name that list prints as a source', async () => {
    const name = basename(await backUp());
    await run(0, 'verify', name);
    await run(0, 'copy', name, 'offsite', '--directory', 'backups', '--name', 'prod');
    await run(2, 'copy', `backups/prod/${name}`, 'offsite', '--name', 'other');
    await deleteStream(server.url, 'PAY');
    await run(0, 'restore', name, '--stream', 'PAY', '--yes');
    assert.match((await run(1, 'verify', '2020-01-01T00-00-00Z')).log, /backups.prod.2020-01-01T00-00-00Z/);
  });

  it('suggest the parent folder if --directory is the folder of a context', async () => {
    await backUp();
    const args = [join(repositoryRoot, 'dist', 'cli.js'), 'status', '--directory', folder('backups', 'prod')];
    const { status, stdout } = spawnSync(process.execPath, [...args, '--name', 'prod'], { encoding: 'utf8' });
    assert.equal(status, 6);
    assert.ok(stdout.includes(`--directory ${folder('backups')} `), stdout);
  });

  it('repeat a copy successfully only if the target holds the same intact set', async () => {
    const set = await backUp();
    await run(0, 'copy', set, 'offsite');
    assert.match((await run(0, 'copy', set, 'offsite')).out, /already/);
    await run(1, 'copy', set, 'backups');
    flipBit(folder('offsite', 'prod', basename(set)), 'PAY');
    assert.match((await run(1, 'copy', set, 'offsite')).log, /already exists.*not an intact copy/);
  });

  it('print the problem of a truncated tarball as it was logged, so that a terminal shows it once', async () => {
    const tarball = folder('set.tar.gz');
    assert.equal(spawnSync('tar', ['-czf', tarball, '-C', await backUp(), '.']).status, 0);
    truncateSync(tarball, statSync(tarball).size - 200);
    const { out, log } = await run(4, 'verify', tarball);
    const [problem = ''] = out.split('\n');
    assert.match(problem, /is truncated/);
    assert.ok(log.includes(problem), problem);
  });
});
