import assert from 'node:assert/strict';
import { adaptArchiveForServer } from '../../../src/engine/archive/adaptArchiveForServer';
import type { ArchiveSummary } from '../../../src/engine/model';
import {
  block,
  toBlockFile,
  buildConsumerFiles,
  buildIndexFile,
  createMessages,
  encodeS2,
  buildStreamMetaFiles,
  buildTar,
} from './makeArchive';
import { verify } from './verify';

const idleConsumerState = [22, 2, 0, 0, 0, 0, 0, 0];

/**
 * Builds an archive with messages 1 to 600 in two blocks. Most were removed by limits, which only the index records.
 */
async function buildLimitedArchive(chunkSize: number): Promise<Buffer> {
  const contents = [await block('S', 1, createMessages(1, 300)), await block('S', 2, createMessages(301, 300))];
  const deleted = Array.from({ length: 290 }, (_, i) => 306 + i);
  const index = await buildIndexFile('S', {
    messages: 13,
    bytes: 13 * 44,
    first: 298,
    last: 600,
    lastBlock: 2,
    lastContent: contents[1]!,
    subjects: [
      ['a.b', 11],
      ['a.once', 1],
      ['a.again', 1],
    ],
    blocks: [
      { index: 1, bytes: 3 * 44, first: 298, last: 300 },
      { index: 2, bytes: 10 * 44, first: 301, last: 600, deleted },
    ],
  });
  const blocks = contents.map((content, i) => toBlockFile(i + 1, content));
  const files = [
    ...(await buildStreamMetaFiles('S')),
    ...blocks,
    index,
    ...(await buildConsumerFiles('S', 'C', idleConsumerState)),
  ];
  return encodeS2(buildTar(files), chunkSize);
}

async function rewriteArchive(
  archive: Buffer,
  summary: ArchiveSummary,
  version: number,
  sliceSize: number,
): Promise<Buffer> {
  assert.ok(summary.index);
  const out: Uint8Array[] = [];
  const slices = (async function* () {
    for (let at = 0; at < archive.length; at += sliceSize)
      yield await Promise.resolve(archive.subarray(at, at + sliceSize));
  })();
  for await (const bytes of adaptArchiveForServer(slices, 'S', summary, version)) out.push(Buffer.from(bytes));
  return Buffer.concat(out);
}

describe('adapting an archive for an older server', () => {
  it('changes only the index version, for any chunk and slice boundaries', async () => {
    for (const [chunkSize, sliceSize] of [
      [1 << 20, 1 << 20],
      [100, 7],
      [513, 4099],
    ] as const) {
      const archive = await buildLimitedArchive(chunkSize);
      const summary = await verify(archive);
      assert.deepEqual([summary.messages, summary.exact, summary.index?.hides], [13, true, 587]);
      for (const version of [1, 2, 3]) {
        const older = await rewriteArchive(archive, summary, version, sliceSize);
        assert.equal(older.length, archive.length);
        assert.deepEqual(await verify(older), { ...summary, index: { ...summary.index, version } });
      }
    }
  });
});
