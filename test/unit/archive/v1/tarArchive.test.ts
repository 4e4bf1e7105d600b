import assert from 'node:assert/strict';
import {
  block,
  toBlockFile,
  buildBlockIndexFile,
  buildConsumerFiles,
  hash64,
  buildIndexFile,
  createMessages,
  buildMetaFiles,
  encodeS2,
  buildStreamMetaFiles,
  buildTar,
  type TestFile,
  type TestIndex,
  type TestRecord,
} from '../makeArchive';
import { getVerificationErrorCode, verify } from '../verify';

const idleConsumerState = [22, 2, 0, 0, 0, 0, 0, 0];

/** Builds an archive of stream S with its metadata followed by the given files. */
async function buildArchive(files: TestFile[], config: object = {}): Promise<Buffer> {
  return encodeS2(buildTar([...(await buildStreamMetaFiles('S', config)), ...files]));
}

async function buildBlockFiles(...contents: TestRecord[][]): Promise<TestFile[]> {
  const files: TestFile[] = [];
  for (const [i, records] of contents.entries()) files.push(toBlockFile(i + 1, await block('S', i + 1, records)));
  return files;
}

/**
 * Builds two blocks with three 42-byte messages each (sequences 1 to 6), and an index that matches unless `change`
 * overrides it.
 */
async function buildTwoBlocksWithIndex(change: Partial<TestIndex> = {}): Promise<TestFile[]> {
  const files = await buildBlockFiles(createMessages(1, 3), createMessages(4, 3));
  const index: TestIndex = {
    messages: 6,
    bytes: 252,
    first: 1,
    last: 6,
    lastBlock: 2,
    lastContent: files[1]!.content as Uint8Array,
    blocks: [
      { index: 1, bytes: 126, first: 1, last: 3 },
      { index: 2, bytes: 126, first: 4, last: 6 },
    ],
    ...change,
  };
  return [...files, await buildIndexFile('S', index)];
}

async function readCounts(files: TestFile[], config: object = {}) {
  const { messages, bytes, firstSeq, lastSeq, exact } = await verify(await buildArchive(files, config), {
    stream: 'S',
  });
  return { messages, bytes, firstSeq, lastSeq, exact };
}

