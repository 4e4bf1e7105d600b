import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { basename } from 'node:path';
import { commandTable } from '../../../src/cli/commandTable';
import type { BackupListing, BackupResult } from '../../../src/engine';
import { natsServerPath } from '../../support/servers/tools';
import { readManualPolicy } from '../../support/storage/manualExamples';
import { startMinio } from '../../support/storage/minio';
import { useObjectStore } from '../../support/storage/s3Server';
import { useS3Tool, type ToolOptions } from '../../support/storage/useS3Tool';
import { deleteStream, readStream, withClient } from '../../support/streams/sampleStreams';

describe('the command-line tool with --as-of', () => {
  const s3 = useObjectStore(startMinio);
  const { folder, version, url, run, succeed, intactSets } = useS3Tool(s3);
  const now = () => ['--as-of', new Date().toISOString()];

  async function backUp(location: string, ...keys: string[]): Promise<BackupResult> {
    await withClient(url(), async (nc) => {
      const bucket = await nc.jetstream().views.kv('settings');
      for (const key of keys) await bucket.put(key, `value of ${key}`);
    });
    return await succeed<BackupResult>(location, ['backup', '--incremental']);
  }

  async function assertFails(location: string, args: string[], code: number, text: RegExp, options?: ToolOptions) {
    const result = await run(location, args, { ...options, isLogged: true });
    assert.match(result.out, text);
    assert.equal(result.code, code, result.out);
  }

  const attacks = { deleted: (path: string) => s3.delete(path), overwritten: (path: string) => s3.put(path, 'ransom') };
  for (const [title, attack] of Object.entries(attacks)) {
    it(`reads a chain of increments without any write after every object was ${title}`, async () => {
      const location = `s3://${await s3.store.createBucket({ isVersioned: true })}/nats`;
      await backUp(location, ...Array.from({ length: 40 }, (_, index) => `key${index}`));
      const { directory: increment = '', streams } = await backUp(location, title);
      assert.deepEqual(streams[0]?.increment, { messages: 1 });
      const state = await readStream(url(), 'KV_settings');
      const asOf = now();
      await deleteStream(url(), 'KV_settings');
      for (const key of await s3.keys(location)) await attack(`${location}/${key}`);
      const drill = ['drill', '--server-binary', natsServerPath(version)];
      for (const args of [['restore', '--yes'], drill, ['list'], ...(title === 'deleted' ? [['verify']] : [])])
        assert.match((await run(location, args)).out, /--as-of <time>/);

      const read = async <Result>(...args: string[]) => {
        const { code, out, requests } = await run(location, [...args, ...asOf]);
        assert.equal(code, 0, out);
        const writes = requests.filter(({ method, key }) => !/^(GET|HEAD)$/.test(method) && !key.startsWith('copy/'));
        assert.deepEqual(writes, []);
        return (JSON.parse(out) as { result: Result }).result;
      };
      const { sets } = await read<BackupListing>('list');
      assert.deepEqual(
        sets.map(({ condition }) => condition),
        ['good', 'good'],
      );
      await read('verify');
      await read('verify', 'latest');
      await read('get', 'latest', 'settings', title, '--history');
      await read(...drill);
      await read('messages', increment, 'KV_settings', '--output', folder(title));
      assert.equal(readFileSync(folder(title), 'utf8').match(/"data":"value of /g)?.length, 41);
      await read('get', increment, 'settings', 'key7', '--output', folder(title));
      assert.equal(readFileSync(folder(title), 'utf8'), 'value of key7');
      for (const source of [[], [increment], [sets[1]!.directory]]) {
        await read('restore', ...source, '--yes');
        assert.deepEqual(await readStream(url(), 'KV_settings'), state);
        await deleteStream(url(), 'KV_settings');
      }
      const target = location.replace(/nats$/, 'copy');
      await read('copy', basename(increment), target);
      assert.equal((await intactSets(target)).length, 2);
      await succeed(target, ['verify']);
      await read('copy', basename(increment), folder(`full-${title}`), '--full');
      await succeed(folder(`full-${title}`), ['verify']);
    });
  }

  it('repairs a recreated bucket from deleted backups, without writing to their location', async () => {
    const location = `s3://${await s3.store.createBucket({ isVersioned: true })}/nats`;
    await backUp(location, 'old');
    const asOf = now();
    for (const key of await s3.keys(location)) await s3.delete(`${location}/${key}`);
    await deleteStream(url(), 'KV_settings');
    await withClient(url(), async (nc) => (await nc.jetstream().views.kv('settings')).put('new', 'value of new'));
    const repair = ['repair', '--yes', '--confirm', 'KV_settings', '--safety-directory', folder('safety')];
    await assertFails(location, repair, 1, /--as-of <time>/);

    const { code, out, requests } = await run(location, [...repair, ...asOf]);
    assert.equal(code, 0, out);
    assert.deepEqual(
      requests.filter(({ method }) => !/^(GET|HEAD)$/.test(method)),
      [],
    );
    await withClient(url(), async (nc) => {
      const bucket = await nc.jetstream().views.kv('settings');
      for (const key of ['old', 'new']) assert.equal((await bucket.get(key))?.string(), `value of ${key}`);
    });
  });

  it('is rejected by every other command', async () => {
    const others = Object.keys(commandTable).filter(
      (name) => !/^(list|verify|restore|repair|get|messages|drill|copy)$/.test(name),
    );
    for (const command of others) await assertFails(await s3.newLocation(), [command, ...now()], 2, /--as-of/);
  });

  it('explains a local folder, a wrong time and a bucket without versioning', async () => {
    const location = await s3.newLocation();
    await assertFails(folder('local'), ['list', ...now()], 2, /--as-of needs an s3:.* is a local path/);
    for (const time of ['yesterday', '12', '2026-02-30T10:00:00Z', ''])
      await assertFails(location, ['list', '--as-of', time], 2, /--as-of (must be a time|must not be empty)/);
    await assertFails(location, ['list', '--as-of', '2999-01-01T00:00:00Z'], 2, /in the future/);
    await backUp(location, 'key');
    for (const args of [['list'], ['verify'], ['restore', '--yes']])
      await assertFails(location, [...args, ...now()], 1, /has never had versioning/);
  });

  it('explains a time before the first backup, and names a missing permission', async () => {
    const bucket = await s3.store.createBucket({ isVersioned: true });
    const location = `s3://${bucket}/nats`;
    const early = now();
    const { directory = '' } = await backUp(location, 'key');
    await assertFails(location, ['list', ...early], 1, /Choose a time after a backup had finished/);
    // MinIO accepts s3:ListBucket instead.
    const policy = readManualPolicy(bucket);
    policy.Statement.push({
      Effect: 'Deny',
      Action: ['s3:ListBucketVersions', 's3:ListBucket'],
      Resource: 'arn:aws:s3:::*',
    });
    const credentials = await s3.store.createUser(policy);
    for (const args of [['list'], ['verify', directory], ['restore', '--yes']])
      await assertFails(location, [...args, ...now()], 1, /s3:ListBucketVersions/, { credentials });
  });
});
