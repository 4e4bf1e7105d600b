import assert from 'node:assert/strict';
import { formatRemovalDetail } from '../../../../src/extension/commands/recovery/describeRemoval';
import { findRestorableSources } from '../../../../src/extension/commands/recovery/findRestorableSources';

const counts = { size: 3, online: 2, needed: 2 };
const common = { online: false, before: counts, after: counts, moved: [], serverIds: [] };

describe('the confirmation for removing a peer', () => {
  it('does not let a line break in a name add a line to the confirmation', () => {
    const maliciousName = 'n3\nNothing is lost.';
    const detail = formatRemovalDetail(
      {
        ...common,
        peer: maliciousName,
        shrunk: [maliciousName],
        atStake: [{ context: maliciousName, name: maliciousName, loses: 'everything' }],
        notSeen: [`The streams of account ${maliciousName} cannot be seen.`],
      },
      Date.now(),
    );
    assert.doesNotMatch(detail, /^Nothing is lost/m);
  });

  it('does not claim that a stream has no backup if a backup location could not be read', () => {
    const atStake = [{ context: 'shop', name: 'ORDERS', loses: 'everything' as const }];
    const plan = { ...common, peer: 'n3', shrunk: [], notSeen: [], atStake };
    assert.match(formatRemovalDetail(plan, Date.now()), /ORDERS is stored only on this server; no verified backup/);
    const detail = formatRemovalDetail(
      { ...plan, unreadLocations: ['The backups in s3://a are unknown.'] },
      Date.now(),
    );
    assert.match(detail, /ORDERS is stored only on this server; backups unknown.*The backups in s3:\/\/a are unknown/s);
  });

  it('does not offer to restore a stream that would lose only its newest messages', () => {
    const lastVerifiedBackup = {
      directory: '/set',
      startedAt: '2026-12-01T12:00:00Z',
      takenAt: '2026-12-01T12:00:00Z',
      messages: 1,
      replicas: 1,
      firstSeq: '1',
      lastSeq: '1',
    };
    const atStake = (['everything', 'newest', 'notKnown'] as const).map((loses) => {
      return { context: 'shop', name: loses, loses, lastVerifiedBackup };
    });
    const plan = { ...common, peer: 'n3', shrunk: [], notSeen: [], atStake };
    assert.deepEqual(
      findRestorableSources('shop', plan).map(({ streams }) => streams),
      [['everything', 'notKnown']],
    );
  });
});
