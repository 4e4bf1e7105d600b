import assert from 'node:assert/strict';
import { sortOriginsFirst } from '../../../../src/engine/config/names/origins';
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
