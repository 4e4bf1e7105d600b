import type { PlainError } from '../errors';

/** The sequences from `first` to `last`, including both. They are decimal strings, because they can exceed 2^53. */
export interface LostRange {
  first: string;
  last: string;
}

export interface DamagedStoreFile {
  /** Path relative to the stream's folder, with forward slashes. */
  file: string;
  /** The end of a sentence about the file, such as `is missing`. */
  problem: string;
}

/** The losses and uncertainties of a salvaged stream. */
export interface SalvageFindings {
  /** Without a current index, a range can include messages that had been deleted. */
  lostSequences: LostRange[];
  /** Sequences of absent blocks, whose messages are lost unless a client had deleted them. Absent if there are none. */
  unexplainedSequences?: LostRange[];
  /** At most 100 files. */
  damagedFiles: DamagedStoreFile[];
  mayHaveDeletedMessages: boolean;
  /** `unverified` is a `meta.inf` that does not match its checksum. `derived` has only the stored subjects. */
  configurationFrom: 'store' | 'file' | 'backup' | 'unverified' | 'derived';
  /** All findings as sentences. Empty if nothing was lost or uncertain. */
  problems: string[];
}

export interface SalvagedStream extends SalvageFindings {
  name: string;
  /** Absent for a stream's folder outside a store. */
  account?: string;
  /** `inspected` is the outcome of a dry run. */
  outcome: 'salvaged' | 'inspected' | 'failed';
  messages: number;
  bytes: number;
  firstSeq: string;
  lastSeq: string;
  consumers: number;
  /** Present if a backup in the location has lost messages. `reason` is a clause that gives their number. */
  earlierBackup?: { directory: string; reason: string };
  error?: PlainError;
}

export interface SalvageResult {
  /** Absolute path of the folder or tar file that was read. */
  source: string;
  /** Names of all accounts that have streams in the source. */
  accounts: string[];
  /** The new backup set. Absent after a dry run, and if no stream was salvaged. */
  directory?: string;
  streams: SalvagedStream[];
  /** Sentences about parts of the source that could not be searched for streams. */
  problems: string[];
  /** Present if the source is the store of one server of a cluster. */
  isClusterMember?: true;
  seconds: number;
}
