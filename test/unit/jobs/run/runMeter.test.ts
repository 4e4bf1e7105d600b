import assert from 'node:assert/strict';
import { RunMeter } from '../../../../src/engine/jobs/run/runMeter';

describe('RunMeter', () => {
  it('combines the streams of a run into one rate and one remaining time', () => {
    let now = 0;
    const meter = new RunMeter(
      'backup',
      [
        ['A', 1000],
        ['B', 3000],
      ],
      () => now,
    );
    const reportAt = (time: number, stream: string, bytes: number, total: number) => {
      now = time;
      return meter.report({ stream, phase: 'backup', bytes, total, archiveBytes: bytes, chunks: 1 });
    };
    reportAt(0, 'A', 0, 1000);
    const progressAfterA = reportAt(1000, 'A', 1000, 1000);
    assert.equal(progressAfterA.bytesPerSecond, 1000);
    assert.equal(progressAfterA.total, 4000);
    assert.equal(progressAfterA.secondsLeft, 3);
    assert.deepEqual(progressAfterA.active, ['A']);
    const done = meter.end('A');
    assert.equal(done.streamsDone, 1);
    assert.equal(done.streamsTotal, 2);
    assert.deepEqual(done.active, []);
  });

  it('includes the remaining empty streams in the time estimate', () => {
    let now = 0;
    const expected = Array.from({ length: 300 }, (_, index) => [`S${index}`, index === 0 ? 1000 : 0] as const);
    const meter = new RunMeter('backup', expected, () => now);
    meter.report({ stream: 'S0', phase: 'backup', bytes: 0, total: 1000, archiveBytes: 0, chunks: 0 });
    now = 1000;
    meter.report({ stream: 'S0', phase: 'backup', bytes: 999, total: 1000, archiveBytes: 999, chunks: 1 });
    for (let index = 0; index < 10; index += 1) meter.end(`S${index}`);
    assert.equal(meter.current().secondsLeft, 29);
  });

  it('increases the total when a live stream grows, and drops the untransferred bytes of a failed stream', () => {
    const meter = new RunMeter(
      'backup',
      [
        ['A', 100],
        ['B', 900],
      ],
      () => 0,
    );
    assert.equal(
      meter.report({ stream: 'A', phase: 'backup', bytes: 150, total: 100, archiveBytes: 0, chunks: 1 }).total,
      1050,
    );
    assert.equal(meter.end('B').total, 150);
  });
});
