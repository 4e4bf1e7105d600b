import assert from 'node:assert/strict';
import {
  endMark,
  buildV2Entry,
  buildV2Archive,
  encodeS2,
  createStateEntry,
  uvarint,
  type TestEntry,
} from '../makeArchive';
import { getVerificationErrorCode, verify } from '../verify';

const createMessageEntry = (seq: number | bigint, body = `message ${seq}`): TestEntry => ({
  name: 'a.b',
  seq,
  time: 1n,
  body,
});

const busyState = {
  delivered: { consumer_seq: 5, stream_seq: 9 },
  ack_floor: { consumer_seq: 2, stream_seq: 4 },
  pending: { '5': { Sequence: 3, Timestamp: 1 }, '9': { Sequence: 5, Timestamp: 1 } },
  redelivered: { '5': 2 },
};

function createConsumerEntry(
  name: string,
  state: object | null = busyState,
  config: object | null = { name },
): TestEntry {
  return { name: `consumers/${name}`, body: JSON.stringify({ config, state }) };
}

const threeMessageState = { messages: 3, bytes: 1, first_seq: 5, last_seq: 9 };

function buildArchive(...entries: TestEntry[]): Buffer {
  return encodeS2(buildV2Archive(entries));
}

describe('verifying a V2 archive', () => {
  it('summarizes messages and consumers', async () => {
    const withHeaders = { name: 'a.b', seq: 9, headers: 'NATS/1.0\r\nK: V\r\n\r\n', body: 'x' };
    const entries = [
      createStateEntry({ ...threeMessageState, consumer_count: 2 }),
      createConsumerEntry('NEW'),
      createConsumerEntry('mem', {
        delivered: { consumer_seq: 0, stream_seq: 0 },
        ack_floor: { consumer_seq: 0, stream_seq: 0 },
      }),
      createMessageEntry(5),
      { name: '', seq: 7, time: 0n },
      withHeaders,
    ];
    const { consumers, archiveBytes, declared, ...summary } = await verify(buildArchive(...entries), { stream: 'ANY' });
    assert.deepEqual([declared?.messages, declared?.last_seq], [3, 9]);
    assert.deepEqual(summary, {
      format: 'v2',
      messages: 3,
      bytes: 30 + 3 + 9 + 30 + 34 + 3 + 18 + 1,
      firstSeq: 5n,
      lastSeq: 9n,
      exact: true,
      hasTombstones: false,
      largest: { seq: 9n, size: 18 + 1 },
      uncompressedBytes: buildV2Archive(entries).length,
    });
    assert.ok(archiveBytes > 0);
    assert.deepEqual(consumers[0], {
      name: 'NEW',
      config: { name: 'NEW' },
      position: {
        delivered: { consumer: 5n, stream: 9n },
        ackFloor: { consumer: 2n, stream: 4n },
        ackPending: 2,
        redelivered: 1,
      },
    });
    assert.equal(consumers[1]?.position.ackPending, 0);
  });

  it('reads entries for any chunk and slice size', async () => {
    const plain = buildV2Archive([
      createStateEntry({ ...threeMessageState, consumer_count: 1 }),
      createConsumerEntry('c'),
      createMessageEntry(5),
      createMessageEntry(6),
      createMessageEntry(8),
    ]);
    for (const chunk of [1, 2, 3, 50, plain.length]) {
      for (const slice of [1, 13, 1 << 20]) assert.equal((await verify(encodeS2(plain, chunk), { slice })).messages, 3);
    }
  });

  it('rejects an archive that is truncated at a chunk boundary or inside a chunk', async () => {
    const plain = buildV2Archive([
      createStateEntry({ ...threeMessageState, consumer_count: 1 }),
      createConsumerEntry('c'),
      createMessageEntry(5),
      createMessageEntry(6),
      createMessageEntry(8),
    ]);
    const intact = encodeS2(plain);
    for (let size = 0; size < plain.length; size++) {
      assert.equal(
        await getVerificationErrorCode(encodeS2(plain.subarray(0, size))),
        'archiveTruncated',
        `${size} plain bytes`,
      );
    }
    for (let size = 0; size < intact.length; size++) {
      assert.equal(await getVerificationErrorCode(intact.subarray(0, size)), 'archiveTruncated', `${size} bytes`);
    }
  });

  it('rejects bytes after the end marker but accepts S2 padding', async () => {
    const plain = buildV2Archive([createStateEntry({})]);
    const withTrailingByte = Buffer.concat([plain, Buffer.alloc(1)]);
    assert.equal(await getVerificationErrorCode(encodeS2(withTrailingByte)), 'archiveDamaged');
    assert.equal(await getVerificationErrorCode(encodeS2(withTrailingByte, plain.length)), 'archiveDamaged');
    assert.equal(
      await getVerificationErrorCode(Buffer.concat([encodeS2(plain), Uint8Array.of(0xfe, 2, 0, 0, 1, 1)])),
      undefined,
    );
    assert.equal(
      await getVerificationErrorCode(Buffer.concat([encodeS2(plain), Buffer.from('garbage')])),
      'archiveDamaged',
    );
  });

  it('accepts two S2 streams with a space-padded state, as the NATS CLI writes them', async () => {
    const state = createStateEntry(threeMessageState);
    const plain = buildV2Archive([
      { ...state, body: `${state.body}${' '.repeat(40)}` },
      createMessageEntry(5),
      createMessageEntry(6),
      createMessageEntry(9),
    ]);
    const concatenated = Buffer.concat([encodeS2(plain.subarray(0, 180)), encodeS2(plain.subarray(180))]);
    assert.equal((await verify(concatenated)).messages, 3);
  });

  it('reports the sequence range that an empty stream has after a restore', async () => {
    const readRange = async (state: object) => {
      const { messages, firstSeq, lastSeq } = await verify(buildArchive(createStateEntry(state)));
      return [messages, firstSeq, lastSeq];
    };
    assert.deepEqual(await readRange({}), [0, 0n, 0n]);
    assert.deepEqual(await readRange({ first_seq: 1, last_seq: 0 }), [0, 0n, 0n]);
    assert.deepEqual(await readRange({ first_seq: 51, last_seq: 50 }), [0, 51n, 50n]);
    assert.deepEqual(await readRange({ first_seq: 1000, last_seq: 999 }), [0, 1000n, 999n]);
    // All messages were removed during the snapshot, so their sequences are skipped.
    assert.deepEqual(await readRange({ ...threeMessageState }), [0, 10n, 9n]);
  });

  it('keeps sequences beyond 2^53 exact', async () => {
    const large = (1n << 61n) + 1n;
    const body = `{"messages":1,"bytes":1,"first_seq":${large},"last_seq":${large},"consumer_count":0}`;
    const summary = await verify(buildArchive({ name: 'state.json', body }, createMessageEntry(large)));
    assert.deepEqual([summary.firstSeq, summary.lastSeq], [large, large]);
  });

  it('accepts fewer messages than declared, because a live stream can remove messages during a snapshot', async () => {
    const summary = await verify(buildArchive(createStateEntry(threeMessageState), createMessageEntry(6)));
    assert.deepEqual([summary.messages, summary.firstSeq, summary.lastSeq], [1, 6n, 9n]);
  });

  it('rejects archives that server 2.15 would reject', async () => {
    const sequencePair = (consumer_seq: number, stream_seq: number) => ({ consumer_seq, stream_seq });
    const state = createStateEntry({ ...threeMessageState, consumer_count: 1 });
    const invalidCases: Record<string, TestEntry[]> = {
      'no state.json': [createMessageEntry(5)],
      'state.json with a sequence': [{ ...createStateEntry({}), seq: 1 }],
      'state.json that is not JSON': [{ name: 'state.json', body: '{' }],
      'state.json without messages': [{ name: 'state.json', body: '{"bytes":0,"first_seq":0,"last_seq":0}' }],
      'a fraction': [createStateEntry({ messages: 0.5 })],
      'a negative count of consumers': [createStateEntry({ consumer_count: -1 })],
      'last_seq without first_seq': [createStateEntry({ last_seq: 4 })],
      'first_seq far above last_seq': [createStateEntry({ first_seq: 9, last_seq: 4 })],
      'messages in an empty range': [createStateEntry({ messages: 1, first_seq: 5, last_seq: 4 })],
      'more messages than sequences': [createStateEntry({ ...threeMessageState, messages: 6 })],
      'too few consumers': [state, createMessageEntry(5)],
      'too many consumers': [createStateEntry(threeMessageState), createConsumerEntry('c')],
      'no consumer at all': [state],
      'a consumer twice': [
        createStateEntry({ ...threeMessageState, consumer_count: 2 }),
        createConsumerEntry('c'),
        createConsumerEntry('c'),
      ],
      'a consumer without a name': [state, createConsumerEntry('')],
      'the entry that 2.15.0 writes for a consumer without a name': [
        state,
        { ...createConsumerEntry('c'), name: 'consumers' },
      ],
      'a consumer without config': [state, createConsumerEntry('c', busyState, null)],
      'a consumer without state': [state, createConsumerEntry('c', null)],
      'a consumer without delivered': [state, createConsumerEntry('c', { ack_floor: sequencePair(0, 0) })],
      'an ack floor above delivered': [
        state,
        createConsumerEntry('c', { delivered: sequencePair(1, 1), ack_floor: sequencePair(1, 2) }),
      ],
      'an ack floor above delivered in the consumer': [
        state,
        createConsumerEntry('c', { delivered: sequencePair(1, 3), ack_floor: sequencePair(2, 2) }),
      ],
      'pending at the ack floor': [state, createConsumerEntry('c', { ...busyState, pending: { '4': {} } })],
      'pending above delivered': [state, createConsumerEntry('c', { ...busyState, pending: { '10': {} } })],
      'a pending key that is not a sequence': [state, createConsumerEntry('c', { ...busyState, pending: { x: {} } })],
      'messages in reverse': [createStateEntry(threeMessageState), createMessageEntry(6), createMessageEntry(5)],
      'a message twice': [createStateEntry(threeMessageState), createMessageEntry(6), createMessageEntry(6)],
      'a message below the first': [createStateEntry(threeMessageState), createMessageEntry(4)],
      'a message above the last': [createStateEntry(threeMessageState), createMessageEntry(10)],
      'a message without a sequence': [createStateEntry(threeMessageState), createMessageEntry(0)],
      'an end marker with a name': [createStateEntry(threeMessageState), { name: 'x', time: 0n }],
    };
    for (const [description, entries] of Object.entries(invalidCases)) {
      assert.equal(await getVerificationErrorCode(buildArchive(...entries)), 'archiveDamaged', description);
    }
  });

  it('rejects declared sizes that exceed the limits', async () => {
    const state = Buffer.concat([Buffer.from('NATSARC1'), buildV2Entry(createStateEntry(threeMessageState))]);
    const encodeVarints = (...values: (number | bigint)[]) => Buffer.from(values.flatMap((value) => uvarint(value)));
    const invalidCases: Record<string, Buffer> = {
      'a name of more than 1 MiB': encodeVarints((1 << 20) + 1, 2, 5, 0, 0),
      'headers of 2^60 bytes': encodeVarints(1, 2, 5, 1n << 60n, 0),
      'a message of 2^63 bytes': encodeVarints(1, 2, 5, 0, 1n << 63n),
      'a message of 2 GiB': encodeVarints(1, 2, 5, 0, 2 ** 31),
    };
    for (const [description, head] of Object.entries(invalidCases)) {
      assert.equal(
        await getVerificationErrorCode(encodeS2(Buffer.concat([state, head, endMark]))),
        'limitExceeded',
        description,
      );
    }
    const longState = Buffer.concat([Buffer.from('NATSARC1'), encodeVarints(10, 2, 0, 0, 2 ** 30)]);
    assert.equal(await getVerificationErrorCode(encodeS2(longState)), 'limitExceeded', 'state.json of 1 GiB');
    const overlong = Buffer.concat([state, Buffer.alloc(10, 0xff), endMark]);
    assert.equal(await getVerificationErrorCode(encodeS2(overlong)), 'archiveDamaged', 'a number beyond 64 bits');
  });
});
