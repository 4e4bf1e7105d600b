import assert from 'node:assert/strict';
import { clampChunkSize, clampWindowSize, serverRules } from '../../../../src/engine/nats/api/serverRules';

describe('serverRules', () => {
  it('switches each rule at the release that changed the behavior', () => {
    assert.equal(serverRules('2.12.4').hasWindowSize, false);
    assert.equal(serverRules('2.12.5').hasWindowSize, true);
    assert.equal(serverRules('2.12.5').restoreWindow.chunks, 2);
    assert.equal(serverRules('2.12.6').restoreWindow.chunks > 2, true);
    assert.equal(serverRules('2.14.9').archiveFormat, 'v1');
    assert.equal(serverRules('2.15.0').archiveFormat, 'v2');
    assert.equal(serverRules('2.14.9').supportsMemorySnapshots, false);
    assert.equal(serverRules('2.9.10').readsTombstones, false);
    assert.equal(serverRules('2.10.0').readsTombstones, true);
    assert.deepEqual(
      [serverRules('2.9.20').readsPastSequenceGaps, serverRules('2.9.21').readsPastSequenceGaps],
      [false, true],
    );
    const servers = ['2.9.10', '2.10.0', '2.11.0', '2.12.0', '2.14.0', '2.15.2'];
    assert.deepEqual(
      servers.map((version) => serverRules(version).streamIndexVersion),
      [0, 1, 2, 3, 4, 4],
    );
    assert.deepEqual(
      servers.map((version) => {
        const {
          identifiesSourcesByFilter: usesSourceFilter,
          mirrorsKeepPositionAfterRollback: mirrorsKeepTheirPlace,
          identifiesSourcesByCreationTime: usesSourceCreationTime,
        } = serverRules(version);
        return [usesSourceFilter, mirrorsKeepTheirPlace, usesSourceCreationTime].filter(Boolean).length;
      }),
      [0, 1, 1, 1, 2, 3],
    );
    assert.deepEqual(
      ['2.11.17', '2.12.7', '2.12.8', '2.14.0'].map((version) => serverRules(version).sourcesSkipReadSequences),
      [false, false, true, true],
    );
    assert.deepEqual(
      ['2.12.4', '2.12.5', '2.14.9', '2.15.0'].map((version) => serverRules(version).bareErrorEndsSnapshot),
      [false, true, true, false],
    );
    assert.deepEqual(
      ['2.12.14', '2.12.15', '2.14.4', '2.14.5'].map((version) => serverRules(version).declarationKeepsCreationTime),
      [false, true, false, true],
    );
  });

  it('parses pre-release versions and uses conservative rules for an unknown version', () => {
    assert.equal(serverRules('2.15.0-preview.1').archiveFormat, 'v2');
    assert.equal(serverRules('v3.0.0').hasWindowSize, true);
    assert.equal(serverRules('unknown').restoreWindow.chunks, 2);
  });

  it('clamps chunk and window sizes to the range that is safe on every server', () => {
    assert.equal(clampChunkSize(-1), 1024);
    assert.equal(clampChunkSize(1e12), 1024 * 1024);
    assert.equal(clampWindowSize(1e12), 32 * 1024 * 1024);
  });
});
