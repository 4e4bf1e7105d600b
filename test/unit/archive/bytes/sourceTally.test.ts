import assert from 'node:assert/strict';
import { SourceTally } from '../../../../src/engine/archive/bytes/sourceTally';

describe('SourceTally', () => {
  const add = (tally: SourceTally, at: number, value: string) => {
    const headers = Buffer.from(`NATS/1.0\r\nTrace: 1\r\nNats-Stream-Source: ${value}\r\nTag: a\r\n\r\n`);
    tally.add(at, Buffer.concat([Buffer.from('before'), headers]), 6, 6 + headers.length);
  };

  it('tracks the last message of each source for every header format', () => {
    const tally = new SourceTally();
    add(tally, 1, 'OLD 7');
    add(tally, 2, 'ORDERS 10 orders.* > orders.1');
    add(tally, 4, 'ORDERS 9007199254740993 > > orders.1 1Pz4kBmW');
    add(tally, 3, 'ORDERS 11 > > orders.1 2Pz4kBmW');
    assert.deepEqual(tally.listPositions(), [
      { source: 'OLD', seq: 7n },
      { source: 'ORDERS orders.* >', seq: 10n },
      { source: 'ORDERS > >', seq: 9007199254740993n, identity: '1Pz4kBmW' },
    ]);
  });

  it('ignores malformed headers and limits the memory used for source names', () => {
    const tally = new SourceTally();
    for (const value of ['', 'ORDERS', 'ORDERS -1', 'ORDERS 1e9 > > orders']) add(tally, 1, value);
    const plainHeaders = Buffer.from('NATS/1.0\r\nTrace: 1\r\n\r\n');
    tally.add(1, plainHeaders, 0, plainHeaders.length);
    assert.deepEqual(tally.listPositions(), []);
    const longName = 'x'.repeat(1024 * 1024);
    for (let id = 10; id < 20; id += 1) add(tally, id, `${id}${longName} 1`);
    assert.equal(tally.listPositions().length, 7);
  });
});