describe('tarArchive', () => {
  it('summarizes the stream, its messages and its consumers', async () => {
    const pending = [22, 2, 1, 1, 3, 3, 2, 20, 1, 1, 0, 2, 2, 0, 0];
    const files = [...(await buildTwoBlocksWithIndex()), ...(await buildConsumerFiles('S', 'NEW', pending))];
    const summary = await verify(
      await buildArchive([...files, ...(await buildConsumerFiles('S', 'a=b,c', idleConsumerState))]),
    );
    const { config, consumers, archiveBytes, uncompressedBytes, index, ...rest } = summary;
    assert.deepEqual(rest, {
      format: 'v1',
      stream: 'S',
      created: '2026-11-24T00:23:39.587654204Z',
      messages: 6,
      bytes: 252,
      firstSeq: 1n,
      lastSeq: 6n,
      firstTime: '2026-11-24T00:23:39.587654204Z',
      lastTime: '2026-11-24T00:23:39.587654204Z',
      exact: true,
      hasTombstones: false,
    });
    assert.deepEqual([index?.version, index?.hides], [4, 0]);
    assert.deepEqual(config, { name: 'S', subjects: ['a.>'], storage: 'file' });
    assert.deepEqual(consumers, [
      {
        name: 'NEW',
        config: { durable_name: 'NEW', ack_policy: 'explicit' },
        position: {
          delivered: { consumer: 3n, stream: 3n },
          ackFloor: { consumer: 1n, stream: 1n },
          ackPending: 2,
          redelivered: 0,
        },
      },
      {
        name: 'a=b,c',
        config: { durable_name: 'a=b,c', ack_policy: 'explicit' },
        position: {
          delivered: { consumer: 0n, stream: 0n },
          ackFloor: { consumer: 0n, stream: 0n },
          ackPending: 0,
          redelivered: 0,
        },
      },
    ]);
    assert.ok(archiveBytes > uncompressedBytes);
  });

  it('preserves configuration integers above 2^53', async () => {
    const meta = await buildMetaFiles('S', { name: 'S', max_bytes: 0 });
    const text = '{"name":"S","max_bytes":9223372036854775807}';
    const sum = (await hash64('S', Buffer.from(text))).toString('hex');
    const files = [
      { path: meta[0]!.path, content: text },
      { path: meta[1]!.path, content: sum },
    ];
    assert.equal((await verify(encodeS2(buildTar(files)))).config?.max_bytes, 9223372036854775807n);
  });

  it('reads every version of index.db, before or after the blocks', async () => {
    for (const version of [1, 2, 3, 4]) {
      const deleted = { index: 1, bytes: 84, first: 1, last: 3, deleted: [2] };
      const [firstBlock, secondBlock, index] = await buildTwoBlocksWithIndex({
        version,
        messages: 5,
        bytes: 210,
        subjects: [
          ['a.b', 4],
          ['a.c', 1],
        ],
        blocks: [deleted, { index: 2, bytes: 126, first: 4, last: 6 }],
      });
      const expected = { messages: 5, bytes: 210, firstSeq: 1n, lastSeq: 6n, exact: true };
      assert.deepEqual(await readCounts([firstBlock!, secondBlock!, index!], { max_msgs: 10 }), expected);
      assert.deepEqual(await readCounts([index!, firstBlock!, secondBlock!], { max_msgs: 10 }), expected);
    }
  });

  it('excludes messages whose removal by limits is recorded only in index.db', async () => {
    const files = await buildTwoBlocksWithIndex({
      messages: 2,
      bytes: 84,
      first: 5,
      blocks: [{ index: 2, bytes: 84, first: 5, last: 6 }],
    });
    assert.deepEqual(await readCounts(files), { messages: 2, bytes: 84, firstSeq: 5n, lastSeq: 6n, exact: true });
  });

  it('rebuilds the stream state from the message blocks if index.db is stale, as a server does', async () => {
    const rebuilt = { messages: 6, bytes: 252, firstSeq: 1n, lastSeq: 6n, exact: true };
    const [firstBlock, secondBlock] = await buildBlockFiles(createMessages(1, 3), createMessages(4, 3));
    const staleIndexChanges: Partial<TestIndex>[] = [
      { lastContent: firstBlock!.content as Uint8Array },
      {
        lastBlock: 1,
        lastContent: firstBlock!.content as Uint8Array,
        blocks: [{ index: 1, bytes: 126, first: 1, last: 3 }],
      },
      { bytes: 251 },
      { blocks: [], messages: 0 },
      { version: 5 },
    ];
    for (const change of staleIndexChanges)
      assert.deepEqual(await readCounts(await buildTwoBlocksWithIndex(change)), rebuilt, JSON.stringify(change));
    assert.deepEqual(await readCounts([firstBlock!, secondBlock!]), rebuilt);
    // A stale index can still record a last sequence that is in no block.
    const later = await buildTwoBlocksWithIndex({ last: 9, lastContent: firstBlock!.content as Uint8Array });
    assert.equal((await readCounts(later)).lastSeq, 9n);
    // Without a valid index, removals by limits are unknown, so the result is inexact.
    for (const config of [{ max_msgs: 5 }, { max_bytes: 9 }, { max_age: 1 }, { max_msgs_per_subject: 1 }]) {
      assert.equal((await readCounts([firstBlock!, secondBlock!], config)).exact, false);
      assert.equal((await readCounts(await buildTwoBlocksWithIndex(), config)).exact, true);
    }
    assert.equal((await readCounts([firstBlock!, secondBlock!], { max_msgs: -1, max_age: 0 })).exact, true);
  });

  it('rejects blocks whose sequences overlap or are out of order', async () => {
    const [one, two, three] = createMessages(1, 3);
    for (const blocks of [
      [createMessages(1, 3), createMessages(3, 3)],
      [createMessages(1, 3), [], createMessages(1, 3)],
      [[one!, three!], [two!]],
      [createMessages(4, 3), createMessages(1, 3)],
    ]) {
      await assert.rejects(verify(await buildArchive(await buildBlockFiles(...blocks))), {
        code: 'archiveDamaged',
        message: /block \d begins at sequence \d, but block 1 ends at \d/,
      });
    }
    const [first, second] = await buildBlockFiles(createMessages(1, 3), createMessages(4, 3));
    assert.equal((await readCounts([second!, first!])).messages, 6);
  });

  it('rejects a sequence that is in two blocks, even if index.db lists it once', async () => {
    const files = await buildBlockFiles(createMessages(1, 4), createMessages(4, 3));
    const index = (await buildTwoBlocksWithIndex())[2]!;
    assert.equal(await getVerificationErrorCode(await buildArchive([...files, index])), 'archiveDamaged');
  });

  it('reports the messages that index.db lists beyond the end of a block', async () => {
    const files = await buildBlockFiles(createMessages(1, 1), createMessages(4, 3));
    const summary = await verify(await buildArchive([...files, (await buildTwoBlocksWithIndex())[2]!]));
    assert.deepEqual(
      [summary.messages, summary.truncated, summary.index?.isMisleading],
      [4, { messages: 2, firstSeq: 2n, lastSeq: 3n }, true],
    );
  });

  it('rejects an up-to-date index.db that lists messages that are not in the blocks', async () => {
    const missing = await buildBlockFiles(createMessages(2, 2), createMessages(4, 3));
    const index = (await buildTwoBlocksWithIndex({ lastContent: missing[1]!.content as Uint8Array }))[2]!;
    assert.equal(await getVerificationErrorCode(await buildArchive([...missing, index])), 'archiveDamaged');
    const huge = { index: 2, bytes: 252, first: 1, last: 2 ** 52 };
    const overclaiming = await buildTwoBlocksWithIndex({ messages: 2 ** 52, last: 2 ** 52, blocks: [huge] });
    assert.equal(await getVerificationErrorCode(await buildArchive(overclaiming)), 'archiveDamaged');
  });

  it('rejects an index.db that has a flipped bit or is truncated', async () => {
    const files = await buildTwoBlocksWithIndex({
      messages: 5,
      bytes: 210,
      blocks: [
        { index: 1, bytes: 84, first: 1, last: 3, deleted: [2] },
        { index: 2, bytes: 126, first: 4, last: 6 },
      ],
    });
    const content = Buffer.from(files[2]!.content);
    const buildWithIndex = (changed: Buffer) =>
      buildArchive([...files.slice(0, 2), { path: 'msgs/index.db', content: changed }]);
    for (let at = 0; at < content.length; at += 3) {
      const changed = Buffer.from(content);
      changed[at]! ^= 1 << (at & 7);
      assert.equal(await getVerificationErrorCode(await buildWithIndex(changed)), 'archiveDamaged', `byte ${at}`);
      assert.equal(
        await getVerificationErrorCode(await buildWithIndex(content.subarray(0, at))),
        'archiveDamaged',
        `${at} bytes`,
      );
    }
  });

  it('excludes messages that a tombstone deletes, including those in earlier blocks', async () => {
    const later: TestRecord[] = [...createMessages(4, 1), { seq: 1, kind: 'tombstone' }, { seq: 4, kind: 'tombstone' }];
    const files = await buildBlockFiles(createMessages(1, 3), [...later, { seq: 1, kind: 'tombstone' }]);
    const summary = await verify(await buildArchive(files));
    assert.equal(summary.messages, 2);
    assert.deepEqual([summary.firstSeq, summary.lastSeq, summary.hasTombstones], [2n, 4n, true]);
    // The sizes of the deleted records are not tracked.
    assert.deepEqual([summary.exact, summary.bytes], [false, 168]);
  });

  it('distinguishes a purged stream from one that was never used', async () => {
    assert.deepEqual(await readCounts(await buildBlockFiles([])), {
      messages: 0,
      bytes: 0,
      firstSeq: 0n,
      lastSeq: 0n,
      exact: true,
    });
    assert.deepEqual(await readCounts([]), { messages: 0, bytes: 0, firstSeq: 0n, lastSeq: 0n, exact: true });
    const purged = await readCounts(await buildBlockFiles([{ seq: 50, kind: 'tombstone' }]));
    assert.deepEqual(purged, { messages: 0, bytes: 0, firstSeq: 51n, lastSeq: 50n, exact: true });
    const withFirstSeq = await readCounts(await buildBlockFiles([]), { first_seq: 1000 });
    assert.deepEqual(withFirstSeq, { messages: 0, bytes: 0, firstSeq: 1000n, lastSeq: 999n, exact: true });
  });

  it('reads deleted messages from the per-block index files of server 2.9', async () => {
    const content = await block('S', 1, createMessages(1, 5));
    const trusted = buildBlockIndexFile(1, content, { bytes: 126, first: 2, last: 5, deleted: [4] });
    const expected = { messages: 3, bytes: 126, firstSeq: 2n, lastSeq: 5n, exact: true };
    assert.deepEqual(await readCounts([trusted, toBlockFile(1, content)], { max_msgs: 3 }), expected);
    const fss = { path: 'msgs/1.fss', content: 'anything' };
    assert.deepEqual(await readCounts([trusted, fss, toBlockFile(1, content)], { max_msgs: 3 }), expected);

    // The block is newer than its index. The deletes still apply, and later messages are added.
    const older = buildBlockIndexFile(1, content.subarray(0, 168), { bytes: 84, first: 2, last: 4, deleted: [3] });
    const rebuilt = { messages: 3, bytes: 126, firstSeq: 2n, lastSeq: 5n };
    assert.deepEqual(await readCounts([older, toBlockFile(1, content)]), { ...rebuilt, exact: true });
    assert.deepEqual(await readCounts([older, toBlockFile(1, content)], { max_msgs: 3 }), { ...rebuilt, exact: false });

    // The index counts a delete before its first message that it does not list. The server trusts the count.
    const inconsistentIndex = buildBlockIndexFile(1, content, { bytes: 126, first: 2, last: 5, deleted: [2] });
    const counted = { messages: 3, bytes: 126, firstSeq: 2n, lastSeq: 5n, exact: false };
    assert.deepEqual(await readCounts([inconsistentIndex, toBlockFile(1, content)]), counted);

    const empty = buildBlockIndexFile(1, new Uint8Array(0), { bytes: 0, first: 51, last: 50 });
    assert.deepEqual(await readCounts([empty, toBlockFile(1, new Uint8Array(0))]), {
      messages: 0,
      bytes: 0,
      firstSeq: 51n,
      lastSeq: 50n,
      exact: true,
    });
  });

  it('rejects a 2.9 block index that claims too many messages, follows its block or is truncated', async () => {
    const content = await block('S', 1, createMessages(1, 3));
    const overclaiming = buildBlockIndexFile(1, content, { bytes: 168, first: 1, last: 4 });
    assert.equal(
      await getVerificationErrorCode(await buildArchive([overclaiming, toBlockFile(1, content)])),
      'archiveDamaged',
    );
    const validIndex = buildBlockIndexFile(1, content, { bytes: 126, first: 1, last: 3 });
    assert.equal(await getVerificationErrorCode(await buildArchive([validIndex, toBlockFile(1, content)])), undefined);
    assert.equal(
      await getVerificationErrorCode(await buildArchive([toBlockFile(1, content), validIndex])),
      'archiveDamaged',
    );
    for (let size = 0; size < validIndex.content.length; size++) {
      const truncatedIndex = { path: validIndex.path, content: validIndex.content.slice(0, size) };
      assert.equal(
        await getVerificationErrorCode(await buildArchive([truncatedIndex, toBlockFile(1, content)])),
        'archiveDamaged',
        `${size} bytes`,
      );
    }
  });

  it("reports the server's error text if the snapshot was aborted", async () => {
    const text = 'Could not read message block [3]: input/output error';
    const bytes = await buildArchive([
      ...(await buildBlockFiles(createMessages(1, 3))),
      { path: 'errors.txt', content: text },
    ]);
    await assert.rejects(verify(bytes, { stream: 'S' }), (error: { code: string; message: string }) => {
      assert.equal(error.code, 'archiveTruncated');
      assert.match(error.message, /stream "S"/);
      assert.ok(error.message.includes(text), error.message);
      return true;
    });
  });

  it('rejects the archive of another stream', async () => {
    const bytes = await buildArchive(await buildBlockFiles(createMessages(1, 3)));
    await assert.rejects(verify(bytes, { stream: 'T' }), { code: 'archiveMismatch' });
  });

  it('reads consumers written by a Windows server', async () => {
    const files = await buildConsumerFiles('S', 'NEW', idleConsumerState);
    const windows = files.map(({ path, content }) => ({ path: path.replaceAll('/', '\\'), content }));
    assert.deepEqual(
      (await verify(await buildArchive(windows))).consumers.map(({ name }) => name),
      ['NEW'],
    );
  });

  it('uses the folder name as the consumer name', async () => {
    const meta = await buildMetaFiles('S', { Created: '2022-03-08T00:00:00Z', Name: '', durable_name: 'old' }, 'old');
    const files = [...meta, { path: 'obs/old/o.dat', content: Uint8Array.from(idleConsumerState) }];
    assert.deepEqual((await verify(await buildArchive(files))).consumers[0]?.config, { durable_name: 'old' });
  });

  it('rejects missing, duplicate, misplaced, unknown and mismatched files', async () => {
    const [meta, sum] = (await buildStreamMetaFiles('S')) as [TestFile, TestFile];
    const [firstBlock] = (await buildBlockFiles(createMessages(1, 3))) as [TestFile];
    const [cMeta, cSum, cState] = (await buildConsumerFiles('S', 'c', idleConsumerState)) as [
      TestFile,
      TestFile,
      TestFile,
    ];
    const [otherMeta] = (await buildConsumerFiles('S', 'd', idleConsumerState)) as [TestFile];
    const path = (name: string): TestFile => ({ path: name, content: 'x' });
    const invalidCases: Record<string, TestFile[]> = {
      'no files': [],
      'no meta.inf': [sum, firstBlock],
      'no meta.sum': [meta, firstBlock],
      'a block first': [firstBlock, meta, sum],
      'a consumer first': [cMeta, meta, sum, cSum, cState],
      'a mismatched meta.sum': [meta, cSum, firstBlock],
      'a long meta.sum': [meta, { path: 'meta.sum', content: `${String(sum.content)}\n` }],
      'meta.inf twice': [meta, sum, meta],
      'a block twice': [meta, sum, firstBlock, firstBlock],
      'a consumer without meta.inf': [meta, sum, cSum, cState],
      'a consumer without meta.sum': [meta, sum, cMeta, cState],
      'a consumer without o.dat': [meta, sum, cMeta, cSum],
      'a consumer with the meta.sum of another consumer': [meta, sum, { ...otherMeta, path: cMeta.path }, cSum, cState],
      'a consumer with a mismatched name': [
        meta,
        sum,
        ...[cMeta, cSum, cState].map((file) => ({ ...file, path: file.path.replace('/c/', '/e/') })),
      ],
      'a block with a mismatched number': [meta, sum, { ...firstBlock, path: 'msgs/2.blk' }],
      'a bad o.dat': [meta, sum, cMeta, cSum, { path: cState.path, content: 'x' }],
      'a file outside the archive': [meta, sum, path('../etc/passwd')],
      'an absolute path': [meta, sum, path('/meta.inf')],
      'an unknown file': [meta, sum, path('msgs/thw.db')],
      'an unknown consumer file': [meta, sum, path('obs/c/x')],
      'a consumer in a nested folder': [meta, sum, path('obs/a/b/o.dat')],
      'meta.inf that is not JSON': [path('meta.inf'), sum],
      'meta.inf that is an array': [{ path: 'meta.inf', content: '[]' }, sum],
      'meta.inf without a name': [{ path: 'meta.inf', content: '{"name":7}' }, sum],
    };
    for (const [description, files] of Object.entries(invalidCases)) {
      const code = await getVerificationErrorCode(encodeS2(buildTar(files)));
      assert.equal(code, 'archiveDamaged', description);
    }
  });

  it('includes the file, record and offset in the error for a damaged record', async () => {
    const content = await block('S', 1, createMessages(1, 3));
    content[42 + 30]! ^= 1;
    const bytes = await buildArchive([toBlockFile(1, content)]);
    await assert.rejects(verify(bytes, { stream: 'S' }), (error: Error) => {
      assert.match(error.message, /^The archive of stream "S" is damaged: msgs\/1\.blk: .*byte 42, sequence 2,/);
      assert.match(error.message, /chunk 2, byte \d+ of the archive/);
      return true;
    });
  });
});
