import { createHash } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { join, relative, sep } from 'node:path';
import type { RestorableStreamState } from '../support/streams/sampleStreams';
import { releaseCommits, unpackRelease } from './releaseArchives';
import type { Configurations, ServerContents } from './serverConfigurations';

export const recordFileName = 'record.json';
/** Subfolder of a fixture that holds the files written by the release. */
export const storedFolderName = 'stored';
/** Subfolder of the stored folder that holds one backup location for each incident. */
export const incidentsFolderName = 'incidents';
/** The only context in the location of an incident. */
export const incidentContext = 'prod';

/** A file or folder written by a release, and what a restore of it must produce. */
export interface StoredItem {
  /** For an increment, the folder name and message count of its base. */
  needs?: { name: string; messages: number };
  /** Description for test titles. */
  title: string;
  /**
   * Kind of item. An `undo` item holds configurations from before an update, so it is applied to a server on which they
   * differ.
   */
  kind: 'set' | 'tgz' | 'configurationFolder' | 'undo' | 'removedFiles';
  /** Path relative to the stored folder, with forward slashes. */
  path: string;
  /** Names of the streams whose messages the item holds. */
  streams: string[];
  /** Keys (`<stream>` or `<stream>/<consumer>`) of the configurations that the item holds. */
  configurations: string[];
  /** Contents of a stream that changes between items, when this item was written. Default: those of the fixture. */
  contents?: ServerContents;
}

/** A context with one set from before a stream's reset, one from after it, and the acceptance in `.catalog`. */
export interface StoredReset {
  context: string;
  stream: string;
  /** Time shortly after the acceptance, in Unix milliseconds. */
  recordedAt: number;
}

/** The state of a schedule after one failed backup. */
export interface StoredSchedule {
  path: string;
  schedule: { context: string; hours: number; directory: string; data: boolean };
  /** Time shortly after the failure, in Unix milliseconds. */
  recordedAt: number;
  problem: string;
}

/**
 * A location with an index and eight sets. The stream RECREATED was recreated after the second set, DELETED was deleted
 * after the fourth, and SHRUNK lost 30 of its 100 messages after the sixth. Nothing was accepted.
 */
export interface StoredLoss {
  path: string;
  /** Folder names of the sets, oldest first. */
  sets: string[];
  /** Time shortly after the last backup, in Unix milliseconds. */
  recordedAt: number;
}

/**
 * A location with a set from before the stream ORDERS was recreated, a set from after it, and the safety backup and the
 * records of the merge that repaired it. No backup followed the repair.
 */
export interface StoredRepair {
  path: string;
  /** Folder names of the two sets, oldest first. */
  sets: string[];
  /** Time shortly after the repair, in Unix milliseconds. */
  recordedAt: number;
}

/**
 * A location with two sets of the stream ORDERS. In the second, it has a limit per subject, a gap and the last sequence 5.
 * The stream was then rewound to the first, grew past that sequence, and was repaired before any backup saw the loss. The
 * backups named the server's JetStream domain, and the repair did not.
 */
export interface StoredRewind {
  path: string;
  /** Folder names of the two sets, oldest first. */
  sets: [string, string];
  /** Time shortly after the repair, in Unix milliseconds. */
  recordedAt: number;
}

/** A location whose catalog has the losses that a repair recorded before its first change. No backup followed. */
export interface StoredInterruptedRepair {
  path: string;
  /** Folder names of the sets, oldest first. The first has the lost messages. */
  sets: string[];
  /** Time shortly after the interruption, in Unix milliseconds. */
  recordedAt: number;
}

/** A location with two sets of the intact stream ORDERS. The manifest of the second has a finding with `isPrecaution`. */
export interface StoredPrecaution {
  path: string;
  /** Folder names of the two sets, oldest first. */
  sets: [string, string];
  /** Time shortly after the last backup, in Unix milliseconds. */
  recordedAt: number;
}

/** A location with two sets of the replicated interest stream ORDERS. The sample of the second has `short_leader`, and fewer messages. */
export interface StoredShortLeader {
  path: string;
  /** Folder names of the two sets, oldest first. */
  sets: [string, string];
  /** Time shortly after the last backup, in Unix milliseconds. */
  recordedAt: number;
}

/** A location with a backup of the stream ORDERS and of COPY, whose source got a marked start when both were restored. */
export interface StoredAddedStart {
  path: string;
  /** Configurations of the restored streams. */
  configurations: Configurations;
}

/** A location with a backup of the stream ORDERS, and a later set from a store in which message 5 was damaged. */
export interface StoredSalvage {
  path: string;
  /** Folder name of the backup. */
  backup: string;
  /** Folder name of the salvaged set. */
  salvaged: string;
  /** The stream without its damaged message. */
  stream: RestorableStreamState;
  /** Time shortly after the salvage, in Unix milliseconds. */
  recordedAt: number;
}

