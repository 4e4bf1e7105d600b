import assert from 'node:assert/strict';
import { isPeerOnline } from '../../../../src/engine/jobs/recovery/peers/removeServer';
import type { ServerReport } from '../../../../src/engine/nats/cluster/serverReports';
import { idleServer } from '../recovery/pictures';

describe('the online check before a server removal', () => {
  const createLeaderReport = (active: number, offline = false): ServerReport => {
    const replicas = [{ name: 'n3', current: true, offline, active, lag: 0 }];
    return {
      name: 'n1',
      id: 'N1',
      version: '2.15.2',
      domain: '',
      tags: [],
      ...idleServer,
      accounts: [],
      meta: { name: 'C', leader: 'n1', replicas, size: 2 },
    };
  };

  it('treats an unresponsive server as online if the meta leader was recently in contact with it', () => {
    assert.ok(isPeerOnline([createLeaderReport(0.5e9)], 'n3'));
    assert.ok(!isPeerOnline([createLeaderReport(6e9)], 'n3'));
    assert.ok(!isPeerOnline([createLeaderReport(0)], 'n3'), 'a new leader never heard it');
    assert.ok(!isPeerOnline([createLeaderReport(0.5e9, true)], 'n3'));
    assert.ok(isPeerOnline([createLeaderReport(6e9)], 'n1'));
  });
});
