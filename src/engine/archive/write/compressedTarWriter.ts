import { stringifyJson } from '../../util/json/losslessJson';
import type { ArchivedConsumer } from '../bytes/consumerState';
import { hash64, hashKeys } from '../bytes/highwayHash';
import { createTarPadding, tarBlockSize } from '../bytes/tarBlocks';
import type { ReusableBlock } from '../messages/reusableBlocks';
import type { S2Writer } from '../s2/writeS2';
import { buildTarFileHeaders } from '../v1/buildTarFileHeaders';
import { encodeConsumerState } from '../v1/consumerStateFile';
import { appendBlock, createCompressor } from './compressor';
import type { WriteBytes } from './streamContent';

/** Writes the files of a V1 archive as an S2-compressed tar stream. */
export class CompressedTarWriter {
  private readonly s2: S2Writer<void>;

  constructor(private readonly write: WriteBytes) {
    this.s2 = createCompressor(write);
  }

  /** Writes `meta.inf` and `meta.sum`. `folder` is empty or ends with a slash. */
  writeMeta(folder: string, meta: object, key: Uint8Array): void {
    const bytes = Buffer.from(stringifyJson(meta));
    this.writeFile(`${folder}meta.inf`, bytes);
    this.writeFile(`${folder}meta.sum`, Buffer.from(Buffer.from(hash64(key, bytes)).toString('hex')));
  }

  /** Writes the files of a consumer. It gets file storage, because a server ignores the saved state of a memory consumer. */
  writeConsumer(stream: string, { name, config, created, state }: ArchivedConsumer): void {
    const meta = { Created: created, Name: name, ...config, mem_storage: undefined };
    this.writeMeta(`obs/${name}/`, meta, hashKeys.consumer(stream, name));
    this.writeFile(`obs/${name}/o.dat`, encodeConsumerState(state));
  }

  writeFile(path: string, bytes: Uint8Array): void {
    for (const part of [...buildTarFileHeaders(path, bytes.length), bytes, createTarPadding(bytes.length)])
      this.s2.write(part);
  }

  async copyBlock(block: ReusableBlock): Promise<void> {
    for (const header of buildTarFileHeaders(`msgs/${block.number}.blk`, block.size)) this.s2.write(header);
    await appendBlock(block, this.s2, this.write);
    this.s2.write(createTarPadding(block.size));
  }

  /** Writes the buffered bytes without ending the tar. */
  flush(): void {
    this.s2.end();
  }

  end(): void {
    this.s2.write(new Uint8Array(2 * tarBlockSize));
    this.flush();
  }
}
