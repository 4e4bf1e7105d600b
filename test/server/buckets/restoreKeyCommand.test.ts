import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { existsSync, writeFileSync } from 'node:fs';
import type { Bucket, EntryRestoreResult, PlannedEntry } from '../../../src/engine';
import { streamNameOf } from '../../../src/engine/helpers';
import { useBuckets } from '../../support/engine/useBuckets';
import { useTool } from '../../support/engine/useTool';
import { eachServerTiered } from '../../support/servers/eachServer';
import { withClient } from '../../support/streams/sampleStreams';

eachServerTiered('restore --key', (server) => {
  const { nats, create, getKey, putObject, getObject } = useBuckets(() => server().url);
  const { folder, run, runWithJson } = useTool();
  const target = (bucket: Bucket) => ['--server', server().url, '--name', 'prod', '--stream', streamNameOf(bucket)];
  const backUp = (bucket: Bucket) => run(0, 'backup', ...target(bucket));
  const restore = (exitCode: number, bucket: Bucket, ...args: string[]) =>
    runWithJson<EntryRestoreResult>(exitCode, 'restore', ...args, ...target(bucket), '--yes');
  const getKeys = (bucket: Bucket, ...keys: string[]) => Promise.all(keys.map((key) => getKey(bucket, key)));
  /** Writes values, and deletes the keys whose value is undefined. */
  const write = ({ name }: Bucket, values: Record<string, string | undefined>) =>
    withClient(server().url, async (nc) => {
      const kv = await nc.jetstream().views.kv(name, { bindOnly: true });
      for (const [key, value] of Object.entries(values))
        await (value === undefined ? kv.delete(key) : kv.put(key, value));
    });

  async function createDamagedBucket(): Promise<Bucket> {
    const bucket = await create('kv', '--history=5');
    await write(bucket, { 'db.url': 'good', 'db.user': 'shop', 'db.port': '5432', 'old.db.url': 'first' });
    await backUp(bucket);
    await write(bucket, { 'db.url': 'wrong', 'db.user': undefined, 'db.pool': 'added', 'old.db.url': 'second' });
    return bucket;
  }

  it('prints the undo although a named key is not in the backup @quick', async () => {
    const bucket = await createDamagedBucket();
    const { out } = await run(3, 'restore', '--key', 'db.url', '--key', 'missing', ...target(bucket), '--yes');
    assert.match(out, /To put the previous values back, run:/);
  });

  it('lists all keys of a long plan with --verbose @quick', async () => {
    const bucket = await create('kv');
    const keys = Array.from({ length: 60 }, (_, index) => `k${index}`);
    await write(bucket, Object.fromEntries(keys.map((key) => [key, 'good'])));
    await backUp(bucket);
    await write(bucket, Object.fromEntries(keys.map((key) => [key, 'bad'])));
    const { out } = await run(0, 'restore', '--key', '*', ...target(bucket), '--dry-run', '--verbose');
    assert.equal(out.match(/overwrite "k/g)?.length, 60);
  });

  it('reports the revisions of each key if the keys fill several batches @full', async () => {
    const bucket = await create('kv');
    const keys = Array.from({ length: 2100 }, (_, index) => `k${String(index).padStart(4, '0')}`);
    const putAll = (names: string[], prefix: string) =>
      withClient(server().url, (nc) =>
        Promise.all(names.map((key) => nc.jetstream().publish(`$KV.${bucket.name}.${key}`, prefix + key))),
      );
    await putAll(keys.toReversed(), 'good ');
    await backUp(bucket);
    await putAll(keys.slice(1), 'bad ');
    const { result } = await restore(0, bucket, '--key', '*');
    const { plan, entries } = result as EntryRestoreResult & { plan: PlannedEntry[] };
    assert.deepEqual(
      plan.map(({ name, action, backup, server: live }) => [name, action, backup?.revision, live?.revision]),
      keys.map((name, index) => [name, index === 0 ? 'none' : 'overwrite', `${2100 - index}`, `${2100 + index}`]),
    );
    // The keys are written in the order of the backup.
    assert.deepEqual(
      entries,
      keys.map((name, index) =>
        index === 0
          ? { name, outcome: 'unchanged' }
          : { name, outcome: 'restored', revision: `${6299 - index}`, overwritten: `${2100 + index}` },
      ),
    );
    assert.deepEqual(await getKeys(bucket, 'k0001', 'k2099'), ['good k0001', 'good k2099']);
  });

  it('restores only the matching keys, after saving the values that it overwrites @quick', async () => {
    const bucket = await createDamagedBucket();
    const { result, summary } = await restore(0, bucket, '--key', 'db.*');
    assert.equal(
      summary,
      `Restored 2 keys of bucket ${bucket.name}. The server already had the backed-up content of 1 other key.`,
    );
    assert.deepEqual(await getKeys(bucket, 'db.url', 'db.user', 'db.pool', 'old.db.url'), [
      'good',
      'shop',
      'added',
      'second',
    ]);
    assert.ok(result.savedIn);
    await restore(0, bucket, result.savedIn, '--key', '*');
    assert.deepEqual(await getKeys(bucket, 'db.url', 'db.user'), ['wrong', 'shop']);
  });

  it('changes nothing in a dry run or without approval', async () => {
    const bucket = await createDamagedBucket();
    const command = ['restore', ...target(bucket), '--key', 'db.>'];
    const { out } = await run(0, ...command, '--dry-run');
    assert.match(
      out,
      /overwrite "db.url": revision 1 .* replaces revision 5 .*\n {2}create "db.user": .*\n {2}skip 1 key/,
    );
    assert.match((await run(2, ...command)).log, /add --yes/);
    assert.equal(await getKey(bucket, 'db.url'), 'wrong');
    assert.equal(existsSync(folder('jetstream-backups', 'prod', 'overwritten')), false);
  });

  it('overwrites nothing if the current values cannot be saved', async () => {
    const bucket = await createDamagedBucket();
    writeFileSync(folder('jetstream-backups', 'prod', 'overwritten'), '');
    assert.match((await restore(1, bucket, '--key', 'db.url')).details.join(), /could not be saved first/);
    assert.equal(await getKey(bucket, 'db.url'), 'wrong');
  });

  it('needs --before or --revision if the latest backup has the damage', async () => {
    const bucket = await createDamagedBucket();
    const before = new Date().toISOString();
    await backUp(bucket);
    const { summary, details } = await restore(0, bucket, '--key', 'db.*');
    assert.match(summary, /^Nothing was changed.*choose an earlier backup/);
    assert.match(details.join(), /only the deletion of 1 matching key \("db.user"\)/);
    assert.match((await restore(1, bucket, '--key', '*.user')).details.join(), /was deleted at/);
    await restore(0, bucket, '--key', 'db.url', '--before', before);
    await restore(0, bucket, '--key', 'db.user', '--revision', '2');
    assert.deepEqual(await getKeys(bucket, 'db.url', 'db.user'), ['good', 'shop']);
  });

  it('suggests a backup from before a change or a deletion', async () => {
    const bucket = await createDamagedBucket();
    await backUp(bucket);
    await backUp(bucket);
    for (const [key, exitCode, value] of [
      ['db.url', 0, 'good'],
      ['db.user', 1, 'shop'],
    ] as const) {
      const { steps: [step] = [] } = await restore(exitCode, bucket, '--key', key);
      assert.ok(step?.kind === 'restoreEntries' && step.source);
      assert.deepEqual(step.keys, [key]);
      await restore(0, bucket, step.source, '--key', key);
      assert.equal(await getKey(bucket, key), value);
    }
    assert.equal((await restore(0, bucket, '--key', 'db.port')).steps, undefined);
  });

  it('is incomplete if the backup lacks one of the named keys', async () => {
    const bucket = await createDamagedBucket();
    const { details } = await restore(3, bucket, '--key', 'db.url', '--key', 'db.uri');
    assert.match(details.join(), /Could not restore "db.uri"/);
    assert.equal(await getKey(bucket, 'db.url'), 'good');
  });

  it('rejects an unusable selection before it writes', async () => {
    const bucket = await createDamagedBucket();
    assert.equal((await restore(1, bucket, '--key', 'db.url', '--key', 'DB.*')).error?.code, 'entryNotFound');
    await restore(2, bucket, '--key', 'db.*', '--revision', '1');
    await restore(2, bucket, '--key', 'db.url', '--stream', 'KV_OTHER');
    assert.equal(await getKey(bucket, 'db.url'), 'wrong');
  });

  it('restores deleted and overwritten objects', async () => {
    const bucket = await create('object');
    const content = randomBytes(300_000);
    const names = ['logo 1.png', 'logo 2.png'] as const;
    for (const name of names) await putObject(bucket, name, content);
    await backUp(bucket);
    await nats('object', 'del', bucket.name, names[0], '--force');
    await putObject(bucket, names[1], 'wrong');
    await restore(0, bucket, '--key', 'logo *.png');
    for (const name of names) assert.ok(content.equals(await getObject(bucket, name)), name);
  });
});
