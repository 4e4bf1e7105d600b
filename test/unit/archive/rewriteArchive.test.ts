import assert from 'node:assert/strict';
import { rewriteArchiveV1, convertToStoreTar } from '../../../src/engine/archive/applyStreamChanges';
import type { AddedConsumer } from '../../../src/engine/archive/v1/tarRewriter';
import { TarReader } from '../../../src/engine/archive/v1/tarReader';
import type { ArchiveSummary, StreamConfig } from '../../../src/engine/model';
import {
  block,
  toBlockFile,
  buildBlockIndexFile,
  buildConsumerFiles,
  buildIndexFile,
  buildMetaFiles,
  createMessages,
  encodeS2,
  buildStreamMetaFiles,
  buildTar,
  type TestFile,
} from './makeArchive';
import { verify } from './verify';

const idleConsumerState = [22, 2, 0, 0, 0, 0, 0, 0];
const longName = 'C'.repeat(150);

async function renameInSlices(name: string, archive: Uint8Array, slice: number): Promise<Buffer> {
  const out: Uint8Array[] = [];
  const slices = (async function* () {
    for (let at = 0; at < archive.length; at += slice) yield await Promise.resolve(archive.subarray(at, at + slice));
  })();
  for await (const bytes of rewriteArchiveV1(slices, name)) out.push(Buffer.from(bytes));
  return Buffer.concat(out);
}

/** Returns the tar for a data directory, and the paths of its files. */
async function buildStoreTar(
  archive: Uint8Array,
  config: StreamConfig,
  added: AddedConsumer[] = [],
): Promise<{ plain: Buffer; paths: string[] }> {
  const out: Uint8Array[] = [];
  const singleSlice = (async function* () {
    yield await Promise.resolve(archive);
  })();
  for await (const bytes of convertToStoreTar(singleSlice, { config, added })) out.push(bytes);
  const plain = Buffer.concat(out);
  const paths: string[] = [];
  const reader = new TarReader((path) => {
    paths.push(path);
    return { write: () => undefined, end: () => undefined };
  });
  reader.write(Buffer.from(plain));
  reader.end();
  return { plain, paths };
}

/** Builds two blocks and their index: messages 1 to 300, of which limits removed all but three, and 301 to 310. */
async function buildBlocksAndIndex(): Promise<{ blocks: TestFile[]; index: TestFile }> {
  const contents = [await block('S', 1, createMessages(1, 300)), await block('S', 2, createMessages(301, 10))];
  const size = 3 * 44 + 10 * 44;
  const index = await buildIndexFile('S', {
    messages: 13,
    bytes: size,
    first: 298,
    last: 310,
    lastBlock: 2,
    lastContent: contents[1]!,
    blocks: [
      { index: 1, bytes: 3 * 44, first: 298, last: 300 },
      { index: 2, bytes: 10 * 44, first: 301, last: 310 },
    ],
  });
  return { blocks: contents.map((content, i) => toBlockFile(i + 1, content)), index };
}

/** File orders that different server versions write. */
const fileOrders: Record<string, () => Promise<TestFile[]>> = {
  'its index after the blocks (2.10.21 and later)': async () => {
    const { blocks, index } = await buildBlocksAndIndex();
    return [...blocks, index];
  },
  'its index before the blocks (before 2.10.21)': async () => {
    const { blocks, index } = await buildBlocksAndIndex();
    return [index, ...blocks];
  },
  'an index before each block (2.9 and earlier)': async () => {
    const content = await block('S', 1, createMessages(1, 20));
    const state = { bytes: 18 * 40, first: 1, last: 20, deleted: [5, 6] };
    const index = buildBlockIndexFile(1, content, state);
    return [index, { path: 'msgs/1.fss', content: 'anything' }, toBlockFile(1, content)];
  },
};

/** Returns the summary without its archive sizes and offsets. */
function comparableSummary({ archiveBytes, uncompressedBytes, index, config, ...rest }: ArchiveSummary): object {
  assert.ok(archiveBytes > 0 && uncompressedBytes > 0);
  return { ...rest, ...config, index: [index?.version, index?.hides] };
}

