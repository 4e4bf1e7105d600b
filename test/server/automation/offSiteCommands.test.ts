import assert from 'node:assert/strict';
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, dirname } from 'node:path';
import { backup, type BackupResult } from '../../../src/engine';
import { generateKey } from '../../../src/engine/jobs/safety/keys';
import { backupRequest, finishRun, plainSettings, runtime } from '../../support/engine/engineRun';
import { useTool } from '../../support/engine/useTool';
import { startNatsServer, type NatsServer } from '../../support/servers/natsServer';
import { natsServerVersions } from '../../support/servers/tools';
import { useFaultyProxy } from '../../support/storage/faultyProxy';
import { useS3Server } from '../../support/storage/s3Server';
import { createSampleStreams, deleteStream, readStream } from '../../support/streams/sampleStreams';

describe('the command-line tool with an encrypted location in a bucket', () => {
  const { folder, env, run, runWithJson } = useTool();
  const s3 = useS3Server();
  const proxy = useFaultyProxy(s3);
  let server: NatsServer;
  let where: string[];
  let recipient: string;
  beforeEach(async () => {
    server = await startNatsServer({ version: natsServerVersions.at(-1) ?? '' });
    await createSampleStreams(server.url);
    Object.assign(env, s3.env, { NATS_URL: server.url });
    where = ['--directory', await s3.newLocation(), '--name', 'prod'];
    const key = await generateKey(runtime.threads);
    writeFileSync(folder('key.txt'), key.fileText);
    recipient = key.recipient;
  });
  afterEach(() => server.stop());

  const backUp = async () => {
    const args = ['backup', ...where, '--stream', 'ORDERS', '--recipient', recipient];
    return (await runWithJson<Required<BackupResult>>(0, ...args)).result.directory;
  };

  it('backs up with the public key, and restores only with the private key', async () => {
    const expected = await readStream(server.url, 'ORDERS');
    const set = await backUp();
    assert.match((await run(0, 'list', ...where)).out, new RegExp(`${basename(set)} .* encrypted`));
    await deleteStream(server.url, 'ORDERS');
    const { out, log } = await run(1, 'restore', ...where, '--yes');
    assert.match(out + log, /--identity/);
    await run(0, 'restore', basename(set), ...where, '--identity', 'key.txt', '--yes');
    assert.deepEqual(await readStream(server.url, 'ORDERS'), expected);
    assert.ok(!existsSync(folder('s3:')) && !existsSync(folder('jetstream-backups')));
  });

  it('needs a local folder for a safety backup, and encrypts it to the private key', async () => {
    await backUp();
    const replace = ['restore', ...where, '--identity', 'key.txt', '--existing', 'replace', '--confirm', 'ORDERS'];
    assert.match((await runWithJson(2, ...replace, '--yes')).summary, /--safety-directory/);
    await run(0, ...replace, '--yes', '--safety-directory', 'safety');
    const archives = readdirSync(folder('safety'), { recursive: true }).filter((path) => path.includes('.s2'));
    assert.deepEqual(
      archives.map((path) => String(path).endsWith('.age')),
      [true],
    );
  });

  it('records an unreadable recipients file as a failed run, and writes no set', async () => {
    await backUp();
    await run(
      1,
      'backup',
      ...where,
      '--stream',
      'ORDERS',
      '--recipients-file',
      'gone.txt',
      '--metrics-file',
      'job.prom',
    );
    assert.match(readFileSync(folder('job.prom'), 'utf8'), /last_run_exit_code{.*} 1$/m);
    assert.match((await run(3, 'status', ...where)).out, /gone\.txt/);
    assert.match((await run(0, 'list', ...where)).out, /^1 backup set/m);
  });

  it('refuses a backup without keys, and an unencrypted safety backup in a local folder', async () => {
    await backUp();
    const refused = await runWithJson(1, 'backup', ...where, '--stream', 'ORDERS');
    assert.match(refused.summary, /Stream ORDERS has an encrypted backup in s3:/);
    await run(0, 'export', 'config', '--stream', 'ORDERS');
    const apply = ['apply', 'config', ...where, '--safety-directory', 'safety', '--update-streams', '--yes'];
    const { summary } = await runWithJson(1, ...apply, '--config', '{"max_msgs": 1}', '--confirm', 'ORDERS');
    assert.match(summary, /safety backup would be unencrypted/);
    assert.ok(!existsSync(folder('safety')));
  });

  it('refuses an unencrypted safety backup if the bucket cannot be read', async () => {
    await run(0, 'export', 'config', '--stream', 'ORDERS');
    await backUp();
    Object.assign(env, s3.envWith({ endpoint: proxy().endpoint }));
    proxy().inject(() => 'denied');
    const apply = ['apply', 'config', ...where, '--safety-directory', 'safety', '--update-streams', '--yes'];
    const { summary } = await runWithJson(1, ...apply, '--config', '{"max_msgs": 1}', '--confirm', 'ORDERS');
    assert.match(summary, /safety backup would be unencrypted\. Could not check whether the backups in s3:/);
  });

  it('does not keep a backup to another location waiting for a silent bucket', async () => {
    const bucket = await s3.newLocation();
    s3.useSettings({ endpoint: proxy().endpoint });
    proxy().inject(() => 'stall');
    const plaintextPolicy = { listLocations: () => [bucket], isAllowed: () => false, advise: () => '' };
    const request = backupRequest(plainSettings(server.url), folder('local'));
    const { result, messages } = await finishRun((ctx) => backup(request, { ...ctx, plaintextPolicy }));
    assert.ok(result.directory);
    assert.match(messages.join('\n'), /Could not check whether .* are encrypted\. The location does not respond\./);
  });

  it('reports an unreadable copy that may hold streams without a later backup', async () => {
    const [, location = ''] = where;
    const { result } = await runWithJson<Required<BackupResult>>(0, 'backup', '--name', 'prod', '--stream', 'ORDERS');
    await run(0, 'copy', result.directory, location);
    await run(0, 'status', ...where);
    await s3.put(`${location}/prod/2026-01-01T00-00-00Z/manifest.json`, '{');
    await run(4, 'status', ...where);
  });

  it("points to the parent of a context's prefix", async () => {
    const contextFolder = dirname(await backUp());
    assert.match((await runWithJson(1, 'list', '--name', 'prod', '--directory', contextFolder)).summary, /its parent/);
  });

  it('keeps configuration files out of the bucket, and creates no folder named s3:', async () => {
    for (const command of ['export', 'drift', 'apply'])
      assert.match((await runWithJson(2, command, ...where)).summary, /not kept in object storage/);
    assert.ok(!existsSync(folder('s3:')));
  });
});
