import { join } from 'node:path';
import { hashKeys } from '../../archive/bytes/highwayHash';
import { limits } from '../../archive/bytes/limits';
import { MetaFile, streamFromMeta } from '../../archive/bytes/metaFile';
import { readSmallFile } from '../../disk/readJson';

/**
 * Returns the name of the stream in a folder, which may have been renamed. Returns undefined if its `meta.inf` is damaged
 * or encrypted. Only workers decrypt, and the key of a stream depends on its name anyway.
 */
export async function readStreamName(folder: string): Promise<string | undefined> {
  const meta = new MetaFile('', (json) => hashKeys.stream(streamFromMeta(json).config.name));
  try {
    meta.setMeta(await readSmallFile(join(folder, 'meta.inf'), limits.metadata));
    meta.setSum(await readSmallFile(join(folder, 'meta.sum'), limits.metadata));
    return streamFromMeta(meta.requireVerifiedJson()).config.name;
  } catch {
    return undefined;
  }
}
