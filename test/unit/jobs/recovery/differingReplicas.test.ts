import assert from 'node:assert/strict';
import { findDifferingReplicas } from '../../../../src/engine/jobs/recovery/risks/findDifferingReplicas';
import { toStreamInfo } from '../../../../src/engine/nats/api/replies';
import type { ServerReport } from '../../../../src/engine/nats/cluster/serverReports';
import { idleServer } from './pictures';

/** Builds the reports of three servers for one stream led by n1, from each server's last sequence and message count. */
function buildReports(...replicaStates: [lastSeq: number, messages: number][]): ServerReport[] {
  return replicaStates.map(([last_seq, messages], index) => {
    const others = ['n2', 'n3'].map((name) => ({ name, current: true }));
    const stream = toStreamInfo({
      config: { name: 'S' },
      state: { messages, first_seq: 1, last_seq },
      cluster: { name: 'C', leader: 'n1', replicas: index === 0 ? others : [] },
    });
    const name = `n${index + 1}`;
    const accounts = [{ id: 'APP', name: 'APP', storage: 0, memory: 0, streams: [stream] }];
    return { name, id: name, version: '2.15.2', domain: '', tags: [], ...idleServer, accounts };
  });
}

describe('findDifferingReplicas', () => {
  const findDiffering = async (first: ServerReport[], second: ServerReport[]) =>
    Object.fromEntries(await findDifferingReplicas(first, () => Promise.resolve(second)));

  it("reports a replica that, on the second check, is still behind the leader's position from the first check", async () => {
    assert.deepEqual(
      await findDiffering(buildReports([9, 9], [9, 9], [7, 7]), buildReports([12, 12], [12, 12], [8, 8])),
      { S: ['n3'] },
    );
  });

  it('reports a replica with a different message count if the stream is idle', async () => {
    const idleReports = () => buildReports([9, 9], [9, 8], [9, 9]);
    assert.deepEqual(await findDiffering(idleReports(), idleReports()), { S: ['n2'] });
  });

  it('ignores differences caused by messages that arrive while the servers respond', async () => {
    assert.deepEqual(
      await findDiffering(buildReports([9, 9], [9, 9], [7, 7]), buildReports([12, 12], [11, 11], [10, 10])),
      {},
    );
  });

  it('does not query the servers again if all replicas match', async () => {
    const failOnSecondRequest = () => Promise.reject(new Error('unexpected second request'));
    assert.deepEqual([...(await findDifferingReplicas(buildReports([9, 9], [9, 9], [9, 9]), failOnSecondRequest))], []);
  });
});
