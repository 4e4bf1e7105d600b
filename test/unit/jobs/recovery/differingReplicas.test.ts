import assert from 'node:assert/strict';
import { differingReplicas } from '../../../../src/engine/jobs/recovery/differingReplicas';
import { toStreamInfo } from '../../../../src/engine/nats/api/replies';
import type { ServerReport } from '../../../../src/engine/nats/api/serverReports';

/** What three servers hold of one stream, led by n1: last sequence and messages each. */
function reports(...held: [lastSeq: number, messages: number][]): ServerReport[] {
  return held.map(([last_seq, messages], index) => {
    const others = ['n2', 'n3'].map((name) => ({ name, current: true }));
    const stream = toStreamInfo({
      config: { name: 'S' },
      state: { messages, first_seq: 1, last_seq },
      cluster: { name: 'C', leader: 'n1', replicas: index === 0 ? others : [] },
    });
    const [name, accounts] = [`n${index + 1}`, [{ id: 'APP', name: 'APP', streams: [stream] }]];
    return { name, id: name, version: '2.15.2', domain: '', tags: [], storage: { used: 0, limit: 1 }, accounts };
  });
}

describe('replicas that call themselves current', () => {
  const found = async (first: ServerReport[], second: ServerReport[]) =>
    Object.fromEntries(await differingReplicas(first, () => Promise.resolve(second)));

  it('differ where they still lack what their leader had before', async () => {
    assert.deepEqual(await found(reports([9, 9], [9, 9], [7, 7]), reports([12, 12], [12, 12], [8, 8])), { S: ['n3'] });
  });

  it('differ where nothing is published, and they hold another number of messages', async () => {
    const resting = () => reports([9, 9], [9, 8], [9, 9]);
    assert.deepEqual(await found(resting(), resting()), { S: ['n2'] });
  });

  it('do not differ where messages arrived while they answered', async () => {
    assert.deepEqual(await found(reports([9, 9], [9, 9], [7, 7]), reports([12, 12], [11, 11], [10, 10])), {});
  });

  it('are asked once where all hold the same', async () => {
    const never = () => Promise.reject(new Error('asked again'));
    assert.deepEqual([...(await differingReplicas(reports([9, 9], [9, 9], [9, 9]), never))], []);
  });
});
