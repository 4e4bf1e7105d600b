import assert from 'node:assert/strict';
import { buildOutline } from '../../../src/engine/archive/bytes/outlineBuilder';
import { readCatalog } from '../../../src/engine/catalog/catalogReader';
import {
  existedSideBySide,
  findLoss,
  findPossibleRemoval,
  hasSurvived,
} from '../../../src/engine/catalog/judgement/compareStates';
import { findContentLoss } from '../../../src/engine/catalog/judgement/findContentLoss';
import { listUncheckedStreams } from '../../../src/engine/catalog/queries/listUncheckedStreams';
import {
  decodeSample,
  encodeArchiveSample,
  toLiveSample,
  type StreamSample,
} from '../../../src/engine/catalog/streamSample';
import type { JsonObject, SequenceRange } from '../../../src/engine/model';
import { countSequences } from '../../../src/engine/util/sequenceRanges';
import { useTempDir } from '../../support/disk/tempDir';
import { SeededRandom } from '../../support/mutation/seededRandom';
import { buildLiveInfo, buildStreamState, dayMs, writeSet, type FakeStream } from './catalogSets';

const backupTime = Date.UTC(2026, 1, 1);
const formatTime = (time: number) => new Date(time).toISOString().replace(/\.?0*Z$/, 'Z');

/** Returns the backup of a stream with random limits and gaps. Its times are in any order, because clocks can be set back. */
function createBackup(random: SeededRandom): StreamSample {
  const ranges: SequenceRange[] = [];
  let last = random.pick([0, 0, 1, 5000]);
  for (let left = random.pick([0, 1, 1, 2, 10, 300]); left > 0; left--) {
    const first = last + 1 + random.pick([0, 0, 1, 700]);
    last = first + random.intBelow(random.pick([1, 3, 400]));
    ranges.push([first, last]);
  }
  last += random.pick([0, 0, 1, 90]);
  const messages = countSequences(ranges);
  const pickTime = () => backupTime + random.pick([-9 * dayMs, -dayMs, -1, 0, dayMs]) + random.intBelow(3);
  const limits: JsonObject[] = [
    { max_age: random.pick([1e9, 30 * dayMs * 1e6]) },
    { max_msgs: messages + random.pick([1, 1e6]) },
    { max_msgs_per_subject: 1 },
    { allow_rollup_hdrs: true },
    { allow_msg_ttl: true },
    { mirror: { name: 'ORIGIN' } },
  ];
  const config: JsonObject = {
    retention: random.pick(['limits', 'interest', 'workqueue']),
    storage: random.pick(['file', 'memory']),
    ...Object.fromEntries(limits.filter(() => random.oneIn(4)).flatMap(Object.entries)),
  };
  const state = {
    ...buildStreamState({ first: ranges[0]?.[0] ?? (last && last + 1), last, messages }),
    ...(messages > 0 && { first_ts: formatTime(pickTime()), num_subjects: 1 + random.intBelow(messages) }),
    ...(last > 0 && { last_ts: formatTime(pickTime()) }),
  };
  const expiring = random.intBelow(messages + 1);
  const archive = { messages, expiring, lastSeq: BigInt(last), consumers: [], outline: buildOutline(ranges) };
  return decodeSample({ ...encodeArchiveSample(config, state, archive), created: formatTime(pickTime()) });
}

describe('two backups of the same state', () => {
  function checkEachState(check: (sample: StreamSample, stream: string, time: number) => unknown): void {
    for (let seed = 1; seed <= 2000; seed++) {
      const random = new SeededRandom(seed);
      const sample = createBackup(random);
      const finding = check(sample, random.pick(['A', 'KV_A']), backupTime + random.pick([1, dayMs, 90 * dayMs]));
      assert.ok(!finding, `Seed ${seed}: ${JSON.stringify({ finding, sample })}`);
    }
  }

  it('show no data loss', () => checkEachState((sample, stream, time) => findLoss(stream, sample, { sample, time })));

  it('show no partial loss', () =>
    checkEachState((sample, stream, time) => {
      const baseline = { sample, time: backupTime, consumers: 0, confirmedRemovals: 0 };
      const state = { sample, time };
      return findContentLoss(stream, baseline, state) ?? findPossibleRemoval(stream, sample, state, 0);
    }));

  it('show the same stream, even if a restore has changed its creation time', () =>
    checkEachState((sample) => {
      const backup = { sample, time: backupTime };
      const restored = { ...sample, created: formatTime(backupTime - 5) };
      return existedSideBySide(backup, restored) || !hasSurvived(backup, sample.messages > 0 ? restored : sample);
    }));
});

describe('a stream whose first message is newer than its last', () => {
  const state = { first_ts: formatTime(backupTime) };
  const toSample = (stream: FakeStream) => toLiveSample(buildLiveInfo('A', stream));
  const classify = (sample: StreamSample) =>
    findLoss('A', toSample({ first: 1, last: 50, state }), { sample, time: backupTime })?.kind;

  it('has no loss if it has grown', () => assert.equal(classify(toSample({ first: 1, last: 60, state })), undefined));

  it('has a data loss if it was rewound or recreated', () => {
    const messageTimes = new Map([['50', formatTime(backupTime + 1)]]);
    assert.equal(classify(toSample({ first: 1, last: 40, state })), 'reset');
    assert.equal(classify({ ...toSample({ first: 1, last: 60, state }), messageTimes }), 'reset');
    for (const first of [1, 2]) assert.equal(classify(toSample({ first, last: 60, created: backupTime })), 'reset');
  });
});

describe('a busy queue next to a stream that was emptied', () => {
  const temp = useTempDir();

  async function listUnchecked(storage: string): Promise<string[]> {
    const queue = { retention: 'workqueue' };
    const saved = { JOBS: { first: 1, last: 5, config: queue }, OTHER: { first: 1, last: 5, config: { storage } } };
    await writeSet(temp(), backupTime, saved, { hasCreationTimes: true });
    const live = {
      JOBS: { ...saved.JOBS, first: 8, last: 9 },
      OTHER: { ...saved.OTHER, first: 0, last: 0, messages: 0 },
    };
    const states = Object.entries(live).map(([name, each]) => [name, toLiveSample(buildLiveInfo(name, each))] as const);
    return listUncheckedStreams(await readCatalog(temp(), 'test'), new Map(states)).map(({ name }) => name);
  }

  it('is in doubt if that stream is on disk', async () => assert.deepEqual(await listUnchecked('file'), ['JOBS']));

  it('is not in doubt if that stream is in memory', async () => assert.deepEqual(await listUnchecked('memory'), []));
});