describe('renaming a V1 archive', () => {
  for (const [orderName, files] of Object.entries(fileOrders)) {
    it(`preserves the contents of an archive with ${orderName}`, async () => {
      const consumers = [
        ...(await buildConsumerFiles('S', 'C', idleConsumerState)),
        ...(await buildConsumerFiles('S', longName, idleConsumerState)),
      ];
      const plain = buildTar([...(await buildStreamMetaFiles('S')), ...(await files()), ...consumers]);
      for (const [chunkSize, slice] of [
        [1 << 20, 1 << 20],
        [100, 7],
        [513, 4099],
      ] as const) {
        const archive = encodeS2(plain, chunkSize);
        const before = await verify(archive);
        for (const name of ['T', 'MUCH_LONGER'.repeat(20)]) {
          const after = await verify(await renameInSlices(name, archive, slice), { stream: name });
          assert.ok(before.exact);
          assert.deepEqual(comparableSummary(after), { ...comparableSummary(before), stream: name, name });
        }
      }
    });
  }
});

describe('convertToStoreTar', () => {
  it('replaces the stream configuration and caps the replica count of consumers', async () => {
    const meta = await buildStreamMetaFiles('S', { num_replicas: 3 });
    const fields = { Created: '2026-11-24T00:23:39.6Z', Name: 'C', name: 'C', num_replicas: 3 };
    const consumer = [
      ...(await buildMetaFiles('S', fields, 'C')),
      { path: 'obs/C/o.dat', content: Uint8Array.from(idleConsumerState) },
    ];
    const { blocks, index } = await buildBlocksAndIndex();
    const archive = encodeS2(buildTar([...meta, ...blocks, index, ...consumer]));
    const before = await verify(archive);
    const config = { ...before.config, name: 'S', num_replicas: 1, subjects: ['other'] };
    const after = await verify(encodeS2((await buildStoreTar(archive, config)).plain));
    assert.deepEqual(after.config, config);
    assert.deepEqual([after.created, after.messages, after.exact], [before.created, 13, true]);
    assert.deepEqual(
      after.consumers.map((each) => each.config),
      [{ name: 'C', num_replicas: 1 }],
    );
  });

  it('adds consumers that are not in the archive', async () => {
    const { blocks, index } = await buildBlocksAndIndex();
    const archive = encodeS2(
      buildTar([
        ...(await buildStreamMetaFiles('S')),
        ...blocks,
        index,
        ...(await buildConsumerFiles('S', 'C', idleConsumerState)),
      ]),
    );
    const before = await verify(archive);
    const names = ['D', 'ü'.repeat(120)];
    const after = { consumer: 7n, stream: 305n };
    const added = names.map((name) => ({ name, config: { durable_name: name, num_replicas: 3 }, after }));
    const { plain } = await buildStoreTar(archive, { name: 'S', num_replicas: 1 }, added);
    const { consumers } = await verify(encodeS2(plain));
    const position = { delivered: after, ackFloor: after, ackPending: 0, redelivered: 0 };
    const addedConsumers = names.map((name) => ({ name, config: { durable_name: name, num_replicas: 1 }, position }));
    assert.deepEqual(consumers, [...before.consumers, ...addedConsumers]);
  });

  it('converts backslashes in paths from a Windows server to slashes', async () => {
    for (const name of ['C', longName]) {
      const files = await buildConsumerFiles('S', name, idleConsumerState);
      const windows = files.map(({ path, content }) => ({ path: path.replaceAll('/', '\\'), content }));
      const archive = encodeS2(buildTar([...(await buildStreamMetaFiles('S')), ...windows]));
      const { plain, paths } = await buildStoreTar(archive, { name: 'S', subjects: ['a.>'] });
      assert.deepEqual(paths, ['meta.inf', 'meta.sum', ...files.map(({ path }) => path)]);
      assert.deepEqual(
        (await verify(encodeS2(plain))).consumers.map((each) => each.name),
        [name],
      );
    }
  });
});
