import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { basename } from 'node:path';
import type { BackupResult, CopyBackupResult, DrillResult, PruneBackupsResult } from '../../../src/engine';
import { createRemoteSet } from '../../../src/engine/backupSet/location/s3/writeRemoteSet';
import { natsServerPath } from '../../support/servers/tools';
import { useS3Tool } from '../../support/storage/useS3Tool';
import { deleteStream, readStream, withClient } from '../../support/streams/sampleStreams';

describe('the command-line tool with increments in a bucket', () => {
  const { s3, folder, version, url, run, succeed } = useS3Tool();
  const put = (...keys: string[]) =>
    withClient(url(), async (nc) => {
      const bucket = await nc.jetstream().views.kv('settings');
      for (const key of keys) await bucket.put(key, `value of ${key}`);
    });
  const readBucket = () => readStream(url(), 'KV_settings');
  const backUp = async (location: string, ...flags: string[]) =>
    await succeed<BackupResult>(location, ['backup', ...flags]);
  let location = '';
  let base = '';
  let increment = '';
  beforeEach(async () => {
    await put(...Array.from({ length: 40 }, (_, index) => `key${index}`));
    location = await s3.newLocation();
    base = (await backUp(location, '--incremental')).directory ?? '';
    await put('added', 'key3');
    const { directory = '', streams } = await backUp(location, '--incremental');
    assert.deepEqual(streams[0]?.increment, { messages: 2 }, streams[0]?.fullBecause);
    increment = directory;
  });
  afterEach(() => deleteStream(url(), 'KV_settings'));

  it('verifies, drills and restores the latest increment', async () => {
    const state = await readBucket();
    await succeed(location, ['verify']);
    const { streams } = await succeed<DrillResult>(location, ['drill', '--server-binary', natsServerPath(version)]);
    assert.deepEqual(
      streams.map(({ outcome, comparedMessages }) => [outcome, comparedMessages]),
      [['passed', 41]],
    );
    await deleteStream(url(), 'KV_settings');
    await succeed(location, ['restore', '--yes']);
    assert.deepEqual(await readBucket(), state);
  });

  it('restores an increment up to a sequence', async () => {
    const { messages } = await readBucket();
    await deleteStream(url(), 'KV_settings');
    await succeed(location, ['restore', increment, '--until', '41', '--yes']);
    const restored = (await readBucket()).messages;
    assert.deepEqual(restored.slice(0, -1), messages.slice(0, -2));
    // The newest entry is written again, so that the bucket ends with a message.
    const { subject, body } = messages.at(-2) ?? {};
    assert.deepEqual(restored.at(-1), { ...restored.at(-1), subject, body, seq: 43 });
  });

  it('reads keys of the base and of the increment', async () => {
    for (const key of ['key7', 'added']) {
      await succeed(location, ['get', increment, 'settings', key, '--output', folder(key)]);
      assert.equal(readFileSync(folder(key), 'utf8'), `value of ${key}`);
    }
  });

  it('copies an increment with its base, or as a standalone set', async () => {
    const target = folder(`copy-${basename(base)}`);
    const { directory, ancestors = [] } = await succeed<CopyBackupResult>(location, ['copy', increment, target]);
    assert.deepEqual(
      ancestors.map((set) => basename(set)),
      [basename(base)],
    );
    await succeed(location, ['verify', directory]);
    const standalone = await succeed<CopyBackupResult>(location, ['copy', increment, `${target}-full`, '--full']);
    assert.deepEqual(readdirSync(`${standalone.directory}/data/KV_settings`), ['backup.json', 'stream.arc.s2']);
    await succeed(location, ['verify', standalone.directory]);
  });

  it('prunes a chain only after a full backup, and not during an upload', async () => {
    const prune = async () => {
      const { out } = await run(location, ['prune', '--keep-last', '1', '--yes']);
      const { sets } = (JSON.parse(out) as { result: PruneBackupsResult }).result;
      return sets.flatMap(({ directory, outcome }) => (outcome === 'deleted' ? [directory] : []));
    };
    assert.deepEqual(await prune(), []);
    await backUp(location);
    const options = { backupFolder: location, context: 'prod', startedAt: new Date(), streams: [] };
    const upload = await createRemoteSet(options, new AbortController().signal);
    assert.deepEqual(await prune().finally(() => upload.discard()), []);
    assert.deepEqual(await prune(), [increment, base]);
  });

  it('reports an increment as damaged if its base is missing', async () => {
    await s3.delete(`${base}/manifest.json`);
    for (const command of ['verify', 'status']) {
      const { code, out } = await run(location, [command]);
      assert.notEqual(code, 0);
      assert.match(out, /is missing from|needs a backup that is missing/);
    }
    assert.equal((await run(location, ['copy', increment, folder('broken')])).code, 4);
  });
});
