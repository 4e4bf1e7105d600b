import assert from 'node:assert/strict';
import { readersFirst } from '../../../../src/engine/jobs/backup/readersFirst';
import type { StreamConfig } from '../../../../src/engine/model';

/** Runs the streams and returns their start and end events in order. */
async function run(streams: StreamConfig[]): Promise<string[]> {
  const seen: string[] = [];
  await readersFirst(
    streams,
    (config) => config,
    async ({ name }) => {
      seen.push(`${name} begins`);
      await new Promise((resolve) => setImmediate(resolve));
      seen.push(`${name} ends`);
    },
  );
  return seen;
}

const eventsOf = (name: string) => [`${name} begins`, `${name} ends`];

describe('readersFirst', () => {
  it('starts an origin only after its mirrors and sourcing streams have finished', async () => {
    const streams: StreamConfig[] = [
      { name: 'ORDERS' },
      { name: 'MIRROR', mirror: { name: 'ORDERS' } },
      { name: 'CHAIN', sources: [{ name: 'MIRROR' }] },
    ];
    assert.deepEqual(await run(streams), [...eventsOf('CHAIN'), ...eventsOf('MIRROR'), ...eventsOf('ORDERS')]);
  });

  it('starts an origin first if it deletes messages once they are consumed', async () => {
    const jobs = { name: 'JOBS', retention: 'workqueue' };
    const seen = await run([{ name: 'DONE', sources: [{ name: 'JOBS' }] }, jobs]);
    assert.deepEqual(seen, [...eventsOf('JOBS'), ...eventsOf('DONE')]);
  });

  it('terminates if streams source from each other', async () => {
    const streams = [
      { name: 'A', sources: [{ name: 'B' }] },
      { name: 'B', sources: [{ name: 'A' }] },
      { name: 'C', sources: [{ name: 'C' }, { name: 'ABSENT' }] },
    ];
    assert.equal((await run(streams)).length, 6);
  });

  it('reports a failure only after the other streams have finished', async () => {
    const ended: string[] = [];
    const streams = [{ name: 'BAD' }, { name: 'GOOD' }];
    const all = readersFirst(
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
