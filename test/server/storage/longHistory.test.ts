import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { basename } from 'node:path';
import type { BackupResult } from '../../../src/engine';
import { generateKey } from '../../../src/engine/jobs/safety/keys';
import type { BackupListing } from '../../../src/engine/jobs/unattended/status/listBackups';
import type { PruneBackupsResult } from '../../../src/engine/results/runResults';
import { inParallel } from '../../../src/engine/util/async/inParallel';
import { runtime } from '../../support/engine/engineRun';
import { withClient } from '../../support/streams/sampleStreams';
import { countRequestsWithTls, writeLongHistory } from '../../support/storage/longHistory';
import { startMinio } from '../../support/storage/minio';
import { useObjectStore } from '../../support/storage/s3Server';
import { useS3Tool } from '../../support/storage/useS3Tool';

const streams = ['A', 'B', 'C', 'D', 'E'];

describe('1,000 sets of five streams in a versioned MinIO bucket', function () {
  this.timeout(15 * 60_000);
  const s3 = useObjectStore(startMinio);
  const tool = useS3Tool(s3);
  let location = '';
  let sets: string[] = [];

  before(async () => {
    await withClient(tool.url(), async (nc, jsm) => {
      for (const name of streams) await jsm.streams.add({ name }).then(() => nc.jetstream().publish(name, 'message'));
    });
    const { directory } = await tool.succeed<{ directory: string }>(tool.folder('template'), ['backup']);
    location = await s3.newLocation(await s3.store.createBucket({ isVersioned: true }));
    sets = await writeLongHistory(directory, `${location}/prod`, 1000, (path, content) => s3.put(path, content));
    // A job may verify each backup.
    await tool.succeed(location, ['verify', sets[0]!]);
    const recordOf = (set: string) => `${location}/prod/.catalog/verifications/${basename(set)}.json`;
    const record = await s3.get(recordOf(sets[0]!));
    await inParallel(sets.slice(1), 16, (set) => s3.put(recordOf(set), record));
    // The first reading builds the index.
    await tool.succeed(location, ['list']);
  });

  /** Runs a command that must succeed within a number of requests. */
  async function runWithin<Result>(limit: number, args: string[]): Promise<Result> {
    const { code, out, requests } = await tool.run(location, args);
    assert.equal(code, 0, out.slice(0, 2000));
    const count = countRequestsWithTls(requests);
    assert.ok(count <= limit, `${args.join(' ')} sent ${count} requests`);
    return (JSON.parse(out) as { result: Result }).result;
  }
  const countDeleted = ({ sets: pruned }: PruneBackupsResult) =>
    pruned.filter(({ outcome }) => outcome === 'deleted').length;

  async function runEveryReader(): Promise<BackupListing> {
    await runWithin(100, ['status']);
    await withClient(tool.url(), (_, jsm) => Promise.all(streams.map((name) => jsm.streams.delete(name))));
    await runWithin(100, ['restore', '--yes']);
    return await runWithin<BackupListing>(100, ['list']);
  }

  it('backs up, checks, restores and lists with 100 requests each, however stale the index is', async () => {
    for (let count = 0; count < 7; count++) await runWithin(100, ['backup']);
    assert.equal((await runEveryReader()).sets.length, 1007);
    for (let count = 0; count < 2; count++) await runWithin(100, ['backup']);
  });

  it('finds a missing object of any set', async () => {
    await s3.delete(`${sets[300]}/config/stream_C.json`);
    const listing = await runWithin<BackupListing>(100, ['list']);
    assert.deepEqual(
      listing.sets
        .filter(({ condition }) => condition !== 'good')
        .map(({ directory, condition }) => [directory, condition]),
      [[sets[300], 'damaged']],
    );
  });

  it('prunes one set with 200 requests, and half with 10 for each', async () => {
    // The damaged set does not count toward the rule.
    assert.equal(countDeleted(await runWithin(200, ['prune', '--keep-last', '1007', '--yes'])), 1);
    assert.equal(countDeleted(await runWithin(5000, ['prune', '--keep-last', '508', '--yes'])), 500);
  });

  it('spends no requests on the prefixes of pruned sets', async () => {
    assert.equal((await runEveryReader()).sets.length, 508);
    await runWithin(100, ['backup']);
  });
});

describe('a restore of an encrypted chain from a bucket', () => {
  const { s3, folder, url, run, succeed } = useS3Tool();

  it('reads each manifest once', async () => {
    const location = await s3.newLocation();
    const { recipient, fileText } = await generateKey(runtime.threads);
    writeFileSync(folder('key.txt'), fileText);
    await withClient(url(), (_, jsm) => jsm.streams.add({ name: 'A' }));
    const sets: string[] = [];
    for (const count of [100, 1, 1]) {
      await withClient(url(), async (nc) => {
        for (let index = 0; index < count; index++) await nc.jetstream().publish('A', randomBytes(100));
      });
      const backup = ['backup', '--incremental', '--recipient', recipient];
      const { directory = '', streams } = await succeed<BackupResult>(location, backup);
      assert.equal(streams[0]?.increment?.messages, sets.length === 0 ? undefined : 1);
      sets.push(basename(directory));
    }
    for (const source of [[sets[2]!], []]) {
      await withClient(url(), (_, jsm) => jsm.streams.delete('A'));
      const { code, out, requests } = await run(location, [
        'restore',
        ...source,
        '--identity',
        folder('key.txt'),
        '--yes',
      ]);
      assert.equal(code, 0, out);
      const reads = requests.filter(({ method, key }) => method === 'GET' && key.endsWith('/manifest.json'));
      assert.deepEqual(reads.map(({ key }) => key.split('/').at(-2)).sort(), sets);
    }
  });
});
