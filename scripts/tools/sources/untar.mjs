import { entries } from 'tar';

/**
 * Returns the content of the first matching file in a `.tar.gz` archive. Throws if there is none.
 * @param {Buffer} archive
 * @param {(name: string) => boolean} matches
 * @returns {Promise<Buffer>}
 */
export async function readFileFromTar(archive, matches) {
  for await (const entry of entries(archive, { strict: true }))
    if (entry.type === 'File' && matches(entry.path)) return Buffer.from(await entry.bytes());
  throw new Error('the file is not in the tar archive');
}
