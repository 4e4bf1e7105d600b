import assert from 'node:assert/strict';
import { basename } from 'node:path';
import { withAsOf } from '../../../src/engine/storage/address';
import { readManualPolicy } from '../../support/storage/manualExamples';
import { startMinio } from '../../support/storage/minio';
import { useObjectStore } from '../../support/storage/s3Server';
import { useS3Tool, type ToolOptions } from '../../support/storage/useS3Tool';
import { withClient } from '../../support/streams/sampleStreams';

describe("the command-line tool's advice about a versioned bucket", () => {
  const s3 = useObjectStore(startMinio);
  const { url, run, succeed, intactSets } = useS3Tool(s3);
  before(() => withClient(url(), async (nc) => void (await (await nc.jetstream().views.kv('settings')).put('a', 'b'))));

  async function createLocation() {
    const bucket = await s3.store.createBucket({ isVersioned: true });
    const location = `s3://${bucket}/nats`;
    await succeed(location, ['backup']);
    return { bucket, location, set: (await intactSets(location))[0] ?? assert.fail() };
  }

  /** Returns the output and the log of a command that must end with `code`. */
  async function read(location: string, args: string[], code: number, options?: ToolOptions): Promise<string> {
    const result = await run(location, args, { ...options, isLogged: true });
    assert.equal(result.code, code, result.out);
    return result.out + result.log;
  }

  for (const hasCopy of [false, true]) {
    it(`does not name a wiped context as having backups ${hasCopy ? 'with' : 'without'} a copy further down`, async () => {
      const { location, set } = await createLocation();
      if (hasCopy)
        for (const key of await s3.keys(set))
          await s3.put(`${location}/old/prod/${basename(set)}/${key}`, await s3.get(`${set}/${key}`));
      for (const key of await s3.keys(`${location}/prod`)) await s3.delete(`${location}/prod/${key}`);
      for (const args of [['list'], ['restore', '--yes'], ['status']]) {
        const { out } = await run(location, args, { isLogged: true });
        assert.doesNotMatch(out, /has backups of/);
        assert.match(out, /--as-of <time>/);
      }
    });
  }

  for (const [title, pattern] of Object.entries({ object: /./, archive: /\.s2$/ })) {
    it(`suggests --as-of in status and verify only after every ${title} was overwritten`, async () => {
      const { location, set } = await createLocation();
      await succeed(location, ['backup']);
      const overwrite = async (folder: string) => {
        for (const key of await s3.keys(folder)) if (pattern.test(key)) await s3.put(`${folder}/${key}`, 'ransom');
      };
      await overwrite(set);
      assert.doesNotMatch(await read(location, ['verify', set], 4), /--as-of/);
      await overwrite(location);
      for (const args of [['status'], ['verify'], ['verify', set]])
        assert.match(await read(location, args, 4), /--as-of <time>/);
    });
  }

  it('warns if the quota keeps verify from recording an upload, but not if the location is read-only', async () => {
    const { bucket, location, set } = await createLocation();
    await s3.delete(`${set}/.upload.json`);
    const policy = readManualPolicy(bucket);
    policy.Statement.push({ Effect: 'Deny', Action: 's3:PutObject', Resource: 'arn:aws:s3:::*' });
    const credentials = await s3.store.createUser(policy);
    assert.doesNotMatch(await read(location, ['verify'], 0, { credentials }), /record/);
    assert.doesNotMatch(await read(withAsOf(location, Date.now()), ['verify'], 0), /record/);
    await s3.store.setQuota(bucket, 1);
    assert.match(await read(location, ['verify'], 0), /record of its upload.*quota is exceeded.*--rehash/);
  });

  it('rejects an address with a time before any request if a command would write to it', async () => {
    const { location, set } = await createLocation();
    const earlier = withAsOf(location, Date.now());
    const commands = [
      [earlier, 'backup'],
      [earlier, 'prune', '--keep-last', '1', '--yes'],
      [earlier, 'status', '--accept-reset', 'ORDERS'],
      [location, 'copy', set, earlier],
      [location, 'copy', set, earlier, '--full'],
    ];
    for (const [directory = '', ...args] of commands) {
      const { code, out, log, requests } = await run(directory, args, { isLogged: true });
      assert.match(out, /is read-only, because its address has a time/);
      assert.deepEqual([code, requests], [2, []], log);
    }
  });

  it('accepts the time as an address shows it, unless the address has another', async () => {
    const { location, set } = await createLocation();
    const earlier = withAsOf(location, Date.now());
    const time = /~([^/]+)/.exec(earlier)?.[1] ?? '';
    for (const directory of [location, earlier]) await succeed(directory, ['list', '--as-of', time]);
    const early = ['--as-of', '2020-01-01T00-00-00Z'];
    assert.match(await read(earlier, ['list', ...early], 2), /--as-of differs from the time in/);
    assert.match(await read(location, ['verify', `${earlier}/prod/${basename(set)}`, ...early], 2), /differs/);
    const text = await read(location, ['list', ...early], 1);
    assert.match(text, /Choose a time after a backup had finished/);
    assert.doesNotMatch(text, /create a backup/);
  });

  it('reports a missing packed backup as missing', async () => {
    const location = await s3.newLocation();
    assert.match(await read(location, ['verify', `${location}/nope.tgz`], 1), /backup .*nope\.tgz does not exist/);
  });
});
