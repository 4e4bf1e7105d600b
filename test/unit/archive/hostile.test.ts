import assert from 'node:assert/strict';
import { deletedNodeSize, StreamIndexReader } from '../../../src/engine/archive/v1/streamIndex';
import { createArchiveVerifier } from '../../../src/engine/archive/open';
import { loadWasm } from '../../../src/engine/archive/bytes/wasm';
import { S2Decoder } from '../../../src/engine/archive/s2/s2Stream';
import {
  block,
  toBlockFile,
  buildConsumerFiles,
  endMark,
  buildV2Entry,
  hash64,
  createMessages,
  buildV2Archive,
  buildPaxRecord,
  encodeS2,
  createStateEntry,
  buildStreamMetaFiles,
  buildTar,
  tarEnd,
  buildTarEntry,
  buildTarHeader,
  uvarint,
  varint,
  type TestFile,
} from './makeArchive';
import { realV2Archive } from './vectors';
import { getVerificationErrorCode, verify } from './verify';

const megabyte = 1024 * 1024;

async function buildArchive(...files: TestFile[]): Promise<Buffer> {
  return encodeS2(buildTar([...(await buildStreamMetaFiles('S')), ...files]));
}

/** Builds an `index.db` with a valid hash that describes one block with the given values. */
async function buildSingleBlockIndex(
  last: bigint,
  deleted: bigint,
  set: Uint8Array,
  content: Uint8Array,
): Promise<TestFile> {
  const count = last - deleted;
  const head = [11, 4, ...uvarint(count), ...uvarint(126), 1, ...varint(1), ...uvarint(last), ...varint(1), 0];
  const blocks = [1, 1, ...uvarint(126), 1, 0, ...uvarint(last), 0, ...uvarint(deleted), 0, 0];
  const parts = [Buffer.from([...head, ...blocks]), set, Buffer.from([1]), content.subarray(-8)];
  const bytes = Buffer.concat(parts);
  return { path: 'msgs/index.db', content: Buffer.concat([bytes, await hash64('S', bytes)]) };
}

/** Returns an archive from a real server with the bytes `from` replaced by `to`, which must have the same length. */
function patchRealArchive(from: string, to: string): Buffer {
  const parts: Buffer[] = [];
  new S2Decoder((bytes) => parts.push(Buffer.from(bytes))).write(realV2Archive);
  const plain = Buffer.concat(parts);
  const at = plain.indexOf(from, 0, 'latin1');
  assert.ok(at > 0, `${from} was not found`);
  plain.write(to, at, 'latin1');
  return encodeS2(plain);
}

