import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { isSetFolderName } from '../../../src/engine/backupSet/layout/layout';
import type { BackupResult } from '../../../src/engine/results/runResults';
import { asRootSync } from '../../support/disk/asRoot';
import { canMount, withFullDisk } from '../../support/disk/fullDisk';
import { useTool } from '../../support/engine/useTool';
import { startNatsServer, type NatsServer } from '../../support/servers/natsServer';
import { natsServerPath, natsServerVersions } from '../../support/servers/tools';
import { useS3Server } from '../../support/storage/s3Server';
import { withClient } from '../../support/streams/sampleStreams';

const version = natsServerVersions.at(-1) ?? '';

describe('an unusable temporary folder', () => {
  const { folder, env, runUnchecked, run, runWithJson } = useTool();
  const s3 = useS3Server();
  let server: NatsServer;
  let remote: string[];
  const publish = (count: number) =>
    withClient(server.url, async (nc) => {
      for (let index = 0; index < count; index++) await nc.jetstream().publish('ORDERS', randomBytes(512 * 1024));
    });
  const local = ['--name=prod', '--directory=local'];
  const drill = () => ['drill', '--server-binary', natsServerPath(version)];

  beforeEach(async () => {
    server = await startNatsServer({ version });
    Object.assign(env, s3.env, { NATS_URL: server.url });
    remote = ['--name=prod', `--directory=${await s3.newLocation()}`];
    await withClient(server.url, (_, jsm) => jsm.streams.add({ name: 'ORDERS' }));
    await publish(6);
    await run(0, 'backup', ...local, '--incremental');
  });
  afterEach(() => server.stop());

  /** Runs each kind of work that needs the temporary folder. None may take the failure for damage. */
  async function assertEachFailureNamesVariable(temporaryFolder: string): Promise<void> {
    const [set = ''] = readdirSync(folder('local', 'prod')).filter(isSetFolderName);
    const remoteSet = (await runWithJson<BackupResult>(0, 'backup', ...remote)).result.directory ?? '';
    await publish(1);
    const newest = (await runWithJson<BackupResult>(0, 'backup', ...local, '--incremental')).result.directory ?? '';
    await withClient(server.url, (_, jsm) => jsm.streams.add({ name: 'UNRELATED' }));
    env['TMPDIR'] = temporaryFolder;
    const problems: string[] = [];
    const check = async (...args: string[]) => {
      const { code, out, log } = await runUnchecked(...args);
      if (!(code === 1 || code === 3) || !/TMPDIR/.test(out + log))
        problems.push(`${args.join(' ')} exited with ${code}: ${out}${log}`);
    };
    await check('backup', '--name=prod', `--directory=${await s3.newLocation()}`);
    await withClient(server.url, (_, jsm) => jsm.streams.delete('ORDERS'));
    await check('verify', ...remote);
    await check('copy', remoteSet, await s3.newLocation());
    await check('copy', newest, 'full', '--full', ...local);
    await check('restore', '--yes', ...remote);
    await check('restore', '--yes', ...local);
    await check('restore', '--yes', set, '--until=5', ...local);
    await check(...drill(), set, ...local);
    assert.equal(problems.join('\n'), '');
    for (const location of [local, remote]) await run(0, 'status', ...location);
  }

  it('is reported with TMPDIR if it is missing', () => assertEachFailureNamesVariable(folder('missing')));

  it('is reported with TMPDIR if a packed backup cannot be unpacked', async () => {
    execFileSync('tar', ['-cf', folder('packed.tar'), '-C', folder('local'), 'prod']);
    env['TMPDIR'] = folder('missing');
    assert.match((await run(1, 'verify', 'packed.tar')).log, /Could not unpack .*does not exist\. Set TMPDIR/);
    const object = `${await s3.newLocation()}/packed.tar`;
    await s3.put(object, readFileSync(folder('packed.tar')));
    assert.match((await run(1, 'verify', object)).log, /: the temporary folder .*missing does not exist\. Set TMPDIR/);
  });

  it('is reported with TMPDIR if it is read-only', async function () {
    if (!canMount()) this.skip();
    await withFullDisk(folder('disk'), 1, async (disk) => {
      asRootSync('mount', '-o', 'remount,ro', disk);
      await assertEachFailureNamesVariable(disk);
    });
  });

  it('is reported with TMPDIR if it fills up', async function () {
    if (!canMount()) this.skip();
    await withFullDisk(folder('disk'), 1, assertEachFailureNamesVariable);
  });

  it('is not reported if TMPDIR is a relative path', async () => {
    mkdirSync(folder('scratch'));
    env['TMPDIR'] = 'scratch';
    await run(0, ...drill(), ...local);
  });
});
