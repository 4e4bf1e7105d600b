import assert from 'node:assert/strict';
import { DiscardPolicy, type KV, type StreamConfig } from 'nats';
import { readFollower } from '../../support/application/followers';
import { useApplicationTool } from '../../support/application/useApplicationTool';
import { useCleanUp } from '../../support/disk/cleanUp';
import { eachCluster } from '../../support/servers/cluster';
import { eachServer } from '../../support/servers/eachServer';
import { startNatsServer } from '../../support/servers/natsServer';
import { startRelay } from '../../support/servers/network/relay';
import { natsServerVersions } from '../../support/servers/tools';
import { deleteStream, withClient } from '../../support/streams/sampleStreams';

const stream = 'KV_STATE';
const replace = ['--existing', 'replace'];

function useStateBucket(url: () => string, replicas = 1) {
  const tool = useApplicationTool();
  const withBucket = <T>(body: (kv: KV) => Promise<T>) =>
    withClient(url(), async (nc) => body(await nc.jetstream().views.kv('STATE', { replicas })));
  const put = (...pairs: string[]) =>
    withBucket(async (kv) => {
      for (const [key = '', value = ''] of pairs.map((pair) => pair.split('='))) await kv.put(key, value);
    });
  return {
    tool,
    withBucket,
    put,
    update: (config: Partial<StreamConfig>) => withClient(url(), (_, jsm) => jsm.streams.update(stream, config)),
    readState: () => withClient(url(), async (_, jsm) => (await jsm.streams.info(stream)).state),
    deleteAll: () =>
      withClient(url(), async (_, jsm) => {
        for (const name of await jsm.streams.names().next()) await jsm.streams.delete(name);
      }),
    /** Watches the bucket until it reaches the last sequence, as kine does before it starts. Returns the revisions. */
    readToEnd: () =>
      withBucket(async (kv) => {
        const { last_seq: last } = (await kv.status()).streamInfo.state;
        // Without this message, the reader would wait indefinitely. The leader is asked, because the watch can read a replica that is behind.
        await withClient(url(), (_, jsm) => jsm.streams.getMessage(stream, { seq: last }));
        const seen: string[] = [];
        for await (const each of await kv.watch({ resumeFromRevision: 1 })) {
          seen.push(`${each.revision} ${each.key}=${each.operation === 'PUT' ? each.string() : each.operation}`);
          if (each.revision === last) break;
        }
        return seen;
      }),
  };
}

function itEndsWithMessage(url: () => string, replicas: number) {
  const site = useStateBucket(url, replicas);
  const { tool, put, readToEnd, deleteAll } = site;
  afterEach(deleteAll);

  it('has a message after the restore of a missing bucket that skips sequences', async () => {
    await put('b=1', 'c=1', 'a=1', 'b=2');
    await tool.backUp(url(), '--incremental');
    await deleteAll();
    const { result } = await tool.restore(url(), '--next-sequence', '1000');
    assert.equal(result.streams[0]?.compared, 'equal');
    assert.deepEqual(await readToEnd(), ['2 c=1', '3 a=1', '1000 b=2']);
    await tool.assertNoAlarm(url());
  });

  it('has a message after a replace, which reuses no revision', async () => {
    await put('a=1', 'b=1');
    await tool.backUp(url());
    await put('a=bad', 'b=bad');
    await tool.restore(url(), ...replace);
    assert.deepEqual(await readToEnd(), ['1 a=1', '5 b=1']);
    await tool.assertNoAlarm(url());
  });

  it('has a message after the merge of a recreated bucket whose newest entry was removed', async () => {
    await put('a=1', 'b=1', 'c=1');
    await tool.backUp(url());
    await deleteAll();
    await put('b=2', 'lock=held');
    await withClient(url(), (_, jsm) => jsm.streams.purge(stream, { filter: '$KV.STATE.lock' }));
    await tool.run(0, 'repair', ...tool.restoreArguments(url()).slice(1));
    assert.deepEqual(await readToEnd(), ['1 a=1', '3 c=1', '6 b=2']);
    await tool.backUp(url());
    await tool.run(0, 'status', '--name', 'test', '--directory', tool.folder('sets'));
  });
  return site;
}

eachCluster('the last sequence of a KV bucket', (cluster) => void itEndsWithMessage(() => cluster().url, 3));

