import assert from 'node:assert/strict';
import { readCatalog } from '../../../src/engine/catalog/catalogReader';
import { judgeRun } from '../../../src/engine/catalog/judgement/judgeRun';
import { decodeSetVerdict, type StreamObservation } from '../../../src/engine/catalog/judgement/records';
import { listUncheckedStreams } from '../../../src/engine/catalog/queries/listUncheckedStreams';
import { createChangeObservations, recordObservations } from '../../../src/engine/catalog/recordObservations';
import { encodeLiveSample, toLiveSample } from '../../../src/engine/catalog/streamSample';
import { readMessageTimes } from '../../../src/engine/jobs/server/readMessageTimes';
import type { JsonObject } from '../../../src/engine/model';
import type { JetStreamApi } from '../../../src/engine/nats/api/jetstreamApi';
import { neverAborted } from '../../../src/engine/util/async/abort';
import { useTempDir } from '../../support/disk/tempDir';
import { buildLiveInfo, buildStreamState, dayMs, liveDeployment, writeSet, type FakeStream } from './catalogSets';

const time = Date.now();
const backupTime = time - dayMs;
const saved = { JOBS: { first: 1, last: 5, config: { retention: 'workqueue' } }, ORDERS: { first: 1, last: 5 } };
const savedMessageTime = buildStreamState(saved.ORDERS).last_ts;

describe('the backup of a queue whose last message has been consumed', () => {
  const temp = useTempDir();
  beforeEach(() => writeSet(temp(), backupTime, saved, { hasCreationTimes: true }));

  /** Returns what the next backup finds about the queue. Both streams have grown, and message 5 of ORDERS has `messageTime`. */
  async function judgeQueue(messageTime: string): Promise<string[]> {
    const reply = Buffer.from(JSON.stringify({ message: { time: messageTime } }));
    const connection = { apiSubject: () => '', request: () => Promise.resolve(reply) };
    const api = { connection, server: { version: '2.15.2' }, isHandledLocally: true } as unknown as JetStreamApi;
    const catalog = await readCatalog(temp(), 'test');
    const states = [
      buildLiveInfo('JOBS', { ...saved.JOBS, first: 8, last: 9 }),
      buildLiveInfo('ORDERS', { first: 1, last: 9 }),
    ].map((info) => ({ info, sample: toLiveSample(info), time }));
    const { times } = await readMessageTimes(api, catalog, states, neverAborted);
    for (const { info, sample } of states) sample.messageTimes = times.get(info.config.name);
    const sightings = new Map(states.map(({ info, sample }) => [info.config.name, { time, sample }]));
    const run = { started: time, deployment: liveDeployment, sightings, witnesses: new Map(), listed: {} };
    const { revealed } = await judgeRun(catalog, run);
    return revealed.filter(({ stream }) => stream === 'JOBS').map(({ kind }) => kind);
  }

  it('is not kept if the other streams continue their backups', async () => {
    assert.deepEqual(await judgeQueue(savedMessageTime), []);
  });

  it('is kept if another stream shows a disk rollback that its publishers have passed', async () => {
    assert.deepEqual(await judgeQueue(new Date(time - dayMs / 2).toISOString()), ['partialLoss']);
  });

  it('is kept if a repair has already undone the rewind of another stream', async () => {
    const rewound = encodeLiveSample(buildLiveInfo('ORDERS', { first: 1, last: 2 }));
    const loss = { seenAt: time - 1000, reason: 'it was rewound' };
    const observation = { stream: 'ORDERS', time: loss.seenAt, sample: rewound, isConfirmed: false, loss };
    await recordObservations([temp()], 'test', [{ ...observation, target: liveDeployment }]);
    assert.deepEqual(await judgeQueue(savedMessageTime), ['partialLoss']);
  });
});

