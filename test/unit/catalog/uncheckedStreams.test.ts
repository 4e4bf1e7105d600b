import assert from 'node:assert/strict';
import { readCatalog } from '../../../src/engine/catalog/catalogReader';
import { judgeRun } from '../../../src/engine/catalog/judgement/judgeRun';
import { recordObservations } from '../../../src/engine/catalog/recordObservations';
import { encodeLiveSample, toLiveSample } from '../../../src/engine/catalog/streamSample';
import { readMessageTimes } from '../../../src/engine/jobs/server/readMessageTimes';
import type { JetStreamApi } from '../../../src/engine/nats/api/jetstreamApi';
import { neverAborted } from '../../../src/engine/util/async/abort';
import { useTempDir } from '../../support/disk/tempDir';
import { buildLiveInfo, buildStreamState, dayMs, liveDeployment, writeSet } from './catalogSets';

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
    const times = await readMessageTimes(api, catalog, states, neverAborted);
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