/** A location with a backup of ORDERS, and an assessment after the loss of the only server of its consumer `billing`. */
export interface StoredLostServer {
  path: string;
  /** Folder name of the backup, in which the consumer has acknowledged 3 of 5 messages. */
  set: string;
  /** Name of the lost server. */
  server: string;
  /** The steps that the runbook showed. */
  steps: { kind: string; number: number }[];
  /** Time shortly after the assessment, in Unix milliseconds. */
  recordedAt: number;
}

/** A location whose catalog has an observation that decides its status. */
export interface StoredObservation {
  path: string;
  /** Time shortly after the last operation, in Unix milliseconds. */
  recordedAt: number;
}

/** A location with a set that names its account, and the job of another context, which had no streams. */
export interface StoredAccounts {
  path: string;
  /** Name of the set's account. */
  owner: string;
  /** Name of the context that its job skipped. */
  skipped: string;
  /** Time shortly after the backup, in Unix milliseconds. */
  recordedAt: number;
}

/** A set of the memory stream CACHE, which was read through a consumer. */
export interface StoredMemorySet {
  path: string;
  stream: RestorableStreamState;
}

/** A location in the middle of a replace, merge, recreation or deletion of the stream ORDERS. */
export interface StoredOperation {
  path: string;
  /** The server's `host:port` in the operation's record. */
  address: string;
  /** Configuration of the stream with its placeholder subject. Absent if the stream was already deleted. */
  pausedConfig?: Configurations[string];
  /** Configuration of the verified, still closed upload of the oldest set. Absent if the upload had not started. */
  uploadConfig?: Configurations[string];
  /** Configurations of the fence and its consumer. Absent if the operation had no fence. */
  fence?: Record<'config' | 'consumer', Configurations[string]>;
  /** Names of the streams that were replaced together, each with its own record. Absent for a single operation. */
  wave?: string[];
  /** The other streams of the operation's run: one that it had restored, and one that it had not reached. */
  run?: { restored: string; unreached: string };
  /** Path of a set of the mirror COPY, which has messages that the stream has lost since its backup. `outcomes` omit that mirror. */
  mirror?: string;
  /** Contents of the server after each possible value of `--resolve`. */
  outcomes: Record<string, ServerContents>;
}

/** Expected contents of one fixture. */
export interface FixtureRecord extends ServerContents {
  commit: string;
  serverVersion: string;
  /** Result of `hashFolder` for the stored folder. */
  sha256: string;
  items: StoredItem[];
  schedule?: StoredSchedule;
  reset?: StoredReset;
  loss?: StoredLoss;
  repair?: StoredRepair;
  rewind?: StoredRewind;
  /** The repair found the queue JOBS recreated, and the queue MAILS missing. */
  interruptedRepair?: StoredInterruptedRepair;
  /** The repair found that the queue JOBS was recreated before the second set, which had only reported ORDERS. */
  interruptedLateRepair?: StoredInterruptedRepair;
  precaution?: StoredPrecaution;
  shortLeader?: StoredShortLeader;
  addedStart?: StoredAddedStart;
  lostServer?: StoredLostServer;
  /** A backup of the queue ORDERS failed, because the server had skipped its files. A restore loaded them, and they had none of the earlier set's messages. */
  loadedFiles?: StoredObservation;
  /** The restore of the missing stream ORDERS failed, because an application created it first. */
  awaitedStream?: StoredObservation;
  /** A backup missed the queue ORDERS, which was then restored from a salvaged set that had none of the earlier set's messages. */
  restoredSalvage?: StoredObservation;
  accounts?: StoredAccounts;
  memorySet?: StoredMemorySet;
  salvage?: StoredSalvage;
  operations?: StoredOperation[];
}

export interface Fixture {
  folder: string;
  record: FixtureRecord;
}

/** Returns every checked-in fixture with its absolute folder, oldest release first. */
export function readFixtures(): Fixture[] {
  return releaseCommits
    .map(unpackRelease)
    .flatMap(listSubfolders)
    .map((folder) => ({
      folder,
      record: JSON.parse(readFileSync(join(folder, recordFileName), 'utf8')) as FixtureRecord,
    }));
}

/** Returns one SHA-256 over the paths and contents of all files below a folder. */
export function hashFolder(folder: string): string {
  const paths = readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => toPortablePath(folder, join(entry.parentPath, entry.name)));
  const hash = createHash('sha256');
  for (const path of paths.sort()) hash.update(`${path}\0`).update(readFileSync(join(folder, path)));
  return hash.digest('hex');
}

/** Returns a path relative to `folder`, with forward slashes. */
export function toPortablePath(folder: string, path: string): string {
  return relative(folder, path).replaceAll(sep, '/');
}

function listSubfolders(folder: string): string[] {
  return readdirSync(folder, { withFileTypes: true })
    .filter((entry) => entry.isDirectory())
    .map(({ name }) => join(folder, name));
}