eachServer('the last sequence of a KV bucket', (server) => {
  const url = () => server().url;
  const { tool, put, withBucket, update, readToEnd, readState, deleteAll } = itEndsWithMessage(url, 1);

  async function restoreBackup(...flags: string[]) {
    await tool.backUp(url());
    await deleteAll();
    return (await tool.restore(url(), ...flags)).result.streams[0]?.warnings?.join() ?? '';
  }

  it('has a message after a filter has dropped the newest entries', async () => {
    await put('a=1', 'b=1', 'c=1');
    await restoreBackup('--stream', stream, '--until', '2');
    assert.deepEqual(await readToEnd(), ['1 a=1', '4 b=1']);
  });

  it('rejects a compare-and-set with a revision from before a replace', async () => {
    await put('a=1');
    await tool.backUp(url());
    await put('a=2');
    await tool.restore(url(), ...replace);
    await put('a=3');
    await assert.rejects(
      withBucket((kv) => kv.update('a', 'outdated', 2)),
      /wrong last sequence/,
    );
  });

  for (const isMirrorLost of [false, true])
    it(`stays without a message if ${isMirrorLost ? 'a restored' : 'an existing'} mirror has a newer value, which can replace the bucket`, async () => {
      const mirror = { name: 'KV_COPY', mirror: { name: stream }, max_msgs_per_subject: 1 };
      await put('a=1');
      await tool.backUp(url());
      await withClient(url(), (_, jsm) => jsm.streams.add(mirror));
      await put('a=2');
      await readFollower(url(), mirror.name, '2');
      if (isMirrorLost) await tool.backUp(url(), '--stream', mirror.name);
      await (isMirrorLost ? deleteAll() : deleteStream(url(), stream));
      const { out } = await tool.run(0, ...tool.restoreArguments(url()));
      assert.match(out, /KV_COPY has newer entries[^]*--from-mirror KV_COPY/);
      assert.equal(out.match(/has newer entries/g)?.length, 1);
      assert.equal((await readState()).last_seq, 2);
      await tool.restore(url(), '--from-mirror', mirror.name);
      assert.deepEqual(await readToEnd(), ['2 a=2']);
    });

  it('has a message after the bucket is replaced together with its mirror', async () => {
    await put('a=1');
    await withClient(url(), (_, jsm) => jsm.streams.add({ name: 'KV_COPY', mirror: { name: stream } }));
    await readFollower(url(), 'KV_COPY', '1');
    await tool.backUp(url());
    await put('a=2');
    await readFollower(url(), 'KV_COPY', '2');
    const confirmations = [stream, 'KV_COPY'].flatMap((name) => ['--confirm', name]);
    const { out } = await tool.run(0, ...tool.restoreArguments(url()), ...replace, ...confirmations);
    assert.doesNotMatch(out, /has newer entries/);
    assert.deepEqual(await readToEnd(), ['3 a=1']);
  });

  it('gets no further message if it has one', async () => {
    await put('a=1', 'b.x=1', 'c=1');
    await restoreBackup('--stream', stream, '--subject', '$KV.STATE.*');
    assert.deepEqual(await readToEnd(), ['1 a=1', '3 c=1']);
  });

  for (const [operation, marker] of [
    ['delete', 'DEL'],
    ['purge', 'PURGE'],
  ] as const) {
    it(`repeats a ${marker} marker as a marker`, async () => {
      await put('a=1', 'b=1');
      await withBucket((kv) => kv[operation]('a'));
      await restoreBackup('--next-sequence', '10');
      assert.deepEqual(await readToEnd(), ['2 b=1', `10 a=${marker}`]);
    });
  }

  it('repeats an entry without its message ID and with its own revision as the condition', async () => {
    await put('a=1');
    await update({ max_msgs_per_subject: 5 });
    await withClient(url(), (nc) =>
      nc.jetstream().publish('$KV.STATE.a', '2', { msgID: 'once', expect: { lastSubjectSequence: 1 } }),
    );
    await restoreBackup('--next-sequence', '10');
    assert.deepEqual(await readToEnd(), ['1 a=1', '2 a=2', '10 a=2']);
    const { header } = await withClient(url(), (_, jsm) => jsm.streams.getMessage(stream, { seq: 10 }));
    assert.deepEqual([header.get('Nats-Expected-Last-Subject-Sequence'), header.has('Nats-Msg-Id')], ['2', false]);
  });

  for (const [effect, config] of Object.entries({
    'extend its TTL': { max_age: 3600e9 },
    'evict another key': { max_msgs: 2, max_msgs_per_subject: 2, discard: DiscardPolicy.Old },
  })) {
    it(`stays without a message if repeating the newest entry could ${effect}`, async () => {
      await put('a=1', 'b=1');
      await update(config);
      assert.match(await restoreBackup('--next-sequence', '10'), new RegExp(`Write any key.*${effect}`));
      const { first_seq, last_seq, messages } = await readState();
      assert.deepEqual([first_seq, last_seq, messages], [1, 9, 2]);
    });
  }

  it('stays without a message if the bucket republishes its entries', async () => {
    await withClient(url(), (nc) => nc.jetstream().views.kv('STATE', { republish: { src: '>', dest: 'changes.>' } }));
    await put('a=1');
    await tool.backUp(url());
    await put('a=2');
    await withClient(url(), async (nc) => {
      const changes = nc.subscribe('changes.>');
      await nc.flush();
      const { out } = await tool.run(0, ...tool.restoreArguments(url()), ...replace, '--confirm', stream);
      assert.match(out, /Write any key.*republish it as a change/);
      await nc.flush();
      assert.equal(changes.getReceived(), 0);
    });
  });

  for (const history of [2, 3])
    it(`is ${history === 2 ? 'not ' : ''}said to match the backup if two revisions are in a history of ${history}`, async () => {
      await withClient(url(), (nc) => nc.jetstream().views.kv('STATE', { history }));
      await put('a=1', 'a=2');
      await tool.backUp(url());
      await put('b=1');
      const { out } = await tool.run(0, ...tool.restoreArguments(url()), ...replace, '--confirm', stream);
      assert.deepEqual(await readToEnd(), ['1 a=1', '2 a=2', '4 a=2'].slice(-history));
      assert.equal(out.includes('matches the backup'), history === 3, out);
      assert.equal(/KV_STATE has 1 of the 2 messages in the backup: .*full history/.test(out), history === 2, out);
    });

  it('does not change if a copy of the bucket skips sequences', async () => {
    await put('a=1');
    await tool.backUp(url());
    await tool.restore(url(), '--stream', stream, '--rename-to', 'KV_COPY', '--next-sequence', '10');
    assert.deepEqual(await readToEnd(), ['1 a=1']);
  });

  it('does not keep a merge from returning a later value of the repeated key', async () => {
    await put('a=1');
    await tool.backUp(url());
    await put('a=2');
    const { result } = await tool.restore(url(), ...replace);
    await tool.restore(url(), result.streams[0]?.replaced?.savedIn ?? '', '--existing', 'merge');
    assert.deepEqual(await readToEnd(), ['4 a=2']);
  });
});

