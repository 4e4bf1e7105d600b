import { createHash } from 'node:crypto';
import { posix } from 'node:path';
import { unzipSync } from 'fflate';
import { readFileFromTar } from './untar.mjs';

/**
 * @typedef {object} Release
 * @property {string} url URL of a `.zip` or `.tar.gz` archive.
 * @property {string} sums URL of the SHA-256 checksum list that includes the archive.
 */

/** Response timeout in milliseconds. It is short so that an unreachable host does not delay the fallback methods. */
const responseTimeoutMs = 6_000;
const bodyTimeoutMs = 300_000;

/**
 * Downloads a URL into memory. Throws if the host does not respond within six seconds, or if the body takes more than
 * five minutes.
 * @param {string} url
 * @returns {Promise<Buffer>}
 */
export async function download(url) {
  const abort = new AbortController();
  const abortWith = (/** @type {string} */ reason) => () => abort.abort(new Error(reason));
  let timer = setTimeout(abortWith(`no response within ${responseTimeoutMs / 1000} s`), responseTimeoutMs);
  try {
    const response = await fetch(url, { signal: abort.signal });
    clearTimeout(timer);
    timer = setTimeout(abortWith(`not complete within ${bodyTimeoutMs / 1000} s`), bodyTimeoutMs);
    if (!response.ok) throw new Error(`status ${response.status}`);
    return Buffer.from(await response.arrayBuffer());
  } catch (error) {
    throw new Error(`could not download ${url}: ${reasonOf(error)}`, { cause: error });
  } finally {
    clearTimeout(timer);
  }
}

/**
 * Downloads a release, checks its SHA-256, and returns the content of one file in it.
 * @param {Release} release
 * @param {string} fileName
 * @returns {Promise<Buffer>}
 */
export async function downloadProgram({ url, sums }, fileName) {
  return await readProgramFromArchive(url, await downloadAndVerify(url, sums), fileName);
}

/**
 * Returns the content of the file with the given name, in any folder of an archive.
 * @param {string} url URL of the archive, which ends with `.zip` or `.tar.gz`.
 * @param {Buffer} archive
 * @param {string} fileName
 * @returns {Promise<Buffer>}
 */
export async function readProgramFromArchive(url, archive, fileName) {
  const readFile = url.endsWith('.zip') ? readFileFromZip : readFileFromTar;
  return await readFile(archive, (name) => posix.basename(name) === fileName);
}

/**
 * @param {Buffer} zip
 * @param {(name: string) => boolean} matchesName
 */
function readFileFromZip(zip, matchesName) {
  const [content] = Object.values(unzipSync(zip, { filter: ({ name }) => matchesName(name) }));
  if (content === undefined) throw new Error('the file is not in the zip archive');
  return Buffer.from(content);
}

/**
 * Downloads a file and verifies it against a SHA-256 checksum list, whose lines have the form `<hex> <name>`.
 * @param {string} url
 * @param {string} sumsUrl
 */
async function downloadAndVerify(url, sumsUrl) {
  const name = url.slice(url.lastIndexOf('/') + 1);
  const sums = (await download(sumsUrl)).toString();
  const line = sums.split('\n').find((each) => each.trim().endsWith(name));
  const expectedChecksum = line?.trim().split(/\s+/)[0]?.toLowerCase();
  if (expectedChecksum === undefined) throw new Error(`${sumsUrl} does not list ${name}`);
  const bytes = await download(url);
  const actualChecksum = createHash('sha256').update(bytes).digest('hex');
  if (actualChecksum !== expectedChecksum)
    throw new Error(`the SHA-256 of ${url} is ${actualChecksum}, but ${sumsUrl} lists ${expectedChecksum}`);
  return bytes;
}

/**
 * Returns whether a host responds promptly and without a server error.
 * @param {string} url
 */
export async function isHostReachable(url) {
  try {
    const response = await fetch(url, { method: 'HEAD', signal: AbortSignal.timeout(responseTimeoutMs) });
    await response.body?.cancel();
    return response.status < 500;
  } catch {
    return false;
  }
}

/** @param {unknown} error */
function reasonOf(error) {
  if (!(error instanceof Error)) return String(error);
  return error.cause instanceof Error ? error.cause.message : error.message;
}
