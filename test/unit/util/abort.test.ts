import assert from 'node:assert/strict';
import { mock } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { abandonIfHungAfterAbort } from '../../../src/engine/util/async/abort';

describe('abandonIfHungAfterAbort', () => {
  const hangingProbe = () => new Promise<never>(() => undefined);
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
   * Starts a stub operation and aborts it immediately.
   *
   * @param probe Disk probe, which settles unless the disk hangs.
   */
  function startAndAbort(probe: () => Promise<void>) {
    const cancel = new AbortController();
    const outcomes: string[] = [];
    let finish: (result: string) => void = () => undefined;
    const work = new Promise<string>((resolve) => (finish = resolve));
    void abandonIfHungAfterAbort(work, cancel.signal, probe, () => 'abandoned').then((result) => outcomes.push(result));
    cancel.abort();
    return { ended: outcomes, finish };
  }

  it('abandons an aborted operation within 2 s if the disk hangs', async () => {
    const { ended: outcomes } = startAndAbort(hangingProbe);
    await advanceTime(1900);
    assert.deepEqual(outcomes, ['abandoned']);
  });

  it('does not take a stall of this process for a hung disk', async () => {
    let respond: (() => void) | undefined;
    const { ended: outcomes } = startAndAbort(() => new Promise((resolve) => (respond = resolve)));
    while (respond === undefined) await advanceTime(100);
    mock.timers.tick(5000);
    await turn();
    respond();
    await advanceTime(500);
    assert.deepEqual(outcomes, []);
  });

  it('waits for an aborted operation to finish if the disk still responds', async () => {
    const { ended: outcomes, finish } = startAndAbort(() => Promise.resolve());
    await advanceTime(60_000);
    assert.deepEqual(outcomes, []);
    finish('its own result');
    await advanceTime(100);
    assert.deepEqual(outcomes, ['its own result']);
  });
});
