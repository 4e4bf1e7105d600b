import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { cpSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { headers } from 'nats';
import type { Bucket } from '../../../src/engine';
import { findBackups } from '../../../src/engine/backupSet/read/findBackups';
import { chooseStreams } from '../../../src/engine/jobs/restore/plan/chooseStreams';
import { openBackup } from '../../../src/engine/jobs/source/openBackup';
import { maxEntryBytesInMemory } from '../../../src/engine/results/bucketResults';
import { flipBit } from '../../support/disk/flipBit';
import { finishRun, plainSettings } from '../../support/engine/engineRun';
import { useBuckets } from '../../support/engine/useBuckets';
import { eventually } from '../../support/eventually';
import { eachServer } from '../../support/servers/eachServer';
import { startNatsServer } from '../../support/servers/natsServer';
import { startRelay, type Relay, type RelayOptions } from '../../support/servers/network/relay';
import { withClient } from '../../support/streams/sampleStreams';

eachServer('restoring entries under difficult conditions', (server, version) => {
  const url = () => server().url;
  const {
    client,
    signal,
    folder,
    nats,
    create,
    backUp,
    live,
    list,
    read,
    getKey,
    putObject,
    getObject,
    plan,
    restore,
  } = useBuckets(url);
  const update = (stream: string, fields: object) => withClient(url(), (_, jsm) => jsm.streams.update(stream, fields));
  const countMessages = ({ name }: Bucket) =>
    withClient(url(), async (_, jsm) => (await jsm.streams.info(`OBJ_${name}`)).state.messages);

  async function overwriteKey(good = 'good') {
    const bucket = await create('kv');
    await nats('kv', 'put', bucket.name, 'a', good);
    const source = await backUp(bucket);
    await nats('kv', 'put', bucket.name, 'a', 'bad');
    return { bucket, source };
  }

  async function overwriteObject(good = randomBytes(300_000)) {
    const bucket = await create('object');
    await putObject(bucket, 'a', good);
    const source = await backUp(bucket);
    await putObject(bucket, 'a', 'bad');
    return { bucket, source, good };
  }

  async function withRelay(hold: RelayOptions['hold'], body: (relay: Relay) => Promise<void>): Promise<void> {
    const relay = await startRelay({ target: new URL(url()).host, ...(hold && { hold }) });
    await body(relay).finally(() => relay.cut());
  }

  /** Returns a relay hook that runs `action` before the first bytes that contain `text` are forwarded. */
  function before(text: string, action: () => unknown): RelayOptions['hold'] {
    let done: Promise<unknown> | undefined;
    return (bytes) => (bytes.includes(text) ? (done ??= Promise.resolve(action())) : undefined);
  }

  it('keeps a value that is written just before the restored one arrives', async () => {
    const { bucket, source } = await overwriteKey();
    await withRelay(
      before('HPUB $KV', () => nats('kv', 'put', bucket.name, 'a', 'newest')),
      async (relay) => {
        const { entries } = await restore(await plan(source, bucket, ['a'], { settings: plainSettings(relay.url) }));
        assert.deepEqual([entries[0]?.outcome, entries[0]?.error?.code], ['failed', 'changedMeanwhile']);
      },
    );
    assert.equal(await getKey(bucket, 'a'), 'newest');
  });

  it('keeps an object that is written during the upload, and purges its own chunks', async () => {
    const { bucket, source } = await overwriteObject();
    await withRelay(
      before('HPUB $O', () => putObject(bucket, 'a', 'newest')),
      async (relay) => {
        const { entries } = await restore(await plan(source, bucket, ['a'], { settings: plainSettings(relay.url) }));
        assert.equal(entries[0]?.error?.code, 'changedMeanwhile');
      },
    );
    assert.deepEqual([String(await getObject(bucket, 'a')), await countMessages(bucket)], ['newest', 2]);
  });

  it('keeps the current object and purges its own chunks after a cancellation', async () => {
    const { bucket, source } = await overwriteObject(randomBytes(6_000_000));
    const controller = new AbortController();
    await withRelay(
      before('PUB $O', () => controller.abort()),
      async (relay) => {
        const planned = await plan(source, bucket, ['a'], { settings: plainSettings(relay.url) });
        const { result } = await finishRun(
          (ctx) => client.restore(planned, { safetyFolder: folder() }, ctx),
          controller.signal,
        );
        assert.equal(result.entries[0]?.outcome, 'cancelled');
      },
    );
    assert.deepEqual([String(await getObject(bucket, 'a')), await countMessages(bucket)], ['bad', 2]);
  });

  it('reports an unknown outcome and keeps all chunks if the connection is lost during the last write', async () => {
    const { bucket, source, good } = await overwriteObject();
    await withRelay(undefined, async (relay) => {
      const planned = await plan(source, bucket, ['a'], { settings: plainSettings(relay.url) });
      const isSent = relay.dropRepliesAfter('HPUB $O');
      const restoring = restore(planned);
      await isSent;
      await eventually(async () => assert.ok(good.equals(await getObject(bucket, 'a'))));
      relay.dropConnections();
      const { entries, savedIn = '' } = await restoring;
      assert.deepEqual([entries[0]?.outcome, entries[0]?.error?.code], ['unknown', 'connectionLost']);
      assert.equal(String(await read({ source: savedIn, bucket }, 'a')), 'bad');
    });
    assert.ok(good.equals(await getObject(bucket, 'a')));
  });

  it('writes nothing if the current value cannot be saved', async () => {
    const { bucket, source } = await overwriteKey();
    writeFileSync(folder('file'), '');
    const { entries } = await restore(await plan(source, bucket, ['a']), folder('file'));
    assert.match(
      entries[0]?.error?.message ?? '',
      /^Nothing was written, because the current values could not be saved/,
    );
    assert.equal(await getKey(bucket, 'a'), 'bad');
  });

  it('saves overwritten values where the search for backups finds them', async () => {
    const { bucket, source } = await overwriteKey();
    const { savedIn } = await restore(await plan(source, bucket, ['a']));
    const found: string[] = [];
    for await (const { kind, path } of findBackups(folder('backups'))) found.push(`${kind} ${path}`);
    assert.deepEqual(found, [`set ${source}`, `streamFolder ${savedIn}`]);
  });

  it('rejects a read-only context, another server and a recreated, sealed or missing bucket', async () => {
    const { bucket, source } = await overwriteKey();
    const planned = await plan(source, bucket, ['a']);
    const restoreWith = (settings: typeof planned.request.settings) =>
      restore({ ...planned, request: { ...planned.request, settings } });
    await assert.rejects(restoreWith({ ...plainSettings(url()), readOnly: true }), { code: 'readOnlyContext' });
    const other = await startNatsServer({ version });
    await assert.rejects(
      restoreWith(plainSettings(other.url)).finally(() => other.stop()),
      /different server/,
    );
    await withClient(url(), (_, jsm) => jsm.streams.delete(`KV_${bucket.name}`));
    await assert.rejects(plan(source, bucket, ['a']), { code: 'streamNotFound', message: /Restore the whole stream/ });
    await nats('kv', 'add', bucket.name);
    await assert.rejects(restore(planned), { code: 'changedMeanwhile', message: /recreated/ });
    await update(`KV_${bucket.name}`, { sealed: true });
    await assert.rejects(plan(source, bucket, ['a']), { code: 'notSupported', message: /sealed/ });
  });

  it('rejects a value above the size limit, and cuts an object into chunks that fit', async () => {
    const key = await overwriteKey('x'.repeat(2000));
    const object = await overwriteObject();
    await update(`KV_${key.bucket.name}`, { max_msg_size: 2000 });
    await update(`OBJ_${object.bucket.name}`, { max_msg_size: 50_000 });
    const [rejected] = (await plan(key.source, key.bucket, ['a'])).entries;
    assert.match(rejected?.error?.message ?? '', /2052 bytes with headers.*max_msg_size\) is 2000/);
    await restore(await plan(object.source, object.bucket, ['a']));
    assert.ok(object.good.equals(await getObject(object.bucket, 'a')));
    assert.equal(await countMessages(object.bucket), 7);
  });

  for (const limit of [{ max_bytes: 1_000_000 }, { max_msgs: 12 }]) {
    it(`rejects an object that would evict others because of ${Object.keys(limit).join()}`, async () => {
      const { bucket, source, good } = await overwriteObject();
      await update(`OBJ_${bucket.name}`, { discard: 'old', ...limit });
      const planned = await plan(source, bucket, ['a']);
      assert.equal(planned.entries[0]?.action, 'overwrite');
      const other = randomBytes(800_000);
      await putObject(bucket, 'other', other);
      assert.equal((await plan(source, bucket, ['a'])).entries[0]?.error?.code, 'limitExceeded');
      assert.equal((await restore(planned)).entries[0]?.error?.code, 'limitExceeded');
      assert.equal(String(await getObject(bucket, 'a')), 'bad');
      assert.ok(other.equals(await getObject(bucket, 'other')));
      await nats('object', 'del', bucket.name, 'other', '--force');
      await restore(planned);
      assert.ok(good.equals(await getObject(bucket, 'a')));
    });
  }

  it('overwrites a key in a full bucket that discards old messages, but adds none', async () => {
    const bucket = await create('kv', '--history=1');
    for (const key of ['a', 'b']) await nats('kv', 'put', bucket.name, key, 'good');
    const source = await backUp(bucket);
    await withClient(url(), (_, jsm) => jsm.streams.purge(`KV_${bucket.name}`));
    for (const key of ['other', 'a']) await nats('kv', 'put', bucket.name, key, 'new');
    await update(`KV_${bucket.name}`, { discard: 'old', max_msgs: 2 });
    const { entries } = await restore(await plan(source, bucket, ['a', 'b']));
    assert.equal(entries[1]?.error?.code, 'limitExceeded');
    assert.deepEqual([await getKey(bucket, 'a'), await getKey(bucket, 'other')], ['good', 'new']);
  });

  it('does not select overwritten values as a whole stream, even if they were moved', async () => {
    const { bucket, source } = await overwriteKey();
    const { savedIn = '' } = await restore(await plan(source, bucket, ['a']));
    cpSync(savedIn, folder('moved'), { recursive: true });
    const rejection = { code: 'notABackup', message: /Restore individual keys or objects/ };
    for (const path of [savedIn, dirname(savedIn), folder('moved')]) {
      await assert.rejects(chooseStreams(openBackup(path), undefined), rejection);
      await assert.rejects(chooseStreams(openBackup(path), [`KV_${bucket.name}`]), rejection);
    }
    await restore(await plan(folder('moved'), bucket, ['a']));
    assert.equal(await getKey(bucket, 'a'), 'bad');
  });

  /** Restores entry `a` while a subscriber replies to conditional writes. */
  async function restoreWithResponder(relay: Relay, source: string, bucket: Bucket, subject: string) {
    return await withClient(url(), async (nc) => {
      nc.subscribe(subject, {
        callback: (_, message) =>
          void (message.headers?.has('Nats-Expected-Last-Subject-Sequence') === true && message.respond('ok')),
      });
      await nc.flush();
      return (await restore(await plan(source, bucket, ['a'], { settings: plainSettings(relay.url) }))).entries[0];
    });
  }

  it('keeps the uploaded chunks if another subscriber replies to the write of the metadata', async () => {
    const { bucket, source } = await overwriteObject();
    const subject = `$O.${bucket.name}.M.>`;
    // The stream ignores the write, so that the subscriber's reply is the only one.
    await withRelay(
      before('HPUB $O', () => update(`OBJ_${bucket.name}`, { subjects: [`$O.${bucket.name}.C.>`] })),
      async (relay) => assert.equal((await restoreWithResponder(relay, source, bucket, subject))?.outcome, 'unknown'),
    );
    assert.equal(await countMessages(bucket), 5);
  });

  it('does not mistake a delete marker for a restored empty value', async () => {
    const bucket = await create('kv');
    const subject = `$KV.${bucket.name}.a`;
    await withClient(url(), (nc) => nc.jetstream().publish(subject));
    const source = await backUp(bucket);
    await nats('kv', 'put', bucket.name, 'a', 'bad');
    const deleteAndDetach = async () => {
      await nats('kv', 'del', bucket.name, 'a', '--force');
      await update(`KV_${bucket.name}`, { subjects: [`$KV.${bucket.name}.other`] });
    };
    await withRelay(before('HPUB $KV', deleteAndDetach), async (relay) => {
      assert.equal((await restoreWithResponder(relay, source, bucket, subject))?.outcome, 'unknown');
    });
  });

  it('lists, reads and restores objects whose subjects use standard base64', async () => {
    const bucket = await create('object');
    const names = ['ab?.txt', 'Договор.pdf'];
    const subjectOf = (name: string) => `$O.${bucket.name}.M.${Buffer.from(name).toString('base64')}`;
    await withClient(url(), async (nc) => {
      for (const [index, name] of names.entries()) {
        assert.match(subjectOf(name), /[+/]/);
        await nc.jetstream().publish(`$O.${bucket.name}.C.N${index}`, 'hi');
        await nc.jetstream().publish(subjectOf(name), JSON.stringify({ name, nuid: `N${index}`, size: 2, chunks: 1 }));
      }
    });
    const source = await backUp(bucket);
    const { entries } = await list({ source, bucket });
    assert.deepEqual(
      entries.map(({ name, problem }) => problem ?? name),
      names,
    );
    await withClient(url(), (_, jsm) => jsm.streams.purge(`OBJ_${bucket.name}`));
    await restore(await plan(source, bucket, names));
    for (const name of names) {
      for (const location of [live(bucket), { source, bucket }]) assert.equal(String(await read(location, name)), 'hi');
    }
    const { state } = await withClient(url(), (_, jsm) =>
      jsm.streams.info(`OBJ_${bucket.name}`, { subjects_filter: `$O.${bucket.name}.M.>` }),
    );
    assert.deepEqual(Object.keys(state.subjects ?? {}).sort(), names.map(subjectOf).sort());
  });

  it('warns if an overwritten value is too large to be put back', async () => {
    const { bucket, source } = await overwriteKey();
    await update(`KV_${bucket.name}`, { max_msg_size: 1024 });
    assert.deepEqual((await plan(source, bucket, ['a'])).warnings, []);
    await nats('kv', 'put', bucket.name, 'a', 'x'.repeat(1000));
    assert.match((await plan(source, bucket, ['a'])).warnings.join(), /cannot be undone for 1 key \("a"\).*1024/);
  });

  it('verifies a backup for the history of a key again only after it has changed', async () => {
    const { bucket, source } = await overwriteKey();
    const readHistory = () => finishRun((ctx) => client.readHistory({ bucket, name: 'a', source }, ctx), signal);
    await client.dispose();
    const first = await readHistory();
    // Disposing drops the worker's indexes.
    await client.dispose();
    const second = await readHistory();
    assert.deepEqual(second.result, first.result);
    assert.deepEqual(
      [first, second].map(({ events }) => events.some(({ kind }) => kind === 'progress')),
      [true, false],
    );
    flipBit(source, `KV_${bucket.name}`);
    await assert.rejects(readHistory(), { code: /^archive/ });
  });

  it('reads a mirror live and in a backup, but does not write to it', async () => {
    const { bucket: origin } = await overwriteKey();
    const bucket = await create('kv', `--mirror=${origin.name}`);
    await eventually(async () => assert.equal(String(await read(live(bucket), 'a')), 'bad'));
    const source = await backUp(bucket);
    for (const location of [live(bucket), { source, bucket }]) {
      const { entries, subjectsOf } = await list(location);
      assert.deepEqual([entries.map(({ name }) => name), subjectsOf], [['a'], origin.name]);
    }
    await assert.rejects(plan(source, bucket, ['a']), {
      code: 'notSupported',
      message: /mirror.*backup of the origin.*to a file/,
    });
  });

  it('makes a key usable in a bucket that has the subjects of another name', async () => {
    const bucket = await create('kv');
    await update(`KV_${bucket.name}`, { subjects: ['$KV.FORMER.>'] });
    await withClient(url(), (nc) => nc.jetstream().publish('$KV.FORMER.a', 'value'));
    const source = await backUp(bucket);
    await assert.rejects(plan(source, bucket, ['a']), /does not listen on \$KV\.B\d+\.>/);
    await update(`KV_${bucket.name}`, { subjects: [`$KV.${bucket.name}.>`] });
    assert.equal((await list(live(bucket))).subjectsOf, 'FORMER');
    await restore(await plan(source, bucket, ['a']));
    assert.equal(await getKey(bucket, 'a'), 'value');
    for (const location of [live(bucket), { source: await backUp(bucket), bucket }])
      assert.deepEqual(
        (await list(location)).entries.map(({ revision }) => revision),
        [2n],
      );
  });

  it("keeps a binary value and an application's headers, but not the conditions of the original write", async () => {
    const bucket = await create('kv');
    const value = randomBytes(200_000);
    const original = headers();
    original.set('x-Owner', 'ops');
    const subject = `$KV.${bucket.name}.a`;
    await withClient(url(), (nc) =>
      nc.jetstream().publish(subject, value, { headers: original, msgID: 'once', expect: { lastSubjectSequence: 0 } }),
    );
    const source = await backUp(bucket);
    await nats('kv', 'del', bucket.name, 'a', '--force');
    await restore(await plan(source, bucket, ['a']));
    const { data, header } = await withClient(url(), (_, jsm) =>
      jsm.streams.getMessage(`KV_${bucket.name}`, { last_by_subj: subject }),
    );
    assert.ok(value.equals(data));
    assert.deepEqual([header.get('x-Owner'), header.has('Nats-Msg-Id')], ['ops', false]);
  });

  it(`purges nothing for metadata whose nuid is a wildcard${version.startsWith('2.9.') ? ' @quick' : ''}`, async () => {
    const { bucket, source } = await overwriteObject();
    await putObject(bucket, 'other', 'kept');
    const metadata = JSON.stringify({ name: 'a', nuid: '>', size: 1, chunks: 1 });
    await withClient(url(), (nc) => nc.jetstream().publish(`$O.${bucket.name}.M.YQ==`, metadata));
    assert.match((await list(live(bucket))).entries[0]?.problem ?? '', /nuid/);
    assert.equal((await restore(await plan(source, bucket, ['a']))).entries[0]?.outcome, 'restored');
    assert.equal(String(await getObject(bucket, 'other')), 'kept');
  });

  it('reads a packed backup, and rejects a damaged one', async () => {
    const { bucket, source } = await overwriteKey();
    execFileSync('tar', ['czf', folder('packed.tgz'), '-C', source, '.']);
    assert.equal(String(await read({ source: folder('packed.tgz'), bucket }, 'a')), 'good');
    flipBit(source, `KV_${bucket.name}`);
    await assert.rejects(read({ source, bucket }, 'a'), { code: /^archive/ });
  });

  it('does not read a large object into memory', async () => {
    const bucket = await create('object');
    await putObject(bucket, 'a', Buffer.alloc(maxEntryBytesInMemory + 1));
    await assert.rejects(read(live(bucket), 'a'), { code: 'limitExceeded' });
  });

  if (version.startsWith('2.9.')) return;

  it('shows an expired key, and restores it with its TTL', async () => {
    const bucket = await create('kv', '--marker-ttl=1h');
    await nats('kv', 'create', bucket.name, 'lock', 'held', '--ttl=2h');
    const source = await backUp(bucket);
    await update(`KV_${bucket.name}`, { max_age: 1e9, duplicate_window: 1e9 });
    await nats('kv', 'put', bucket.name, 'brief', 'x');
    await eventually(async () => assert.equal((await list(live(bucket))).entries[0]?.state, 'expired'));
    await nats('kv', 'del', bucket.name, 'lock', '--force');
    const planned = await plan(source, bucket, ['lock']);
    assert.equal(planned.warnings.at(-1), 'The TTL of 1 key starts again.');
    await finishRun((ctx) => client.restore(planned, { safetyFolder: folder() }, ctx), signal);
    const query = { last_by_subj: `$KV.${bucket.name}.lock` };
    const { header } = await withClient(url(), (_, jsm) => jsm.streams.getMessage(`KV_${bucket.name}`, query));
    assert.equal(header.get('Nats-TTL'), '2h0m0s');
  });
});
