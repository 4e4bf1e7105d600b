import assert from 'node:assert/strict';
import { acceptResets } from '../../../src/engine/catalog/acceptResets';
import { Catalog } from '../../../src/engine/catalog/catalog';
import { readCatalog } from '../../../src/engine/catalog/catalogReader';
import { judgeLiveAccount, judgeLiveStream } from '../../../src/engine/catalog/liveState';
import { useTempDir } from '../../support/disk/tempDir';
import { buildLiveInfo, liveDeployment, writeSet, type FakeStream } from './catalogSets';

const november = (day: number) => Date.UTC(2026, 10, day);
const full = { first: 1, last: 500 };
const empty = { first: 0, last: 0, messages: 0 };
const recreated = { first: 1, last: 600, created: november(2) };

describe('the judgement of the live state', () => {
  const temp = useTempDir();
  const read = () => readCatalog(temp(), 'test');

  /** Judges an account, and checks that each stream alone gets the same result unless `isWipe` is set. */
  async function judge(
    streams: Record<string, FakeStream | undefined>,
    { catalog, isComplete = true, isWipe = false }: { catalog?: Catalog; isComplete?: boolean; isWipe?: boolean } = {},
  ) {
    catalog ??= await read();
    const reading = { time: Date.now(), deployment: liveDeployment };
    const infos = new Map(Object.entries(streams).map(([name, each]) => [name, each && buildLiveInfo(name, each)]));
    const backups = await judgeLiveAccount(catalog, { ...reading, streams: infos, isComplete });
    for (const [name, info] of infos)
      if (info !== undefined && !isWipe) assert.deepEqual(judgeLiveStream(catalog, info, reading), backups.get(name));
    return backups;
  }
  const listResets = async (...args: Parameters<typeof judge>) =>
    [...(await judge(...args))].flatMap(([name, { reset }]) => (reset === undefined ? [] : name)).sort();

  it('reports a recreated stream without the time of a record', async () => {
    await writeSet(temp(), november(1), { A: full });
    assert.deepEqual((await judge({ A: empty })).get('A')?.reset, {
      reason: 'it ends at sequence 0, but it had reached 500',
      count: 1,
    });
    assert.deepEqual(await listResets({ A: recreated }), ['A']);
    assert.deepEqual(await listResets({ A: { first: 1, last: 900 } }), []);
  });

  it('reports the missing streams as lost if only a drained queue was recreated', async () => {
    const config = { retention: 'workqueue' };
    await writeSet(temp(), november(1), { A: full, B: full, QUEUE: { first: 8, last: 7, config } });
    assert.deepEqual(await listResets({ QUEUE: { ...empty, created: november(2), config } }), ['A', 'B']);
  });

  it('treats a missing stream as deleted if another stream survived', async () => {
    await writeSet(temp(), november(1), { A: full, B: full });
    assert.deepEqual(await listResets({ B: full }), []);
  });

  it('draws no conclusion from an unreliable listing or a stream without a leader', async () => {
    await writeSet(temp(), november(1), { A: full, B: full });
    assert.deepEqual(await listResets({}, { isComplete: false }), []);
    assert.deepEqual(await listResets({ A: undefined, B: undefined }), []);
  });

  it('accepts the loss of one stream that only the live state shows', async () => {
    await writeSet(temp(), november(1), { A: full, B: full });
    await acceptResets(await read(), new Map([['A', 'missing']]));
    assert.deepEqual(await listResets({}), ['B']);
  });

  it('reports and accepts a reset if the only backup is unverified', async () => {
    await writeSet(temp(), november(1), { A: full }, { verified: false });
    assert.equal((await judge({ A: empty })).get('A')?.isDamaged, true);
    await acceptResets(await read(), new Map([['A', { messages: 0, firstSeq: '0', lastSeq: '0' }]]));
    assert.deepEqual(await listResets({ A: empty }), []);
  });

  it('selects the newest backup with messages after a second reset, and lists the older one', async () => {
    const older = await writeSet(temp(), november(1), { A: full });
    const newer = await writeSet(temp(), november(3), { A: recreated });
    const { directory, reset } = (await judge({ A: empty })).get('A') ?? {};
    assert.deepEqual([directory, reset?.count, reset?.others?.map((each) => each.directory)], [newer, 2, [older]]);
  });

  it('closes a recorded reset if another tool has restored the messages', async () => {
    await writeSet(temp(), november(1), { A: full });
    await writeSet(temp(), november(2), { A: empty });
    assert.equal((await judge({ A: empty })).get('A')?.reset?.seenAt, new Date(november(2)).toISOString());
    assert.deepEqual(await listResets({ A: full }), []);
  });

  it('ignores an expected reset, unless another stream is lost too', async () => {
    await writeSet(temp(), november(1), { A: full, OUTBOX: full });
    const { input } = await read();
    input.sets[0]!.verdict = { deployment: liveDeployment, findings: [], acceptances: [], expectResets: ['OUT*'] };
    const catalog = await Catalog.build(input);
    assert.deepEqual(await listResets({ A: full, OUTBOX: empty }, { catalog }), []);
    assert.deepEqual(await listResets({ OUTBOX: empty }, { catalog, isWipe: true }), ['A', 'OUTBOX']);
  });

  it('reports no reset for a bucket that keeps its keys but loses their history', async () => {
    const bucket = { config: { max_msgs_per_subject: 64, allow_rollup_hdrs: true }, state: { num_subjects: 10 } };
    await writeSet(temp(), november(1), { KV_A: { first: 1, last: 640, ...bucket } });
    assert.deepEqual(await listResets({ KV_A: { first: 641, last: 650, ...bucket } }), []);
  });

  it('does not compare a stream with a backup that is newer than its state', async () => {
    await writeSet(temp(), november(1), { A: full });
    await writeSet(temp(), november(3), { A: { first: 1, last: 900 } });
    const reading = { time: november(2), deployment: liveDeployment };
    const backup = judgeLiveStream(await read(), buildLiveInfo('A', { first: 1, last: 600 }), reading);
    assert.deepEqual([backup?.messages, backup?.reset], [900, undefined]);
  });
});