describe('verifying a malicious archive', () => {
  it('rejects an index whose block spans the entire sequence range', async () => {
    const content = await block('S', 1, createMessages(1, 3));
    for (const last of [2n ** 61n, 2n ** 63n]) {
      const emptyDeletedSet = Buffer.from([22, 2, 0, 0, 0, 0, 0, 0, 0, 0]);
      const index = await buildSingleBlockIndex(last, last - 3n, emptyDeletedSet, content);
      assert.equal(
        await getVerificationErrorCode(await buildArchive(toBlockFile(1, content), index)),
        'archiveDamaged',
      );
    }
  });

  it('stops reading a set of deleted sequences once it exceeds its declared size', async () => {
    const headerOfManyNodes = Buffer.from([22, 2, 255, 255, 255, 0, 0, 0, 0, 0]);
    const fullNode = Buffer.alloc(deletedNodeSize(32)).fill(255, 8);
    const set = Buffer.concat([headerOfManyNodes, fullNode]);
    const { content } = await buildSingleBlockIndex(2n ** 40n, 3n, set, Buffer.alloc(8));
    const reader = new StreamIndexReader(1e9, new Uint8Array(32));
    assert.throws(() => reader.write(Buffer.from(content)), /does not match its declared size/);
  });

  it('allocates less than 1 MiB for an index that lists deletions of messages outside the archive @full', async () => {
    const content = await block('S', 1, createMessages(1, 3));
    // Each node has 266 bytes, but would use 8 KiB of memory if stored.
    const nodes = Array.from({ length: 16_000 }, (_, id) => {
      const node = Buffer.alloc(266, 0xff);
      node.writeBigUInt64LE(BigInt((id + 1) * 2 ** 24));
      return node;
    });
    const head = Buffer.from([22, 2, 0, 0, 0, 0, 0, 0, 0, 0]);
    head.writeUInt32LE(nodes.length, 2);
    const deleted = BigInt(2048 * nodes.length);
    const index = await buildSingleBlockIndex(2n ** 40n, deleted, Buffer.concat([head, ...nodes]), content);
    const bytes = await buildArchive(toBlockFile(1, content), index);
    const verifier = createArchiveVerifier();
    const before = process.memoryUsage().arrayBuffers;
    verifier.write(bytes);
    const allocatedBytes = process.memoryUsage().arrayBuffers - before;
    assert.throws(() => verifier.end(), { code: 'archiveDamaged' });
    assert.ok(allocatedBytes < megabyte, `${allocatedBytes} bytes`);
  });

  it('rejects a consumer whose JSON would use many times its size in memory', async () => {
    const state = createStateEntry({ consumer_count: 1 });
    const consumer = { name: 'consumers/c', body: '['.repeat(16 * megabyte) };
    assert.equal(await getVerificationErrorCode(encodeS2(buildV2Archive([state, consumer]))), 'archiveDamaged');
  });

  it('rejects an oversized file even if its contents are ignored', async () => {
    const header = buildTarHeader('msgs/1.fss', 'File', Buffer.alloc(0));
    header.write('77777777777', 124, 'latin1');
    const sum = header.fill(' ', 148, 156).reduce((all, byte) => all + byte, 0);
    header.write(`${sum.toString(8).padStart(6, '0')}\0 `, 148, 'latin1');
    const files = (await buildStreamMetaFiles('S')).map(buildTarEntry);
    assert.equal(await getVerificationErrorCode(encodeS2(Buffer.concat([...files, header]))), 'limitExceeded');
  });

  it('counts a message as malformed if its header boundary was shifted', async () => {
    const intact = { seq: 1, subject: 'a', headers: 'NATS/1.0\r\nK: V\r\n\r\n', body: 'body' };
    const shifts = [
      { headers: 'NATS/1.0\r\nK: V\r\n\r\nbo', body: 'dy' },
      { headers: 'NATS/1.0\r\nK: V\r\n', body: '\r\nbody' },
      { headers: '', body: 'NATS/1.0\r\nK: V\r\n\r\nbody' },
      { subject: 'aNATS/1.0\r\nK:', headers: ' V\r\n\r\n' },
    ];
    const countOddMessages = async (record: typeof intact) =>
      (await verify(await buildArchive(toBlockFile(1, await block('S', 1, [record]))))).oddMessages;
    assert.equal(await countOddMessages(intact), undefined);
    for (const shift of shifts) assert.equal(await countOddMessages({ ...intact, ...shift }), 1, JSON.stringify(shift));
    // The header size (18) and the body size (5) directly precede the subject `v.a`.
    assert.equal((await verify(realV2Archive)).oddMessages, undefined);
    for (const sizes of ['\x11\x06', '\x13\x04', '\x00\x17', '\x17\x00']) {
      assert.equal(
        (await verify(patchRealArchive('\x12\x05v.a', `${sizes}v.a`))).oddMessages,
        sizes[0] === '\0' ? undefined : 1,
      );
    }
  });

  it('rejects block file names that a server would misread or not find', async () => {
    const content = await block('S', 9, createMessages(1, 3));
    for (const path of ['msgs/09.blk', 'msgs/0.blk', 'msgs/4294967305.blk', 'msgs/9.blk.tmp', './msgs/9.blk']) {
      assert.equal(await getVerificationErrorCode(await buildArchive({ path, content })), 'archiveDamaged', path);
    }
    assert.equal(await getVerificationErrorCode(await buildArchive(toBlockFile(9, content))), undefined);
  });

  it('rejects a last sequence that is too high to allow new messages', async () => {
    for (const last of [2n ** 64n - 1n, 2n ** 63n, 2n ** 62n - 1n]) {
      const body = `{"messages":1,"bytes":1,"first_seq":1,"last_seq":${last},"consumer_count":0}`;
      const plain = buildV2Archive([
        { name: 'state.json', body },
        { name: 'a', seq: 1 },
      ]);
      assert.equal(await getVerificationErrorCode(encodeS2(plain)), 'archiveDamaged', `${last}`);
    }
  });

  it('rejects extended headers that tar parsers interpret differently', async () => {
    const [meta, sum] = await buildStreamMetaFiles('S');
    const entryParts = [buildTarEntry(meta!).subarray(1024)];
    const verifyWithPaxRecords = (...records: string[]) => {
      const text = Buffer.from(records.map(buildPaxRecord).join(''));
      const first = Buffer.concat([buildTarHeader('PaxHeaders.0/meta.inf', 'ExtendedHeader', text), ...entryParts]);
      return getVerificationErrorCode(encodeS2(Buffer.concat([first, buildTarEntry(sum!), tarEnd])));
    };
    assert.equal(await verifyWithPaxRecords('mtime=1646697541.710801'), undefined);
    for (const record of [
      'mtime=now',
      'mtime=',
      'size=1',
      'path=',
      'path=meta.inf\0x',
      'ptah=other',
      'GNU.sparse.size=9',
    ]) {
      assert.equal(await verifyWithPaxRecords(record), 'archiveDamaged', record);
    }
    assert.equal(await verifyWithPaxRecords('mtime=1', 'mtime=2'), 'archiveDamaged', 'twice');
  });

  it('rejects a consumer whose name differs from the name in its configuration', async () => {
    const [meta, sum, state] = await buildConsumerFiles('S', 'NEW', [22, 2, 0, 0, 0, 0, 0, 0]);
    const renamedMeta = Buffer.from(meta!.content as Uint8Array)
      .toString()
      .replace('"durable_name":"NEW"', '"durable_name":"OLD"');
    const matchingSum = { ...sum!, content: (await hash64('S/NEW', Buffer.from(renamedMeta))).toString('hex') };
    assert.equal(
      await getVerificationErrorCode(await buildArchive({ ...meta!, content: renamedMeta }, matchingSum, state!)),
      'archiveDamaged',
    );
    assert.equal(await getVerificationErrorCode(patchRealArchive('consumers/c', 'consumers/d')), 'archiveDamaged');
  });

  it('rejects a consumer state that lists a pending message twice', async () => {
    const duplicatePendingState = [22, 2, 1, 1, 5, 5, 2, 20, 1, 1, 0, 1, 2, 0, 0];
    assert.equal(
      await getVerificationErrorCode(
        await buildArchive(...(await buildConsumerFiles('S', 'NEW', duplicatePendingState))),
      ),
      'archiveDamaged',
    );
  });

  it('rejects a declared stream size that no server could reserve', async () => {
    const state = {
      name: 'state.json',
      body: `{"messages":0,"bytes":${2n ** 62n},"first_seq":0,"last_seq":0,"consumer_count":0}`,
    };
    assert.equal(
      await getVerificationErrorCode(encodeS2(Buffer.concat([Buffer.from('NATSARC1'), buildV2Entry(state), endMark]))),
      'limitExceeded',
    );
  });

  it('rejects name and header lengths whose sum overflows to a small value', async () => {
    // Fill the memory, so that a read past the entry does not depend on data from earlier tests.
    const { memory, decodeBufferAddress: plainAt } = loadWasm();
    memory.fill(0x78, plainAt);
    const numbers = [2n ** 64n - 1n, 2, 1, 2, 0].flatMap((number) => uvarint(number));
    const state = buildV2Entry(createStateEntry({ messages: 1, bytes: 1, first_seq: 1, last_seq: 1 }));
    const plain = Buffer.concat([Buffer.from('NATSARC1'), state, Uint8Array.from(numbers), Buffer.alloc(100, 'x')]);
    assert.equal(await getVerificationErrorCode(encodeS2(plain)), 'limitExceeded');
  });
});
