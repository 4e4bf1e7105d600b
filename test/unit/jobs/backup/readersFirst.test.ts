import assert from 'node:assert/strict';
import { runInReplicationOrder } from '../../../../src/engine/jobs/backup/runInReplicationOrder';
import type { StreamConfig } from '../../../../src/engine/model';

/** Runs a stub task for each stream and returns the start and end events in order. */
async function runAndRecordEvents(streams: StreamConfig[]): Promise<string[]> {
  const events: string[] = [];
  await runInReplicationOrder(
    streams,
    (config) => config,
    async ({ name }) => {
      events.push(`${name} begins`);
      await new Promise((resolve) => setImmediate(resolve));
      events.push(`${name} ends`);
    },
  );
  return events;
}

const eventsOf = (name: string) => [`${name} begins`, `${name} ends`];

describe('runInReplicationOrder', () => {
  it('starts an origin only after its mirrors and sourcing streams have finished', async () => {
    const streams: StreamConfig[] = [
      { name: 'ORDERS' },
      { name: 'MIRROR', mirror: { name: 'ORDERS' } },
      { name: 'CHAIN', sources: [{ name: 'MIRROR' }] },
    ];
    assert.deepEqual(await runAndRecordEvents(streams), [
      ...eventsOf('CHAIN'),
      ...eventsOf('MIRROR'),
      ...eventsOf('ORDERS'),
    ]);
  });

  it('starts a work queue origin before the stream that sources from it', async () => {
    const jobs = { name: 'JOBS', retention: 'workqueue' };
    const events = await runAndRecordEvents([{ name: 'DONE', sources: [{ name: 'JOBS' }] }, jobs]);
    assert.deepEqual(events, [...eventsOf('JOBS'), ...eventsOf('DONE')]);
  });

  it('terminates if streams source from each other', async () => {
    const streams = [
      { name: 'A', sources: [{ name: 'B' }] },
      { name: 'B', sources: [{ name: 'A' }] },
      { name: 'C', sources: [{ name: 'C' }, { name: 'ABSENT' }] },
    ];
    assert.equal((await runAndRecordEvents(streams)).length, 6);
  });

  it('reports a failure only after the other streams have finished', async () => {
    const ended: string[] = [];
    const streams = [{ name: 'BAD' }, { name: 'GOOD' }];
    const all = runInReplicationOrder(
      streams,
      (config) => config,
      async ({ name }) => {
        if (name === 'BAD') throw new Error('bad');
        for (let tick = 0; tick < 5; tick += 1) await new Promise((resolve) => setImmediate(resolve));
        ended.push(name);
      },
    );
    await assert.rejects(all, /bad/);
    assert.deepEqual(ended, ['GOOD']);
  });
});