describe('the last sequence of a KV bucket after a failure', () => {
  const cleanUp = useCleanUp();
  const version = natsServerVersions.at(-1) ?? '';
  let url = '';
  const { tool, put, readToEnd } = useStateBucket(() => url);

  for (const hasRecord of [true, false]) {
    it(`has a message once a replace that was killed before the write is finished ${hasRecord ? 'with' : 'without'} its record`, async () => {
      ({ url } = cleanUp(await startNatsServer({ version }), (each) => each.stop()));
      await put('a=1');
      await tool.backUp(url);
      await put('a=bad');
      const hold = (bytes: Buffer) => {
        if (child.killed || !bytes.includes('HPUB $KV')) return undefined;
        child.kill('SIGKILL');
        return new Promise(() => undefined);
      };
      const relay = cleanUp(await startRelay({ target: new URL(url).host, hold }), (each) => each.cut());
      const safety = hasRecord ? [] : ['--safety-directory', tool.folder('lost')];
      const { child, ended } = tool.start(...tool.restoreArguments(relay.url, ...replace, ...safety));
      assert.equal((await ended).code, null);
      relay.dropConnections();
      await tool.run(0, ...tool.restoreArguments(relay.url, '--resolve', 'finish'));
      assert.deepEqual(await readToEnd(), ['3 a=1']);
    });
  }

  for (const [state, newer, expected] of [
    ['missing', undefined, ['1000 a=2']],
    ['recreated and empty', [], ['1000 a=2']],
    ['recreated and used', ['b=1'], ['2 a=2', '1000 b=1']],
  ] as const) {
    it(`raises no alarm after the repair of a bucket with one key that was ${state}`, async () => {
      const first = cleanUp(await startNatsServer({ version }), (each) => each.stop());
      ({ url } = first);
      await put('a=1', 'a=2');
      await tool.backUp(url);
      await first.stop();
      const second = cleanUp(await startNatsServer({ version, port: first.port }), (each) => each.stop());
      if (newer !== undefined) {
        await put(...newer);
        await tool.backUp(url);
      }
      const [, ...options] = tool.restoreArguments(url, '--next-sequence', '1000');
      await tool.run(0, 'repair', ...options);
      await second.end();
      cleanUp(await second.restart(), (each) => each.stop());
      assert.deepEqual(await readToEnd(), expected);
      await tool.assertNoAlarm(url);
    });
  }
});
