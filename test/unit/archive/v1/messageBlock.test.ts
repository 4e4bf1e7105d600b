import assert from 'node:assert/strict';
import { hashKeys } from '../../../../src/engine/archive/bytes/highwayHash';
import {
  MessageBlockScanner,
  type RecordTally,
  type ScannedBlock,
} from '../../../../src/engine/archive/v1/messageBlock';
import { SequenceSet } from '../../../../src/engine/archive/bytes/sequenceSet';
import { block, createMessages, buildRecord, type TestRecord } from '../makeArchive';

/** From a real archive: stream TEST, block 1, sequence 1, subject `foo`, body `msg#1`. */
const realRecord = Buffer.from('26000000010000000000000068682e8ab03eda160300666f6f6d7367233197e97102df536e52', 'hex');

function scan(
  content: Uint8Array,
  options: { slice?: number; stream?: string; index?: number } = {},
): Promise<{ block: ScannedBlock; tally: RecordTally }> {
  const { slice = Math.max(1, content.length), stream = 'TEST', index = 1 } = options;
  const tally = {
    live: new SequenceSet(),
    tombstones: new SequenceSet(),
    liveBytes: 0,
    expiring: 0,
    oddMessages: 0,
    hasTombstones: false,
  };
  const scanner = new MessageBlockScanner(index, hashKeys.block(stream, index), tally, undefined);
  const copy = Uint8Array.from(content);
  return new Promise((resolve) => {
    for (let at = 0; at < copy.length; at += slice) scanner.write(copy.subarray(at, at + slice));
    resolve({ block: scanner.end(), tally });
  });
}

async function scanRecords(records: TestRecord[]) {
  return scan(await block('TEST', 1, records));
}

const damagedError = { code: 'archiveDamaged' };

