import assert from 'node:assert/strict';
import {
  block,
  toBlockFile,
  buildIndexFile,
  buildV2Archive,
  encodeS2,
  createStateEntry,
  buildStreamMetaFiles,
  buildTar,
  type TestFile,
  type TestRecord,
} from './makeArchive';
import { verify } from './verify';

const nanosPerSecond = 1_000_000_000n;

/**
 * One message per second, alternating between subjects a and b. Each record has 31 bytes plus one byte per elapsed
 * second.
 */
const records: TestRecord[] = Array.from({ length: 6 }, (_, at) => ({
  seq: at + 1,
  subject: at % 2 === 0 ? 'a' : 'b',
  body: 'x'.repeat(at + 1),
  time: BigInt(at + 1) * nanosPerSecond,
}));
const expectedPart = (seq: number) => ({ messages: 1, bytes: 31 + seq, oldest: 1000 * seq });

describe('message distribution in an archive summary', () => {
  async function buildV1Archive(
    extraRecords: TestRecord[],
    index?: (content: Uint8Array) => Promise<TestFile>,
    config = {},
  ) {
    const content = await block('S', 1, [...records, ...extraRecords]);
    const files = [...(await buildStreamMetaFiles('S', config)), toBlockFile(1, content)];
    return encodeS2(buildTar(index === undefined ? files : [...files, await index(content)]));
  }

  it('is included only if the caller passes a restore configuration', async () => {
    const archive = await buildV1Archive([]);
    assert.equal((await verify(archive)).spread, undefined);
    const { spread } = await verify(archive, { sent: {} });
    assert.deepEqual(spread, {
      parts: records.map((_, at) => expectedPart(at + 1)),
      abovePerSubject: { messages: 0, exact: true },
    });
  });

  it('excludes messages that index.db marks as removed, and uses its subject counts', async () => {
    const archive = await buildV1Archive([], (content) =>
      buildIndexFile('S', {
        messages: 3,
        bytes: 107,
        first: 3,
        last: 6,
        lastBlock: 1,
        lastContent: content,
        subjects: [
          ['a', 1],
          ['b', 2],
        ],
        blocks: [{ index: 1, bytes: 107, first: 3, last: 6, deleted: [5] }],
      }),
    );
    const { messages, spread } = await verify(archive, { sent: { max_msgs_per_subject: 1 } });
    assert.equal(messages, 3);
    assert.deepEqual(spread, { parts: [3, 4, 6].map(expectedPart), abovePerSubject: { messages: 1, exact: true } });
  });

  it('excludes messages deleted by a tombstone if there is no index', async () => {
    const archive = await buildV1Archive([{ seq: 2, kind: 'tombstone' }], undefined, { max_msgs_per_subject: 1 });
    const { spread } = await verify(archive, { sent: {} });
    // The subject of the deleted message is not tracked, so the count is inexact.
    assert.deepEqual(spread, {
      parts: [1, 3, 4, 5, 6].map(expectedPart),
      abovePerSubject: { messages: 4, exact: false },
    });
    const sent = { max_msgs_per_subject: 2 };
    assert.equal((await verify(archive, { sent })).spread?.abovePerSubject.messages, 2);
  });

  it('is computed for a V2 archive with any chunk size', async () => {
    const entries = records.map(({ subject = '', seq, body, time }) => ({
      name: subject,
      seq,
      body: String(body),
      ...(time === undefined ? {} : { time }),
    }));
    const plain = buildV2Archive([createStateEntry({ messages: 6, first_seq: 1, last_seq: 6 }), ...entries]);
    for (const chunk of [1, 2, 5, plain.length]) {
      const { spread } = await verify(encodeS2(plain, chunk), { sent: { max_msgs_per_subject: 2 } });
      const parts = records.map((_, at) => expectedPart(at + 1));
      assert.deepEqual(spread, { parts, abovePerSubject: { messages: 2, exact: true } });
    }
  });
});
