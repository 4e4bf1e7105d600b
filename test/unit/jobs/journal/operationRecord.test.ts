import assert from 'node:assert/strict';
import { mkdirSync } from 'node:fs';
import path from 'node:path';
import { mock } from 'node:test';
import {
  parseRecord,
  serializeRecord,
  type OperationRecord,
} from '../../../../src/engine/jobs/journal/operationRecord';
import type { JsonObject } from '../../../../src/engine/model';
import { useTempDir } from '../../../support/disk/tempDir';

describe('an operation record', () => {
  const temp = useTempDir();
  afterEach(() => mock.reset());

  function serialize(source: string, location: string): JsonObject {
    const record = {
      kind: 'replace',
      context: 'prod',
      stream: 'ORDERS',
      startedAt: '2026-03-01T10:00:00Z',
      server: { apiPrefix: '$JS.API', serverId: 'N1', addresses: [], created: new Map() },
      replacement: { source, stream: 'ORDERS', overrides: {} },
    } as unknown as OperationRecord;
    return JSON.parse(serializeRecord(record, location)) as JsonObject;
  }

  function parseStoredSource(source: string): string | undefined {
    const json = { ...serialize(temp('any'), temp()), replacement: { source, stream: 'ORDERS', overrides: {} } };
    return parseRecord(json, temp(), 'operation.json').replacement?.source;
  }

  it('keeps the address of a source in object storage', () => {
    const source = 's3://backups/nats/prod/2026-03-01T02-30-00Z-123456789';
    // In the working directory, the address looks like a relative path inside the location.
    const location = process.cwd();
    assert.equal(parseRecord(serialize(source, location), location, 'operation.json').replacement?.source, source);
  });

  it('stores a relative path with forward slashes on Windows', () => {
    const { sep } = path;
    mock.method(path, 'relative', path.win32.relative.bind(path.win32));
    Object.assign(path, { sep: '\\' });
    try {
      const { replacement } = serialize('C:\\backups\\prod\\set', 'C:\\backups');
      assert.equal((replacement as JsonObject)['source'], 'prod/set');
    } finally {
      Object.assign(path, { sep });
    }
  });

  it('of a restore can set back only the fields that a restore relaxes', () => {
    const parseLimits = (limits: JsonObject[string]) =>
      parseRecord(
        { ...serialize(temp('any'), temp()), kind: 'restore', replacement: undefined, limits },
        temp(),
        'operation.json',
      ).limits;
    const limit = { field: 'max_age', relaxed: 0, planned: 2n ** 60n };
    assert.deepEqual(parseLimits([limit]), [limit]);
    for (const limits of [undefined, [], [null], [{ ...limit, field: 'num_replicas' }], [{ ...limit, planned: '1' }]])
      assert.throws(() => parseLimits(limits), { code: 'archiveDamaged' });
  });

  it('resolves a relative path with either separator', () => {
    assert.equal(parseStoredSource('prod/set'), temp('prod', 'set'));
    assert.equal(parseStoredSource('prod\\set'), temp('prod', 'set'));
  });

  it('keeps a backslash that is part of a name', function () {
    if (process.platform === 'win32') this.skip();
    mkdirSync(temp('a\\b'));
    assert.equal(parseStoredSource('a\\b'), temp('a\\b'));
    assert.equal(parseStoredSource('prod/c\\d'), temp('prod', 'c\\d'));
  });
});
