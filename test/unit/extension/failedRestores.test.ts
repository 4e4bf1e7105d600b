import assert from 'node:assert/strict';
import type { LeftBehind, RestoreOutcome, RestoreResult } from '../../../src/engine/results/runResults';
import { FailedRestores } from '../../../src/extension/services/runs/failedRestores';

type Memento = ConstructorParameters<typeof FailedRestores>[0];

/** Creates a fake memento that round-trips values through JSON, as VS Code does. */
function createMemento(): Memento {
  const storedValues = new Map<string, string>();
  return {
    keys: () => [...storedValues.keys()],
    get: (key: string, defaultValue?: unknown) =>
      storedValues.has(key) ? (JSON.parse(storedValues.get(key) ?? '') as unknown) : defaultValue,
    update: (key: string, value: unknown) => Promise.resolve(void storedValues.set(key, JSON.stringify(value))),
  } as Memento;
}

function createRestoreResult(restoredAs: string, outcome: RestoreOutcome, leftBehind: LeftBehind): RestoreResult {
  const zeroCounts = { messages: 0, bytes: 0, firstSeq: '0', lastSeq: '0', consumers: 0 };
  const rest = { expected: zeroCounts, compared: 'notCompared' as const, differences: [], explained: [] };
  return { streams: [{ name: 'OLD', restoredAs, outcome, leftBehind, ...rest }], seconds: 1 };
}

describe('FailedRestores', () => {
  it('records the confirmed leftovers of failed restores per context until the stream is restored', async () => {
    const restores = new FailedRestores(createMemento());
    const startedAt = new Date(0);
    await restores.record('prod', startedAt, createRestoreResult('ORDERS', 'failed', 'name'));
    await restores.record('prod', startedAt, createRestoreResult('JOBS', 'cancelled', 'partial'));
    await restores.record('prod', startedAt, createRestoreResult('CLEAN', 'failed', 'nothing'));
    await restores.record('prod', startedAt, createRestoreResult('OF_OTHERS', 'failed', 'unknown'));
    await restores.record('test', startedAt, createRestoreResult('OTHER', 'failed', 'partial'));
    await restores.record('prod', startedAt, createRestoreResult('ORDERS', 'skipped', 'nothing'));
    assert.deepEqual([...restores.of('prod').keys()], ['ORDERS', 'JOBS']);
    assert.equal(restores.of('prod').get('ORDERS')?.began, startedAt.toISOString());
    await restores.record('prod', startedAt, createRestoreResult('ORDERS', 'restored', 'nothing'));
    assert.deepEqual([...restores.of('prod').keys()], ['JOBS']);
  });

  it('does not throw if the state cannot be saved', async () => {
    const failingMemento = { ...createMemento(), update: () => Promise.reject(new Error('ENOSPC')) };
    await new FailedRestores(failingMemento).record(
      'prod',
      new Date(0),
      createRestoreResult('ORDERS', 'restored', 'nothing'),
    );
  });
});
