import { hash64 } from '../../unit/archive/makeArchive';
import type { SeededRandom } from './seededRandom';
import { mutateBytes, mutateJson, mutateOrder } from './mutateBytes';
import { mutateBlock } from './mutateBlock';

/** A file in a tar archive, with its raw extended and regular headers. */
export interface TarFile {
  extended: Buffer;
  header: Buffer;
  path: string;
  content: Buffer;
}

/**
 * Mutates a decompressed V1 archive. It usually recomputes the enclosing checksums, so that the mutation reaches the
 * innermost parser.
 */
export async function mutateTar(decompressed: Buffer, stream: string, random: SeededRandom): Promise<Buffer> {
  let files = parseTarFiles(decompressed);
  const file = random.pick(files);
  switch (random.intBelow(8)) {
    case 0:
      files = mutateOrder(files, random);
      break;
    case 1:
      file.header = withChecksum(mutateBytes(file.header, random));
      break;
    case 2:
      file.extended = Buffer.concat([
        file.extended.subarray(0, 512),
        fitToBlockSize(mutateBytes(file.extended.subarray(512), random), 512),
      ]);
      break;
    default:
      file.content = await mutateFile(file, stream, random);
  }
  if (!random.oneIn(4)) await repairChecksums(files, stream);
  return Buffer.concat([...files.flatMap(serializeTarFile), Buffer.alloc(1024)]);
}

async function mutateFile({ path, content }: TarFile, stream: string, random: SeededRandom): Promise<Buffer> {
  const [, block] = /^msgs\/(\d+)\.blk$/.exec(path) ?? [];
  if (block !== undefined && !random.oneIn(5)) return await mutateBlock(content, `${stream}-${block}`, random);
  return path.endsWith('meta.inf') ? mutateJson(content, random) : mutateBytes(content, random);
}

/**
 * Recomputes the values that a server verifies: the configuration checksums, the index hash, and the index's copy of
 * the last bytes of the last block.
 */
async function repairChecksums(files: TarFile[], stream: string): Promise<void> {
  const contentOf = (path: string) => files.find((file) => file.path === path)?.content;
  for (const file of files) {
    const [, folder] = /^(.*)meta\.sum$/.exec(file.path) ?? [];
    const meta = folder === undefined ? undefined : contentOf(`${folder}meta.inf`);
    if (meta !== undefined) {
      const consumer = folder?.split('/')[1];
      const sum = await hash64(consumer === undefined ? stream : `${stream}/${consumer}`, meta);
      file.content = Buffer.from(sum.toString('hex'));
    }
    if (file.path !== 'msgs/index.db' || file.content.length < 32) continue;
    const blocks = files.filter(({ path }) => path.endsWith('.blk'));
    const last = blocks.at(-1)?.content ?? Buffer.alloc(0);
    const index = Buffer.from(file.content);
    if (last.length >= 8) last.copy(index, index.length - 16, last.length - 8);
    (await hash64(stream, index.subarray(0, -8))).copy(index, index.length - 8);
    file.content = index;
  }
}

/** Parses a tar archive into its files, in archive order. */
export function parseTarFiles(decompressed: Buffer): TarFile[] {
  const files: TarFile[] = [];
  let extended = Buffer.alloc(0);
  for (let at = 0; decompressed[at] !== 0 && at < decompressed.length;) {
    const header = Buffer.from(decompressed.subarray(at, at + 512));
    const size = parseInt(header.toString('latin1', 124, 135), 8);
    const end = at + 512 + Math.ceil(size / 512) * 512;
    if (header.toString('latin1', 156, 157) === 'x') extended = Buffer.from(decompressed.subarray(at, end));
    else {
      const path = header.toString('latin1', 0, 100).replace(/\0.*$/s, '');
      files.push({ extended, header, path, content: Buffer.from(decompressed.subarray(at + 512, at + 512 + size)) });
    }
    at = end;
  }
  return files;
}

/** Serializes a file with its headers and zero padding to the end of its last block. */
export function serializeTarFile({ extended, header, content }: TarFile): Buffer[] {
  const resizedHeader = Buffer.from(header);
  resizedHeader.write(`${content.length.toString(8).padStart(11, '0')}\0`, 124, 'latin1');
  const size = parseInt(header.toString('latin1', 124, 135), 8);
  const isSizeUnchanged = size === content.length;
  return [
    extended,
    isSizeUnchanged ? header : withChecksum(resizedHeader),
    content,
    Buffer.alloc(-content.length & 511),
  ];
}

function withChecksum(changed: Buffer): Buffer {
  const header = fitToBlockSize(changed, 512);
  header.fill(' ', 148, 156);
  const sum = header.reduce((all, byte) => all + byte, 0);
  header.write(`${sum.toString(8).padStart(6, '0')}\0 `, 148, 'latin1');
  return header;
}

/** Truncates or zero-pads the bytes to a nonzero multiple of `size`. */
function fitToBlockSize(bytes: Buffer, size: number): Buffer {
  return Buffer.concat([bytes, Buffer.alloc(size)], Math.max(size, Math.floor(bytes.length / size) * size));
}
