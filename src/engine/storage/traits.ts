import { isRemote } from './address';

/** The properties in which kinds of storage differ. Code outside `storage` depends on these, never on the kind. */
export interface StorageTraits {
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