describe('the backup of a replicated queue next to a rewound stream', () => {
  const temp = useTempDir();
  const queue = { retention: 'workqueue', num_replicas: 3 };
  const recent = new Date(time - 1000).toISOString();
  const refilled = { first: 1, last: 2, state: { first_ts: recent, last_ts: recent } };
  let observations: StreamObservation[];
  beforeEach(() => (observations = []));

  /** Takes the next backup, and returns what it reports about the queue and why prune keeps the earlier one. */
  async function judge(other: FakeStream, jobs: FakeStream = { first: 208, last: 400, config: queue }) {
    const earlier = {
      JOBS: { ...jobs, first: 1, last: 200 },
      OTHER: { first: 1, last: 5, config: other.config ?? {} },
    };
    await writeSet(temp(), backupTime, earlier, { hasCreationTimes: true });
    const recorded = observations.map((each) => ({ ...each, time: time - 1000, target: liveDeployment }));
    await recordObservations([temp()], 'test', recorded);
    const catalog = await readCatalog(temp(), 'test');
    const samples = Object.entries({ JOBS: jobs, OTHER: other }).map(
      ([name, each]) => [name, toLiveSample(buildLiveInfo(name, each))] as const,
    );
    const [unchecked] = listUncheckedStreams(catalog, new Map(samples));
    const doubt = unchecked?.isPrecaution ? { needsPrecaution: true } : { messageTimes: new Map([['200', undefined]]) };
    const sightings = new Map([['JOBS', { time, sample: { ...samples[0]![1], ...(unchecked && doubt) } }]]);
    const { revealed, verdict } = await judgeRun(catalog, {
      started: time,
      deployment: liveDeployment,
      sightings,
      listed: undefined,
    });
    const stored = decodeSetVerdict(JSON.parse(JSON.stringify(verdict)) as JsonObject);
    const { partialLosses = [], precautions = [] } =
      (await catalog.withVerdict(stored, time)).histories.get('JOBS') ?? {};
    return { revealed: revealed.length, partialLosses: partialLosses.length, precautions: precautions.length };
  }
  const onlyKept = { revealed: 0, partialLosses: 0, precautions: 1 };
  const reported = { revealed: 1, partialLosses: 1, precautions: 0 };

  const cases: [string, FakeStream, typeof onlyKept][] = [
    ['is only kept if that stream has one replica and is empty', { first: 0, last: 0, messages: 0 }, onlyKept],
    ['is only kept if that stream has one replica and only new messages', refilled, onlyKept],
    ['is reported if that stream has kept an earlier message', { first: 1, last: 2 }, reported],
    ['is reported if that stream is a queue that was drained before its backup', { first: 3, last: 2 }, reported],
    ['is reported if that stream is replicated', { ...refilled, config: { num_replicas: 3 } }, reported],
  ];
  for (const [title, other, expected] of cases) it(title, async () => assert.deepEqual(await judge(other), expected));

  it('is only kept if that stream was still empty when a repair replaced it', async () => {
    const emptied = buildLiveInfo('OTHER', { first: 0, last: 0, messages: 0 });
    const [before, deletion] = createChangeObservations('OTHER', emptied);
    const restored = { first: 1, last: 5 };
    const sample = encodeLiveSample(buildLiveInfo('OTHER', restored));
    observations = [before!, deletion!, { ...before!, sample, isRestored: true }];
    assert.deepEqual(await judge(restored), onlyKept);
  });

  it('is not kept if that stream was intact when it was replaced', async () => {
    const intact = { first: 1, last: 5 };
    observations = createChangeObservations('OTHER', buildLiveInfo('OTHER', intact), buildLiveInfo('OTHER', intact));
    assert.deepEqual(await judge(intact), { ...onlyKept, precautions: 0 });
  });

  it('is reported if the queue has one replica too', async () => {
    assert.deepEqual(await judge(refilled, { first: 208, last: 400, config: { retention: 'workqueue' } }), reported);
  });

  it('is still reported if its own stream has halved', async () => {
    const halved = {
      first: 208,
      last: 260,
      config: { num_replicas: 3, max_msgs_per_subject: 1 },
    };
    assert.deepEqual(await judge(refilled, halved), { ...reported, precautions: 1 });
  });
});
