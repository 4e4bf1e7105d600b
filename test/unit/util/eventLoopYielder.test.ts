import { EventLoopYielder } from '../../../src/engine/util/async/eventLoopYielder';
import { inParallel } from '../../../src/engine/util/async/inParallel';
import { assertNonBlocking } from '../../support/vscode/threadLoad';

describe('EventLoopYielder', () => {
  it('shares one time slice between concurrent callers', async () => {
    const pieces = Array.from({ length: 5000 });
    await assertNonBlocking('concurrent work', async () => {
      const yielder = new EventLoopYielder();
      await inParallel(pieces, 64, async () => {
        await yielder.yieldIfDue();
        for (const end = performance.now() + 0.1; performance.now() < end;);
      });
    });
  });
});
