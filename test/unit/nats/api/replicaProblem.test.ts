import assert from 'node:assert/strict';
import type { ClusterInfo, ReplicaInfo } from '../../../../src/engine/model';
import { findGroupReplicaProblem } from '../../../../src/engine/nats/cluster/replicaHealth';

const current: ReplicaInfo = { name: 'n2', current: true, offline: false, active: 0, lag: 0 };
const lagging = { ...current, name: 'n3', current: false, lag: 7 };
const offline = { ...current, name: 'n4', current: false, offline: true };

describe('replica problems of a Raft group', () => {
  it('reports the most severe problem', () => {
    const kindOf = (replicas: ReplicaInfo[], leader: Pick<ClusterInfo, 'leader'> = { leader: 'n1' }) =>
      findGroupReplicaProblem({ name: 'C', ...leader, replicas }, 3)?.kind;
    assert.equal(kindOf([current, current]), undefined);
    assert.equal(kindOf([current, lagging]), 'laggingReplica');
    assert.equal(kindOf([lagging, offline]), 'offlineReplica');
    assert.equal(kindOf([current, offline], {}), 'noLeader');
    assert.equal(kindOf([offline, offline], {}), 'lostQuorum');
  });

  it('reports a lost quorum if the only replica is offline', () => {
    const { text } = findGroupReplicaProblem({ name: 'C', replicas: [offline] }, 1) ?? {};
    assert.equal(text, 'Quorum is lost: 0 of 1 replica can be reached, but 1 is needed. Offline: n4.');
  });
});
