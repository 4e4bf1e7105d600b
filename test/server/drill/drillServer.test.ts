import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, readdirSync, readFileSync, statSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { connect } from 'nats';
import { pidFileOf } from '../../../src/engine/disk/temporary/temporaryFolder';
import { withDrillServer } from '../../../src/engine/jobs/drill/server/drillServer';
import { useTempDir } from '../../support/disk/tempDir';
import { eventually } from '../../support/eventually';
import { natsServerPath, natsServerVersions, repositoryRoot } from '../../support/servers/tools';

const { signal } = new AbortController();
const moduleFile = join(repositoryRoot, 'out', 'src', 'engine', 'jobs', 'drill', 'server', 'drillServer.js');

const readPid = (folder: string) => Number(readFileSync(pidFileOf(folder), 'utf8'));
/** Returns the fields of `/proc/<pid>/stat` after the name: the state, the parent's ID and so on. */
const readStat = (pid: number) => readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1]?.split(' ') ?? [];
const isRunning = (pid: number) => existsSync(`/proc/${pid}`) && readStat(pid)[0] !== 'Z';

describe("a drill's server", () => {
  const temp = useTempDir();
  before(function () {
    if (process.platform !== 'linux') this.skip();
  });

  /** Starts a process that runs a server in the test's temporary folder until its standard input ends. */
  async function startOwner(program = natsServerPath(natsServerVersions.at(-1) ?? '')) {
    const script = `require(process.argv[1]).withDrillServer({ program: process.argv[2] }, new AbortController().signal, ({ folder }) => {
      console.log(folder);
      return new Promise((resolve) => process.stdin.on('end', resolve).resume());
    })`;
    const env = { ...process.env, TMPDIR: temp() };
    const owner = spawn(process.execPath, ['-e', script, moduleFile, program], { env, detached: true });
    const folder = String((await once(owner.stdout, 'data'))[0]).trim();
    return { owner, folder, pid: readPid(folder), exited: once(owner, 'exit') };
  }

  async function runAnotherDrill(): Promise<void> {
    const { owner, exited } = await startOwner();
    owner.stdin.end();
    await exited;
  }

  for (const version of natsServerVersions) {
    it(`listens only on loopback, requires its hidden password and is removed on ${version}`, async () => {
      const [folder, pid] = await withDrillServer(
        { program: natsServerPath(version), isEncrypted: false },
        signal,
        async ({ settings, folder }) => {
          const { servers, credentials } = settings;
          const pid = readPid(folder);
          await assert.rejects(connect({ servers, user: 'drill', pass: 'wrong' }), /Authorization/);
          const nc = await connect({ servers, user: 'drill', pass: credentials.password ?? '' });
          assert.equal(nc.info?.host, '127.0.0.1');
          await nc.close();
          for (const each of [pid, Number(readStat(pid)[1])]) {
            for (const file of ['cmdline', 'environ'])
              assert.ok(!readFileSync(`/proc/${each}/${file}`, 'utf8').includes(credentials.password ?? ''));
          }
          assert.equal(statSync(folder).mode & 0o077, 0);
          assert.ok(existsSync(join(folder, 'store', 'jetstream')));
          return [folder, pid] as const;
        },
      );
      assert.deepEqual([isRunning(pid), existsSync(folder)], [false, false]);
    });
  }

  it('ends and is removed if the process group of its owner gets SIGKILL @quick', async () => {
    const { owner, pid } = await startOwner();
    process.kill(-(owner.pid ?? assert.fail()), 'SIGKILL');
    await eventually(() => assert.deepEqual([isRunning(pid), readdirSync(temp())], [false, []]));
  });

  it('ends and is removed by the next drill if its supervisor was killed too', async () => {
    const { owner, folder, pid, exited } = await startOwner();
    process.kill(Number(readStat(pid)[1]), 'SIGKILL');
    owner.kill('SIGKILL');
    await exited;
    assert.deepEqual([isRunning(pid), existsSync(folder)], [true, true]);
    await runAnotherDrill();
    assert.deepEqual([isRunning(pid), readdirSync(temp())], [false, []]);
  });

  it('is left alone by another drill while its owner runs', async () => {
    const { owner, folder, pid, exited } = await startOwner();
    await runAnotherDrill();
    const state = [isRunning(pid), existsSync(folder)];
    owner.stdin.end();
    await exited;
    assert.deepEqual(state, [true, true]);
  });

  it('does not signal another process that has the ID of an earlier server', async () => {
    const other = spawn(process.execPath, ['-e', 'process.stdin.resume()']);
    try {
      const folder = temp('jetstream-backup-drill-old');
      mkdirSync(folder);
      writeFileSync(pidFileOf(folder), String(other.pid));
      utimesSync(folder, 0, 0);
      await runAnotherDrill();
      assert.deepEqual([isRunning(other.pid ?? 0), existsSync(folder)], [true, false]);
    } finally {
      other.kill();
    }
  });
});
