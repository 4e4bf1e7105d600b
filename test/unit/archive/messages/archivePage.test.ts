import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { readArchivePage } from '../../../../src/engine/archive/messages/archivePage';
import { MessageIndexer } from '../../../../src/engine/archive/messages/messageIndex';
import { createArchiveVerifier } from '../../../../src/engine/archive/open';
import type { MessagePage } from '../../../../src/engine/results/messageResults';
import {
  block,
  toBlockFile,
  createMessages,
  buildV2Archive,
  encodeS2,
  createStateEntry,
  buildStreamMetaFiles,
  buildTar,
  type TestRecord,
} from '../makeArchive';

async function readPage(archive: Buffer): Promise<MessagePage> {
  const observer = new MessageIndexer();
  const verifier = createArchiveVerifier({ observer });
  verifier.write(archive);
  const read = (begin: number, end: number) => Readable.from([archive.subarray(begin, end)]);
  return await readArchivePage(observer.end(verifier.end()), { canSeek: true, read }, { limit: 20 });
}

async function buildTarWithBlocks(blocks: TestRecord[][], config: object = {}): Promise<Buffer> {
  const files = await buildStreamMetaFiles('S', config);
  for (const [at, records] of blocks.entries()) files.push(toBlockFile(at + 1, await block('S', at + 1, records)));
  return buildTar(files);
}

describe('readArchivePage', () => {
  it('returns exact 64-bit sequences and timestamps for any chunk size', async () => {
    const seq = 2n ** 60n + 1n;
    const time = 1795479819587654204n;
    const sent = { seq, time, headers: 'NATS/1.0\r\nK: v\r\n\r\n', body: 'hi' };
    const state = `{"messages":1,"bytes":0,"first_seq":1,"last_seq":${seq},"consumer_count":0}`;
    const v2 = buildV2Archive([
      { ...createStateEntry({}), body: state },
      { ...sent, name: 'a.b' },
    ]);
    const parts = { subject: 'a.b', headers: [['K', 'v']], body: Uint8Array.of(104, 105), bodySize: 2 };
    for (const plain of [await buildTarWithBlocks([[{ ...sent, subject: 'a.b' }]]), v2]) {
      for (let size = 1; size < 40; size++) {
        assert.deepEqual((await readPage(encodeS2(plain, size))).messages, [
          { seq, time: '2026-11-24T00:23:39.587654204Z', ...parts },
        ]);
      }
    }
  });

  it('lists messages from the block records if there is no index, and reports that removed messages may be included', async () => {
    const first: TestRecord[] = [
      ...createMessages(1, 2),
      { seq: 1, subject: 'a.b', body: 'again' },
      { seq: 3, kind: 'erased' },
      ...createMessages(4, 1),
    ];
    const page = await readPage(
      encodeS2(await buildTarWithBlocks([first, [{ seq: 2, kind: 'tombstone' }]], { max_msgs: 5 })),
    );
    assert.deepEqual(
      page.messages.map(({ body }) => Buffer.from(body).toString()),
      ['message 1', 'message 4'],
    );
    assert.equal(page.mayHaveRemoved, true);
  });

  it('rejects an archive whose blocks are out of order', async () => {
    await assert.rejects(
      readPage(encodeS2(await buildTarWithBlocks([createMessages(5, 1), createMessages(1, 1)]))),
      /message 1 is out of order/,
    );
  });
});
