import assert from 'node:assert/strict';
import type { PlannedStream } from '../../../../src/engine/jobs/restore/plan/restorePlan';
import { postponeMissingSwaps } from '../../../../src/engine/jobs/restore/waves/putUploadsFirst';
import { selectWave } from '../../../../src/engine/jobs/restore/waves/selectWave';

describe('the selection of a wave', () => {
  const replace = (name: string, { megabytes = 1, liveMegabytes = 1, config = {}, live = {} } = {}) => ({
    name,
    action: 'replace',
    exists: true,
    knownConfig: { name, subjects: [name], ...live },
    replaces: { state: { bytes: liveMegabytes * 1e6 } },
    upload: { config: { name, subjects: [name], ...config }, summary: { bytes: megabytes * 1e6, archiveBytes: 1 } },
  });
  const select = (...streams: object[]) =>
    selectWave(streams as PlannedStream[])
      .map(({ name }) => name)
      .join('');

  it('closes at most 16 streams', () => {
    assert.equal(select(...[...'ABCDEFGHIJKLMNOPQ'].map((name) => replace(name))), 'ABCDEFGHIJKLMNOP');
  });

  const missing = (name: string, { consumers = 1, config = {} } = {}) => {
    const { upload, ...planned } = replace(name, { config });
    const summary = { ...upload.summary, consumers: Array(consumers).fill({}) };
    return {
      ...planned,
      action: 'restore',
      isClosed: true,
      exists: false,
      upload: { ...upload, summary, source: { missingConsumers: [] } },
    };
  };
  const countWave = (options?: object) =>
    selectWave(Array.from({ length: 100 }, (_, index): object => missing(`S${index}`, options)) as PlannedStream[])
      .length;

  it('closes up to 64 missing streams, as long as they have few consumers', () => {
    assert.deepEqual([countWave(), countWave({ consumers: 10 }), countWave({ consumers: 100 })], [64, 25, 16]);
  });

  it('closes at most 16 missing streams whose fences cannot free their HA assets', () => {
    assert.equal(countWave({ config: { num_replicas: 3 } }), 16);
  });

  it('follows the plain uploads, except for followers and across the change of an existing stream', () => {
    const plain = (name: string, config = {}) => ({ ...missing(name, { config }), isClosed: undefined });
    const streams: object[] = [
      missing('A'),
      plain('B', { mirror: { name: 'A' } }),
      plain('C', { sources: [{ name: 'B' }] }),
      plain('D'),
      replace('E'),
      missing('F'),
      plain('G'),
      { ...replace('H'), action: 'update' },
      plain('I'),
    ];
    assert.equal(
      postponeMissingSwaps(streams as PlannedStream[])
        .map(({ name }) => name)
        .join(''),
      'DABCEGFHI',
    );
  });

  it('leaves a large live stream alone, whichever of its two copies is large', () => {
    assert.equal(select(replace('A', { megabytes: 100 }), replace('B')), 'A');
    assert.equal(select(replace('A'), replace('B', { liveMegabytes: 100 }), replace('C')), 'AC');
  });

  it('allows more data if all streams are missing', () => {
    const absent = { action: 'restore', isClosed: true, exists: false };
    assert.equal(select(...[...'ABC'].map((name) => ({ ...replace(name, { megabytes: 100 }), ...absent }))), 'AB');
  });

  it('passes a plain upload, but not with its follower', () => {
    const plain = { ...replace('B'), action: 'restore', exists: false };
    assert.equal(select(replace('A'), plain, replace('C', { config: { mirror: { name: 'B' } } }), replace('D')), 'AD');
  });

  it('finds the closed streams among hundreds of plain uploads', () => {
    const plain = Array.from({ length: 500 }, (_, index) => ({ ...replace(`P${index}`), action: 'restore' }));
    assert.equal(select(replace('A'), ...plain, replace('B')), 'AB');
  });

  it('separates an origin from a stream that only copies it before the replace', () => {
    assert.equal(select(replace('A', { live: { sources: [{ name: 'B' }] } }), replace('B')), 'A');
  });

  it('frees a subject before another stream takes it', () => {
    assert.equal(select(replace('A', { live: { subjects: ['A', 'B'] } }), replace('B'), replace('C')), 'AC');
  });

  it('leaves a stream alone that stores advisories', () => {
    const advisories = replace('B', { live: { subjects: ['$JS.EVENT.ADVISORY.>'] } });
    assert.deepEqual([select(replace('A'), advisories), select(advisories, replace('C'))], ['A', 'B']);
  });
});
