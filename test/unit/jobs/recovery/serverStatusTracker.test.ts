import assert from 'node:assert/strict';
import { ServerStatusTracker } from '../../../../src/engine/jobs/recovery/risks/serverStatusTracker';
import type { StreamInfo } from '../../../../src/engine/model';
import type { ServerReport } from '../../../../src/engine/nats/cluster/serverReports';

describe('the servers of a cluster in which a new server knows a lost one only by its ID', () => {
  const unnamed = 'Server name unknown at this time (peerID: BXScrY9i)';
  const reportOf = (name: string, leader: string | undefined, lost: string) =>
    ({ name, meta: { leader, replicas: [{ name: lost, offline: true, active: 0 }] } }) as unknown as ServerReport;
  const listOffline = (...reports: ServerReport[]) =>
    new ServerStatusTracker(reports, 0).list().flatMap(({ name, online }) => (online ? [] : name));

  it('include the lost server once', () => {
    assert.deepEqual(listOffline(reportOf('n1', 'n1', 'n3'), reportOf('n4', 'n1', unnamed)), ['n3']);
  });

  it('include it by name, with its ID, if the new server leads', () => {
    const servers = new ServerStatusTracker([reportOf('n4', 'n4', unnamed), reportOf('n1', 'n4', 'n3')], 0).list();
    const offline = servers.filter(({ online }) => !online);
    assert.deepEqual(offline, [{ name: 'n3', online: false, peerId: 'BXScrY9i' }]);
  });

  it('report it as offline under its ID too, without a system account', () => {
    const servers = new ServerStatusTracker([], 0);
    for (const name of ['n3', unnamed])
      servers.recordStream({ cluster: reportOf('n1', 'n1', name).meta } as unknown as StreamInfo);
    assert.equal(servers.isOnline('BXScrY9i'), false);
  });

  it('include that ID if no leader has reported', () => {
    assert.deepEqual(listOffline(reportOf('n4', undefined, unnamed)), ['BXScrY9i']);
  });
});
