import assert from 'node:assert/strict';
import { LimitationTally } from '../../model/limitationTally';

const memoryStreams = 'backing up memory streams requires 2.15';

function tallyRuns(count: number, origin: string, chains = false): LimitationTally {
  const tally = new LimitationTally();
  for (let run = 0; run < count; run += 1) tally.addRun({ origin, targets: [origin], chains }, []);
  return tally;
}

describe("the model's tally of known limitations", () => {
  it('reports an unused limitation only after a long run', () => {
    assert.ok(!tallyRuns(499, '2.14.9').findUnused().includes(memoryStreams));
    assert.ok(tallyRuns(500, '2.14.9').findUnused().includes(memoryStreams));
  });

  it('does not report a limitation that the runs could not cause', () => {
    assert.ok(!tallyRuns(500, '2.15.2').findUnused().includes(memoryStreams));
    assert.ok(!tallyRuns(500, '2.14.9', true).findUnused().includes(memoryStreams));
  });

  it('counts each accepted difference as a use', () => {
    const tally = tallyRuns(500, '2.14.9');
    tally.addRun({ origin: '2.14.9', targets: ['2.14.9'], chains: false }, [memoryStreams, memoryStreams]);
    assert.ok(tally.describe().includes(`accepted 2 in 501 runs: ${memoryStreams}`));
    assert.ok(!tally.findUnused().includes(memoryStreams));
  });
});
