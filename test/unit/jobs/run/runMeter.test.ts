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

  const counts = { archiveBytes: 0, chunks: 0 };

  it('weighs small streams by their number and large streams by their size', () => {
    const empty = Array.from({ length: 300 }, (_, index) => [`S${index}`, 0] as const);
    const small = new RunMeter('backup', empty);
    for (const [name] of empty.slice(150)) small.end(name);
    assert.equal(small.current().fraction, 0.5);
    const total = 100 * 2 ** 30;
    const large = new RunMeter('backup', [['LARGE', total], ...empty]);
    const { fraction = 0 } = large.report({ stream: 'LARGE', phase: 'backup', bytes: total / 2, total, ...counts });
    assert.equal(Math.floor(fraction * 100), 49);
  });

  it('continues the fraction when a second pass counts the bytes again', () => {
    const meter = new RunMeter(['backup', 'store'], [['A', 1000]]);
    const reports = [
      meter.report({ stream: 'A', phase: 'backup', bytes: 1000, total: 1000, ...counts }),
      ...[0, 50, 100].map((bytes) => meter.report({ stream: 'A', phase: 'store', bytes, total: 100, ...counts })),
      meter.end('A'),
    ];
    assert.deepEqual(
      reports.map(({ fraction }) => fraction),
      [0.5, 0.5, 0.75, 0.99, 1],
    );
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
