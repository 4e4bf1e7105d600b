/**
 * Paths in backup locations. A path is either an absolute path on this computer or an address such as
 * `s3://bucket/prefix/name`. `basename` and `dirname` of `node:path` work on both kinds, but `join` and `resolve` would
 * turn an address into a local path.
 *
 * An address such as `s3://bucket~2026-03-01T10-00-00Z/prefix` names the object versions that were current at that time.
 * The time is part of the address, so that it stays with every path that is derived from it.
 */
import { dirname, join, resolve, sep } from 'node:path';
import { BackupError } from '../errors';

const scheme = 's3://';
const bucketPattern = /^([A-Za-z0-9][A-Za-z0-9._-]{1,254})(?:~(\d{4}-\d\d-\d\d)T(\d\d)-(\d\d)-(\d\d(?:\.\d{3})?)Z)?$/;

interface S3Address {
  bucket: string;
  /** Object key or prefix, without a slash at either end. Empty for the whole bucket. */
  key: string;
  /** Time of the versions to read, in milliseconds since 1970. Absent for the current objects. */
  asOf?: number;
}

/** Returns whether a path is in object storage. */
export function isRemote(path: string): boolean {
  return path.slice(0, scheme.length).toLowerCase() === scheme;
}

/** Returns whether a path is the given folder or is inside it. Both paths must be absolute or remote. */
export function isWithin(path: string, folder: string): boolean {
  const separator = isRemote(folder) ? '/' : sep;
  // Windows ignores case, and VS Code reports drive letters in lowercase.
  const fold = (text: string) => (separator === '/' ? text : text.replaceAll('/', sep).toLowerCase());
  const prefix = fold(folder);
  // The root of a drive already ends with a separator.
  return (fold(path) + separator).startsWith(prefix.endsWith(separator) ? prefix : prefix + separator);
}

/** Appends names, which may contain forward slashes, to a local or remote path. */
export function joinPath(folder: string, ...names: string[]): string {
  if (!isRemote(folder)) return join(folder, ...names);
  return [folder.replace(/\/+$/, ''), ...names.flatMap((name) => name.split('/')).filter(Boolean)].join('/');
}

/**
 * Returns the canonical form of a path: absolute if it is local, and without a trailing slash if it is remote.
 *
 * @throws BackupError `invalidOption` if an address is malformed.
 */
export function resolvePath(path: string): string {
  if (!isRemote(path)) return resolve(path);
  return withAsOf(path, parseS3Address(path).asOf);
}

/**
 * Returns the canonical address of the same objects as of a time or, without one, in their current state.
 *
 * @throws BackupError `invalidOption` if the address is malformed.
 */
export function withAsOf(address: string, time: number | undefined): string {
  if (time === undefined && asOfTimeOf(address) === undefined) return address;
  const { bucket, key } = parseS3Address(address);
  const suffix = time === undefined ? '' : `~${new Date(time).toISOString().replace('.000', '').replaceAll(':', '-')}`;
  return joinPath(scheme + bucket + suffix, key);
}

/** Returns the time that a path names, in milliseconds since 1970, or undefined for current or local files. */
export function asOfTimeOf(path: string): number | undefined {
  return isRemote(path) ? parseS3Address(path).asOf : undefined;
}

/**
 * Checks that a path that will be written does not name an earlier time.
 *
 * @throws BackupError `invalidOption`
 */
export function assertNotAsOf(path: string, option = 'directory'): void {
  if (asOfTimeOf(path) === undefined) return;
  const text = `${path} is read-only, because its address has a time. To write to the location, omit the ~ and the time after the bucket's name.`;
  throw new BackupError('invalidOption', text, { option });
}

/** Returns the folder that contains a path. A bucket is its own parent, like the root of a file system. */
export function parentOf(path: string): string {
  return isRemote(path) && parseS3Address(path).key === '' ? path : dirname(path);
}

/** Returns the deepest path that contains or equals each of the given paths. */
export function commonAncestor([first = '', ...others]: readonly string[]): string {
  let folder = first;
  const contains = (path: string) => isWithin(path, folder);
  while (!others.every(contains) && parentOf(folder) !== folder) folder = parentOf(folder);
  return folder;
}

/**
 * Returns the canonical form of an address that a user wrote, or undefined if the text is a local path.
 *
 * @throws BackupError `invalidOption` if the address is malformed.
 */
export function parseAddress(text: string): string | undefined {
  return isRemote(text) ? resolvePath(text) : undefined;
}

/**
 * Splits an address into its bucket and key. The key is taken literally, without percent-decoding, as the AWS CLI does.
 *
 * @throws BackupError `invalidOption`
 */
export function parseS3Address(address: string): S3Address {
  const [first = '', ...names] = address.slice(scheme.length).replace(/\/+$/, '').split('/');
  const [, bucket, day, ...clock] = bucketPattern.exec(first) ?? [];
  const asOf = day === undefined ? undefined : Date.parse(`${day}T${clock.join(':')}Z`);
  if (!isRemote(address) || bucket === undefined || Number.isNaN(asOf)) {
    // The address is not quoted, because it may contain credentials.
    const text =
      'The S3 address has no valid bucket name. Write it as s3://bucket/prefix, and specify the endpoint and the credentials separately.';
    throw new BackupError('invalidOption', text);
  }
  if (names.some((name) => /^\.{0,2}$/.test(name))) {
    const text = `The S3 address ${address} has an empty name, "." or "..". Write it as s3://bucket/prefix.`;
    throw new BackupError('invalidOption', text);
  }
  return { bucket, key: names.join('/'), ...(asOf !== undefined && { asOf }) };
}

/** The properties in which kinds of storage differ. Code outside `storage` depends on these, never on the kind. */
interface StorageTraits {
  /**
   * Whether the files are in this computer's file system. They can then be read in place, watched, linked, renamed and
   * moved to the trash, and they occupy its disk.
   */
  isOnDisk: boolean;
  /** Whether each request costs time and money, so that callers should send few and send them concurrently. */
  isMetered: boolean;
  /** Whether processes can exclude each other with locks, and can detect that the owner of a file has exited. */
  hasLocks: boolean;
}

const folderTraits: StorageTraits = { isOnDisk: true, isMetered: false, hasLocks: true };
const bucketTraits: StorageTraits = { isOnDisk: false, isMetered: true, hasLocks: false };

export function traitsOf(path: string): StorageTraits {
  return isRemote(path) ? bucketTraits : folderTraits;
}
