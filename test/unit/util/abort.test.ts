import assert from 'node:assert/strict';
import { mock } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { endSoonAfterAbort } from '../../../src/engine/util/abort';

describe('endSoonAfterAbort', () => {
  const hangs = () => new Promise<never>(() => undefined);
  beforeEach(() => mock.timers.enable({ apis: ['setTimeout'] }));
  afterEach(() => mock.timers.reset());

  /** Advances the mock timers by `milliseconds`, independent of machine load. */
  async function advanceTime(milliseconds: number): Promise<void> {
    for (let passed = 0; passed < milliseconds; passed += 100) {
      mock.timers.tick(100);
      await turn();
    }
  }

  /**
   * Starts work and aborts it immediately.
   *
   * @param probe Disk probe, which settles unless the disk hangs.
   */
  function startAndAbort(probe: () => Promise<void>) {
    const cancel = new AbortController();
    const ended: string[] = [];
    let finish: (result: string) => void = () => undefined;
    const work = new Promise<string>((resolve) => (finish = resolve));
    void endSoonAfterAbort(work, cancel.signal, probe, () => 'abandoned').then((result) => ended.push(result));
    cancel.abort();
    return { ended, finish };
  }

  it('abandons the work within 2 s if the disk hangs', async () => {
    const { ended } = startAndAbort(hangs);
    await advanceTime(1900);
    assert.deepEqual(ended, ['abandoned']);
  });

  it('waits for the work if the disk is only slow', async () => {
    const { ended, finish } = startAndAbort(() => Promise.resolve());
    await advanceTime(60_000);
    assert.deepEqual(ended, []);
    finish('its own result');
    await advanceTime(100);
    assert.deepEqual(ended, ['its own result']);
  });
});