describe('messageBlock', () => {
  it('reads a real record', async () => {
    const { block: scanned, tally } = await scan(realRecord);
    assert.deepEqual(scanned, {
      index: 1,
      size: 38,
      lastChecksum: Uint8Array.from(realRecord.subarray(30)),
      live: { firstSeq: 1n, lastSeq: 1n },
      messages: 1,
      bytes: 38,
      lastSeq: 1n,
    });
    assert.equal(tally.live.has(0, 1), true);
  });

  it('uses test records that have the same layout as a real record', async () => {
    const realCopy = Buffer.from(realRecord);
    const built = await buildRecord('TEST', 1, { seq: 1, subject: 'foo', body: 'msg#1' });
    realCopy.copy(built, 12, 12, 20);
    // Only the timestamp and the resulting hash differ.
    assert.deepEqual(built.subarray(0, 30), realCopy.subarray(0, 30));
  });

  it('rejects a record from another stream or block', async () => {
    await assert.rejects(scan(realRecord, { stream: 'TEST2' }), damagedError);
    await assert.rejects(scan(realRecord, { index: 2 }), damagedError);
  });

  it('detects every flipped bit except in the length fields that the hash does not cover', async () => {
    const plain = realRecord;
    const withHeaders = await buildRecord('TEST', 1, {
      seq: 7,
      subject: 'a.b',
      headers: 'NATS/1.0\r\nK: V\r\n\r\n',
      body: 'body',
    });
    const undetectedFlips: string[] = [];
    for (const content of [plain, withHeaders]) {
      for (let at = 0; at < content.length; at++) {
        for (let bit = 0; bit < 8; bit++) {
          const changed = Buffer.from(content);
          changed[at]! ^= 1 << bit;
          const isAccepted = await scan(changed).then(
            () => true,
            () => false,
          );
          if (isAccepted) undetectedFlips.push(`${content === plain ? 'plain' : 'headers'} ${at}`);
        }
      }
    }
    // The hash covers the subject, headers and body as one byte sequence. The subject length (byte 20) and the header
    // length (byte 25) are protected only by the checksum of the enclosing S2 chunk.
    assert.deepEqual([...new Set(undetectedFlips)], ['plain 20', 'headers 25']);
  });

  it('reads records from slices of any size, and rejects a block that ends inside a record', async () => {
    const content = await block('TEST', 1, [
      ...createMessages(1, 3),
      { seq: 4, subject: 'x', headers: 'NATS/1.0\r\n\r\n' },
    ]);
    const recordBoundaries = new Set<number>();
    for (let count = 0; count <= 3; count++)
      recordBoundaries.add((await block('TEST', 1, createMessages(1, count))).length);
    for (let slice = 1; slice <= content.length; slice++) {
      assert.equal((await scan(content, { slice })).block.messages, 4);
    }
    for (let size = 0; size < content.length; size++) {
      const scanned = scan(content.subarray(0, size));
      if (recordBoundaries.has(size)) assert.equal((await scanned).block.size, size);
      else await assert.rejects(scanned, damagedError, `${size} bytes`);
    }
  });

  it('reads a record that is much larger than a slice', async () => {
    const body = Buffer.alloc(3_000_000, 'x');
    const content = await block('TEST', 1, [{ seq: 9, subject: 'big', body }, ...createMessages(10, 2)]);
    const { block: scanned } = await scan(content, { slice: 65536 });
    assert.deepEqual([scanned.messages, scanned.bytes, scanned.lastSeq], [3, content.length, 11n]);
  });

  it('rejects invalid record, subject and header lengths', async () => {
    for (const size of [0, 29, 32 * 1024 * 1024 + 1, 0x7fffffff]) {
      const content = Buffer.from(realRecord);
      content.writeUInt32LE(size, 0);
      await assert.rejects(scan(content), damagedError, `${size}`);
    }
    const subject = Buffer.from(realRecord);
    subject.writeUInt16LE(9, 20);
    await assert.rejects(scan(subject), damagedError);
    const headers = await buildRecord('TEST', 1, { seq: 1, subject: 'a', headers: 'NATS/1.0\r\n\r\n' });
    headers.writeUInt32LE(13, 23);
    await assert.rejects(scan(headers), damagedError);
  });

  it('rejects a sequence gap so large that a server would hang on it', async () => {
    const distantSeq = 2 ** 49;
    await assert.rejects(scanRecords([...createMessages(1, 3), { seq: distantSeq, kind: 'erased' }]), damagedError);
    await assert.rejects(scanRecords([...createMessages(1, 3), ...createMessages(distantSeq, 1)]), damagedError);
    // A gap before the first message, as a mirror can have, costs the server no time.
    const { block: scanned } = await scanRecords([
      { seq: 1, kind: 'erased' },
      { seq: distantSeq, kind: 'erased' },
      ...createMessages(distantSeq + 1, 3),
    ]);
    assert.equal(scanned.messages, 3);
  });

  it('counts malformed headers and subjects, and finds a TTL header at any position', async () => {
    const longHeader = `Long: ${'x'.repeat(40)}\r\n`;
    const cases: [string, { odd: number; expiring: number }][] = [
      ['NATS/1.0\r\n\r\n', { odd: 0, expiring: 0 }],
      [`NATS/1.0\r\n${longHeader}\r\n`, { odd: 0, expiring: 0 }],
      [`NATS/1.0\r\n${longHeader}\r\n${longHeader}\r\n`, { odd: 1, expiring: 0 }],
      ['NATS/1.0\r\n\r\n\r\n', { odd: 0, expiring: 0 }],
      ['NATS/1.0\r\n\r\nNats-Stream-Source: S 1\r\n\r\n', { odd: 0, expiring: 0 }],
      ['NATS/1.0\r\n\r\n\r', { odd: 1, expiring: 0 }],
      ['NATS/1.0\r\nA: b\r\n\r\n\r\n', { odd: 1, expiring: 0 }],
      ['NATS/1.1\r\n\r\n', { odd: 1, expiring: 0 }],
      ['NATS/1.0\r\n\r', { odd: 1, expiring: 0 }],
      ['NATS/1.0\r\nNats-TTL:5\r\n\r\n', { odd: 0, expiring: 1 }],
      [`NATS/1.0\r\n${longHeader}Nats-TTL: 1h\r\n${longHeader}\r\n`, { odd: 0, expiring: 1 }],
      [`NATS/1.0\r\n${longHeader}Not-Nats-TTL: 1h\r\n\r\n`, { odd: 0, expiring: 0 }],
      ['NATS/1.0\r\nNats-TTL', { odd: 1, expiring: 0 }],
    ];
    for (const [headers, expected] of cases) {
      // The body would complete some of these headers if the scanner read past their end.
      const { tally } = await scanRecords([{ seq: 1, subject: 'a.b', headers, body: ':\n\r\n' }]);
      assert.deepEqual({ odd: tally.oddMessages, expiring: tally.expiring }, expected, JSON.stringify(headers));
    }
    for (const end of [0, 15, 16, 40]) {
      for (const character of [' ', '\t', '\r', '\n']) {
        const subject = `${'s'.repeat(end)}${character}`;
        assert.equal((await scanRecords([{ seq: 1, subject }])).tally.oddMessages, 1, JSON.stringify(subject));
      }
      assert.equal((await scanRecords([{ seq: 1, subject: `${'s'.repeat(end)}.`, body: ' ' }])).tally.oddMessages, 0);
    }
  });

  it('tracks tombstones separately from messages, whichever sequence they refer to', async () => {
    const { block: scanned, tally } = await scanRecords([
      ...createMessages(5, 2),
      { seq: 5, kind: 'tombstone' },
      { seq: 2, kind: 'tombstone' },
      { seq: 7, subject: 'a' },
    ]);
    assert.deepEqual([scanned.messages, scanned.lastSeq, tally.hasTombstones], [3, 7n, true]);
    assert.deepEqual([tally.tombstones.size, tally.tombstones.has(0, 5), tally.tombstones.has(0, 2)], [2, true, true]);
    const tombstoneOnly = await scanRecords([{ seq: 12, kind: 'tombstone' }]);
    assert.deepEqual([tombstoneOnly.block.messages, tombstoneOnly.block.lastSeq], [0, 12n]);
  });

  it('counts erased and skipped records toward the last sequence but not as messages', async () => {
    const { block: scanned, tally } = await scanRecords([
      { seq: 1, kind: 'erased' },
      { seq: 2, subject: 'a' },
      { seq: 3, kind: 'erased', body: 'noise' },
      { seq: 0, kind: 'erased' },
      { seq: 0 },
      { seq: 9, kind: 'erased' },
    ]);
    assert.deepEqual([scanned.messages, scanned.bytes, scanned.lastSeq], [1, 31, 9n]);
    assert.deepEqual([tally.live.size, tally.live.has(0, 2), tally.hasTombstones], [1, true, false]);
  });

  it('reports a sequence gap before a message but not after the last message', async () => {
    const scanForGaps = async (...records: TestRecord[]) => (await scanRecords(records)).tally.hasGaps;
    assert.equal(
      await scanForGaps({ seq: 4 }, { seq: 5, kind: 'erased' }, { seq: 6 }, { seq: 9, kind: 'erased' }),
      undefined,
    );
    assert.equal(await scanForGaps({ seq: 4 }, { seq: 6 }), true);
    assert.equal(await scanForGaps({ seq: 4, kind: 'erased' }, { seq: 6 }), true);
  });

  it('keeps the first of two records with the same sequence', async () => {
    const { block: scanned } = await scanRecords([
      { seq: 5, body: 'x' },
      { seq: 5, body: 'longer' },
      { seq: 4 },
      { seq: 6 },
    ]);
    assert.deepEqual([scanned.messages, scanned.bytes], [2, 61]);
  });

  it('keeps sequences beyond 2^53 exact', async () => {
    const seq = (1n << 61n) + 1n;
    const { block: scanned, tally } = await scanRecords([{ seq }]);
    assert.deepEqual([scanned.lastSeq, tally.live.first()], [seq, seq]);
  });

  it('reads an empty block', async () => {
    const { block: scanned } = await scan(new Uint8Array(0));
    assert.deepEqual([scanned.size, scanned.messages, scanned.lastSeq], [0, 0, 0n]);
    assert.deepEqual(scanned.lastChecksum, new Uint8Array(8));
  });
});
