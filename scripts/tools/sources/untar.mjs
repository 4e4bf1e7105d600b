import { list } from 'tar';

/**
 * Returns the content of the first matching file in a `.tar.gz` archive. Throws if there is none.
 * @param {Buffer} archive
 * @param {(name: string) => boolean} matches
 * @returns {Promise<Buffer>}
 */
export function readFileFromTar(archive, matches) {
  return new Promise((resolve, reject) => {
    const parser = list({
      strict: true,
      noResume: true,
      onReadEntry: (entry) => {
        if (entry.type === 'File' && matches(entry.path)) resolve(entry.concat());
        else entry.resume();
      },
    });
    parser.on('error', reject);
    parser.on('end', () => reject(new Error('the file is not in the tar archive')));
    parser.end(archive);
  });
}
