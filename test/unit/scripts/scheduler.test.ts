import assert from 'node:assert/strict';
import { setImmediate as nextTurn } from 'node:timers/promises';
import type * as Schedulers from '../../../scripts/testRun/scheduler.mjs';
import { scriptModule } from '../../support/scriptModule';

const load = () => scriptModule<typeof Schedulers>('testRun/scheduler.mjs');
const server = { name: 'server', quickPattern: undefined, maxProcesses: 4 };
const clicks = { name: 'clicks', quickPattern: undefined, maxProcesses: 4, runsAlone: true };
const busy = (seconds: number) => ({ level: server, seconds, cpuShare: 1 });
const waiting = (seconds: number) => ({ level: server, seconds, cpuShare: 0.1 });

describe('the test scheduler on two cores', () => {
  /** Queues jobs. `started` lists their durations in the order in which they start. */
  async function queue(...jobs: Schedulers.ScheduledJob[]) {
    const scheduler = new (await load()).Scheduler(2);
    const started: number[] = [];
    const finishers = new Map<number, () => void>();
    for (const job of jobs) {
      void scheduler.run(job, () => {
        started.push(job.seconds);
        return new Promise<void>((resolve) => finishers.set(job.seconds, resolve));
      });
    }
    await nextTurn();
    const end = (seconds: number) => nextTurn(finishers.get(seconds)?.());
    return { scheduler, started, end };
  }

  it('runs two busy jobs at a time, longest first', async () => {
    const { started, end } = await queue(...[1, 5, 3, 4].map(busy));
    assert.deepEqual(started, [5, 4]);
    await end(4);
    assert.deepEqual(started, [5, 4, 3]);
  });

  it('does not replace a job that mostly waits with a busy one', async () => {
    const { started, end } = await queue(waiting(100), waiting(90), ...[5, 4, 3].map(busy));
    assert.deepEqual(started, [100, 90, 5, 4]);
    await end(100);
    await end(90);
    assert.deepEqual(started, [100, 90, 5, 4]);
  });

  it('falls back to one job for each core while the machine is overloaded, and then adds one for each report', async () => {
    const { scheduler, started, end } = await queue(...[8, 7, 6, 5, 4, 3, 2, 1].map(waiting));
    scheduler.reportLoad(true);
    for (const seconds of [8, 7, 6]) await end(seconds);
    assert.deepEqual(started, [8, 7, 6, 5, 4]);
    await nextTurn(scheduler.reportLoad(false));
    assert.deepEqual(started, [8, 7, 6, 5, 4, 3]);
  });

  it('limits the processes of a level even if they mostly wait', async () => {
    const { started } = await queue(...[1, 2, 3, 4, 5].map(waiting));
    assert.deepEqual(started, [5, 4, 3, 2]);
  });

  it('overlaps waiting jobs with busy ones in its estimate, but runs the click tests afterward', async () => {
    const { estimateSeconds } = await load();
    const jobs = [waiting(30), busy(10), busy(10), busy(10)];

    assert.equal(estimateSeconds(jobs, 2), 30);
    assert.equal(estimateSeconds([...jobs, { ...busy(7), level: clicks }], 2), 37);
  });
});
