import assert from 'node:assert/strict';
import { selectNextBatch, sortOriginsFirst } from '../../../../src/engine/config/names/origins';
import type { StreamConfig } from '../../../../src/engine/model';

describe('sortOriginsFirst', () => {
  const sortedNames = (streams: StreamConfig[]) =>
    sortOriginsFirst(streams, (stream) => stream).map((stream) => stream.name);

  it('sorts mirrors and streams with sources after their direct and indirect origins', () => {
    const copy: StreamConfig = { name: 'COPY', mirror: { name: 'ALL' } };
    const all: StreamConfig = { name: 'ALL', sources: [{ name: 'A' }, { name: 'B' }] };
    assert.deepEqual(sortedNames([copy, all, { name: 'B' }, { name: 'A' }]), ['A', 'B', 'ALL', 'COPY']);
  });

  it('keeps unrelated streams in order, ignores external origins, and terminates on a cycle', () => {
    assert.deepEqual(sortedNames([{ name: 'Z' }, { name: 'A' }]), ['Z', 'A']);
    const externalMirror: StreamConfig = { name: 'M', mirror: { name: 'N', external: { api: '$JS.x.API' } } };
    assert.deepEqual(sortedNames([externalMirror, { name: 'N' }]), ['M', 'N']);
    const cycle: StreamConfig[] = [
      { name: 'X', sources: [{ name: 'Y' }] },
      { name: 'Y', sources: [{ name: 'X' }] },
    ];
    assert.deepEqual(sortedNames(cycle).sort(), ['X', 'Y']);
  });
});

describe('selectNextBatch', () => {
  const stream = (name: string, set: string, ...origins: string[]) => ({
    name,
    set,
    config: { name, sources: origins.map((origin) => ({ name: origin })) },
  });
  const select = (...pending: ReturnType<typeof stream>[]) =>
    selectNextBatch(pending, ({ set }) => set).map(({ name }) => name);

  it('takes all origins of one set before their readers in another set', () => {
    const readers = [stream('A2', 'new', 'A'), stream('B2', 'new', 'B')];
    assert.deepEqual(select(...readers, stream('A', 'old'), stream('B', 'old')), ['A', 'B']);
  });

  it('defers the streams that read another set, even indirectly', () => {
    const readers = [stream('D', 'new', 'C'), stream('C', 'new', 'B')];
    assert.deepEqual(select(stream('A', 'new'), ...readers, stream('B', 'old')), ['A']);
  });

  it('takes a cycle of sources before the stream that reads it', () => {
    assert.deepEqual(select(stream('C', 'new', 'A'), stream('A', 'old', 'B'), stream('B', 'old', 'A')), ['B', 'A']);
  });
});
