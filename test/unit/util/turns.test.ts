import { inParallel } from '../../../src/engine/util/inParallel';
import { Turns } from '../../../src/engine/util/turns';
import { neverLong } from '../../support/vscode/threadLoad';

describe('EventLoopYielder', () => {
  it('shares one time slice between concurrent callers', async () => {
    const pieces = Array.from({ length: 5000 });
    await neverLong('work side by side', async () => {
      const turns = new Turns();
      await inParallel(pieces, 64, async () => {
        await turns.next();
        for (const end = performance.now() + 0.1; performance.now() < end;);
      });
    });
  });
});
