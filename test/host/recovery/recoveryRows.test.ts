import assert from 'node:assert/strict';
import type { RecoveryReport, SavedStream, StreamRecovery } from '../../../src/engine';
import type { StreamOrder } from '../../../src/extension/ui/texts/recoveryStatusLabels';
import { buildRecoveryRows } from '../../../src/extension/views/recovery/recoveryRows';
import type { Row } from '../../../src/extension/views/row';
import { tooltipOf } from '../../support/vscode/trees/rowText';
import { createStream } from '../../unit/jobs/recovery/pictures';

describe('the rows of the Recovery view', () => {
  it('provide the restore target and source of a stream that exists only in backups', async () => {
    const lastVerifiedBackup = { directory: '/backups/local', takenAt: '2026-11-23T12:00:00Z', messages: 3 };
    const emptyReport = { servers: [], streams: [], notKnown: [], clustered: false, allServers: false };
    const onlyInBackups = [{ name: 'ORDERS', lastVerifiedBackup } as SavedStream];
    const report: RecoveryReport = { context: 'local', at: '', serverVersion: '2.15.2', ...emptyReport, onlyInBackups };
    const [account] = buildRecoveryRows({ context: 'local', report, supposed: [] }, 'verdict');
    assert.equal(account?.item().description, 'no streams');
    assert.match(tooltipOf(account), /Only in backups: 1 stream/);
    const lastChildOf = async (row: Row | undefined) => (await row?.children())?.at(-1);
    const saved = await lastChildOf(await lastChildOf(account));
    const { context, stream, source } = saved ?? {};
    assert.deepEqual({ context, stream, source }, { context: 'local', stream: 'ORDERS', source: '/backups/local' });
    assert.match(saved?.tooltip()?.value ?? '', /deleted on purpose/);
  });

  describe('after a server is lost', () => {
    const lastVerifiedBackup = { directory: '/backups/shop', takenAt: new Date().toISOString(), messages: 1 };
    const streams = [
      { name: 'COPIED', verdict: 'restoreFromMirror' },
      { name: 'COPY', verdict: 'healthy' },
      { name: 'ONLY', verdict: 'healthy', hasSingleCopy: true as const },
      { name: 'LEFT', verdict: 'leftByRestore' },
      { name: 'ORDERS', verdict: 'waitsForPeerRemoval' },
      { name: 'SAVED', verdict: 'restoreFromBackup', lastVerifiedBackup },
      { name: 'UNSAVED', verdict: 'noWayBack' },
    ].map((stream) => ({ ...createStream('n1'), current: 1, ...(stream as object) }) as StreamRecovery);
    const report = { context: 'shop', streams, notKnown: [] as string[] } as RecoveryReport;
    const buildRows = (order: StreamOrder) => buildRecoveryRows({ context: 'shop', report, supposed: [] }, order);

    it('count the streams at risk in the account row, and by recovery status in its tooltip', () => {
      const [account] = buildRows('verdict');
      assert.equal(account?.item().description, '6 at risk');
      assert.equal(
        /Streams: (.*)/.exec(account?.tooltip()?.value.replaceAll('&nbsp;', ' ') ?? '')?.[1]?.trim(),
        'unrecoverable: 1 · possibly left by a failed restore: 1 · restore from backup: 1 · restore from a mirror: 1 · ' +
          'available, waiting for peer removal: 1 · single copy: 1 · healthy: 1',
      );
    });

    it('do not report an empty account if the cluster has no quorum', () => {
      const unlisted = { ...report, streams: [], quorumOfMeta: { held: false } };
      const [account] = buildRecoveryRows({ context: 'shop', report: unlisted, supposed: [] }, 'verdict');
      assert.equal(account?.item().description, 'no quorum');
    });

    it('offer no restore for a simulated loss', () => {
      const command = { id: 'restoreStream', options: { source: '/backups/shop', streams: ['SAVED'] } };
      const lost = { ...report, streams: streams.map((stream) => ({ ...stream, command }) as StreamRecovery) };
      const readContextValue = (supposed: string[]) =>
        buildRecoveryRows({ context: 'shop', report: lost, supposed }, 'verdict')[1]?.item().contextValue;
      assert.deepEqual([[], ['n3']].map(readContextValue), ['recovery stream restoreStream', 'recovery stream']);
    });

    it('are sorted by severity or by backup age', () => {
      const listStreams = (order: StreamOrder) => buildRows(order).flatMap(({ stream }) => stream ?? []);
      assert.deepEqual(listStreams('verdict'), ['UNSAVED', 'LEFT', 'SAVED', 'COPIED', 'ORDERS', 'ONLY', 'COPY']);
      assert.deepEqual(listStreams('backup'), ['COPIED', 'COPY', 'ONLY', 'LEFT', 'ORDERS', 'UNSAVED', 'SAVED']);
    });
  });
});
