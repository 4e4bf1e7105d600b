import assert from 'node:assert/strict';
import { findQuickRepeats, findRepeats, groupByCase } from '../../support/serverMatrix';

/** Returns the versions on which the full tier runs a case. The title has `%` in the place of the version. */
function selectVersions(file: string, title: string, versions = ['2.9.10', '2.14.9', '2.15.2', '2.10.29']): string[] {
  const tests = versions.map((version) => ({ file, version, fullTitle: title.replace('%', version) }));
  const repeats = groupByCase(tests).flatMap(findRepeats);
  return tests.filter((test) => !repeats.includes(test)).map(({ version }) => version);
}

describe('the server versions of a case in the full tier', () => {
  it('are only the newest one that the case is defined for', () => {
    assert.deepEqual(selectVersions('peers/removePeer', 'on %'), ['2.15.2']);
    assert.deepEqual(selectVersions('peers/removePeer', 'on %', ['2.9.10', '2.10.29']), ['2.10.29']);
    assert.deepEqual(selectVersions('peers/removePeer', 'on % @full a case @quick'), ['2.15.2']);
  });

  it('include the newest one with archive V1 if the case handles archives', () => {
    assert.deepEqual(selectVersions('restore/cluster', 'on %'), ['2.14.9', '2.15.2']);
  });

  it('are none if only the whole matrix has the case', () => {
    assert.deepEqual(selectVersions('restore/cluster', 'on % @matrix'), []);
  });

  for (const [reason, file, title] of [
    ['tests compatibility', 'compatibility/releaseFiles', 'on %'],
    ['differs between versions', 'peers/removePeer', 'on % @versions'],
    ['is tagged quick on all of them', 'peers/removePeer', 'on % @quick'],
    ['moves between two servers', 'peers/removePeer', 'from 2.12.15 to %'],
  ] as const) {
    it(`are all of them if the case ${reason}`, () => assert.equal(selectVersions(file, title).length, 4));
  }
});

describe('the server versions of a case in the quick tier', () => {
  function selectQuickVersions(file: string, versions = ['2.9.10', '2.14.9', '2.15.2']): string[] {
    const tests = versions.map((version) => ({ file, version, fullTitle: `on ${version} @versions @quick` }));
    const repeats = groupByCase(tests).flatMap(findQuickRepeats);
    return tests.filter((test) => !repeats.includes(test)).map(({ version }) => version);
  }

  it('are only the newest one that the case is defined for', () => {
    assert.deepEqual(selectQuickVersions('restore/cluster'), ['2.15.2']);
    assert.deepEqual(selectQuickVersions('restore/cluster', ['2.9.10', '2.14.9']), ['2.14.9']);
  });

  it('include the newest one with archive V1 for the backups of releases, and for one whole cycle', () => {
    for (const file of ['compatibility/releaseRestore', 'backup/backupRestore'])
      assert.deepEqual(selectQuickVersions(file), ['2.14.9', '2.15.2']);
  });
});
