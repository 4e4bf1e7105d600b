import assert from 'node:assert/strict';
import type { LeftBehind, RestoreOutcome, RestoreResult } from '../../../src/engine/results/runResults';
import { FailedRestores } from '../../../src/extension/services/runs/failedRestores';

type Memento = ConstructorParameters<typeof FailedRestores>[0];

/** Creates a fake memento that round-trips values through JSON, as VS Code does. */
function createMemento(): Memento {
  const kept = new Map<string, string>();
  return {
    keys: () => [...kept.keys()],
    get: (key: string, defaultValue?: unknown) =>
      kept.has(key) ? (JSON.parse(kept.get(key) ?? '') as unknown) : defaultValue,
    update: (key: string, value: unknown) => Promise.resolve(void kept.set(key, JSON.stringify(value))),
  } as Memento;
}

function resultOf(restoredAs: string, outcome: RestoreOutcome, leftBehind: LeftBehind): RestoreResult {
  const none = { messages: 0, bytes: 0, firstSeq: '0', lastSeq: '0', consumers: 0 };
  const rest = { expected: none, compared: 'notCompared' as const, differences: [], explained: [] };
  return { streams: [{ name: 'OLD', restoredAs, outcome, leftBehind, ...rest }], seconds: 1 };
}

describe('FailedRestores', () => {
  it('records confirmed leftovers per context until the stream is restored', async () => {
    const restores = new FailedRestores(createMemento());
    const startedAt = new Date(0);
    await restores.record('prod', startedAt, resultOf('ORDERS', 'failed', 'name'));
    await restores.record('prod', startedAt, resultOf('JOBS', 'cancelled', 'partial'));
    await restores.record('prod', startedAt, resultOf('CLEAN', 'failed', 'nothing'));
    await restores.record('prod', startedAt, resultOf('OF_OTHERS', 'failed', 'unknown'));
    await restores.record('test', startedAt, resultOf('OTHER', 'failed', 'partial'));
    await restores.record('prod', startedAt, resultOf('ORDERS', 'skipped', 'nothing'));
    assert.deepEqual([...restores.of('prod').keys()], ['ORDERS', 'JOBS']);
    assert.equal(restores.of('prod').get('ORDERS')?.began, startedAt.toISOString());
    await restores.record('prod', startedAt, resultOf('ORDERS', 'restored', 'nothing'));
    assert.deepEqual([...restores.of('prod').keys()], ['JOBS']);
  });

  it('does not throw if the state cannot be saved', async () => {
    const full = { ...createMemento(), update: () => Promise.reject(new Error('ENOSPC')) };
    await new FailedRestores(full).record('prod', new Date(0), resultOf('ORDERS', 'restored', 'nothing'));
  });
});
