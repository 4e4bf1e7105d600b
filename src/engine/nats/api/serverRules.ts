import type { ArchiveFormat } from '../../model';
import { isAtLeast, minorOf } from '../../util/serverVersion';

/** What a transfer must know of the server it talks to. All of it follows from the version, and is decided only here. */
export interface ServerRules {
  version: string;
  /** The server is 2.minor; 0 for a version that cannot be read. */
  minor: number;
  /** The format of the snapshots it makes. */
  archiveFormat: ArchiveFormat;
  /** Restores archive V2; every server restores V1. */
  readsArchiveV2: boolean;
  /** Snapshot requests may name `window_size`; other servers ignore or refuse it (2.12.5+). */
  hasWindowSize: boolean;
  /** Streams in memory can be snapshotted (2.15+). */
  memorySnapshots: boolean;
  /** Limits and `max_age` remove nothing while a snapshot runs; purges and rollups still do (before 2.10). */
  snapshotSuspendsLimits: boolean;
  /** `500` without a text at the end of a snapshot proves nothing: a closed error channel won a race (2.12.5 to 2.14). */
  bareErrorEndsSnapshot: boolean;
  /** Understands tombstones in message blocks (2.10+); an older one takes them for messages. */
  readsTombstones: boolean;
  /**
   * Finds messages behind sequences that a block leaves out (2.9.21+). An older one counts the records from the block's
   * first, and reads none behind a gap. Servers make such blocks when they compact them: 2.4, and all from 2.10 on.
   */
  readsGaps: boolean;
  /** The newest version of `index.db` in an archive V1 that it takes; 0 where it takes none (before 2.10). */
  streamIndexVersion: number;
  restoreWindow: RestoreWindow;
  /** `max_msgs` and `max_bytes` remove nothing that is there already where `discard` is "new" (2.10+). */
  discardNewKeepsAll: boolean;
  /**
   * A server without a cluster is given one restore at a time, and nobody may make or delete a stream meanwhile (2.10+). When
   * a restore begins it goes through the account's streams without a lock; one that is added or removed at that moment, as by
   * another restore, ends the whole process with `concurrent map iteration and map write` (seen on 2.12.15, 2.14.9 and 2.15.2).
   */
  restoresAlone: boolean;
  /** It begins only with the first piece (2.15+), so that it can be asked for while another one is under way; before, at once. */
  restoresAskAhead: boolean;
  /**
   * While an archive V1 comes in, its size counts against the account's limit beside what its own `max_bytes` reserves
   * (2.10.27+ and 2.11.1+); before, nothing is checked.
   */
  restoreCountsMaxBytes: boolean;
  /** A request for a consumer may say whether it is to be made or changed (2.10+); older servers do either. */
  consumerActions: boolean;
  /** A consumer can be put at a sequence without a change of its configuration (2.14+). */
  consumerResets: boolean;
  /** Says of each source of a stream up to which sequence it was read (2.15+). */
  tellsSourcePositions: boolean;
  /**
   * A stream copies a source again from its first message once that is another stream of the same name (2.15+), which it
   * knows by the time of its creation: archive V2 does not hold it, V1 does.
   */
  sourcesAreKnownByAge: boolean;
  /** A source that gets another filter counts as a new one and begins at its `opt_start_seq` (2.10+). */
  sourcesAreKnownByFilter: boolean;
  /**
   * A source whose origin goes back gives nothing more up to the sequence that was read (2.12.8+); before, it goes on after
   * what the origin has when it is read again.
   */
  sourcesSkipWhatWasRead: boolean;
  /** A mirror whose origin goes back loses no more than the sequences that it has already (2.14+). */
  mirrorsKeepTheirPlace: boolean;
  /**
   * Where no server can take a replica, taking its peer out of the stream is refused and changes nothing (2.15+); before, the
   * stream loses the peer all the same.
   */
  refusedRemovalKeepsPeer: boolean;
  /** A server that was removed from the meta group and comes back is taken in again (up to 2.14). */
  removedServersReturn: boolean;
  /** A mirror becomes a stream of its own by an update that takes its `mirror` away (2.12+); before, none changes that. */
  mirrorsBecomeStreams: boolean;
  /** Who asks a leader to step down may name the next one (2.11+). */
  choosesLeader: boolean;
  /** A meta group that lost its quorum can be told to go on with the servers that are left (2.15+). */
  rescuesMeta: boolean;
  /** All streams of a server that still runs can be moved off it with one request (2.15+). */
  evacuatesServers: boolean;
  /** A restore that fails on the way leaves the part of the stream that has arrived (2.15+). */
  restoresLeaveParts: boolean;
  /** A restore of a V2 archive does not rebuild the duplicate window (seen on 2.15.2, fixed in 2.15.4 at the latest). */
  v2RestoreForgetsMessageIds: boolean;
  /** What a running snapshot holds back, as a sentence for people. */
  snapshotHoldsBack: string;
}

/** How much of an upload may be without an acknowledgement. */
export interface RestoreWindow {
  chunks: number;
  bytes: number;
  /** Bytes of one chunk, before the connection's `max_payload` is applied. */
  chunkSize: number;
}

/**
 * Below 2.12.6 a failing restore pushes a result for every chunk into a channel of one place; with three chunks on the
 * way the server's read loop hangs for ever, so two is the most. From 2.12.6 on the chunk handler pushes back over TCP.
 */
const oldWindow: RestoreWindow = { chunks: 2, bytes: 2 * 1024 * 1024, chunkSize: 1024 * 1024 };
const newWindow: RestoreWindow = { chunks: 64, bytes: 4 * 1024 * 1024, chunkSize: 256 * 1024 };

/** 2.minor of the servers that brought a new version of `index.db`, the first one first. */
const indexMinors = [10, 11, 12, 14];

/** The oldest server that has an `index.db` of this version; 0 is that before there was one. */
export function serverOfIndex(indexVersion: number): string {
  return `2.${[9, ...indexMinors][indexVersion] ?? indexMinors.at(-1)}.0`;
}

let lastRules: ServerRules | undefined;

/** Each of thousands of streams asks, and for the same version. */
export function serverRules(version: string): Readonly<ServerRules> {
  if (lastRules?.version !== version) lastRules = rulesOf(version);
  return lastRules;
}

function rulesOf(version: string): ServerRules {
  const since = (minor: number, patch = 0) => isAtLeast(version, minor, patch);
  return {
    version,
    minor: minorOf(version),
    archiveFormat: since(15) ? 'v2' : 'v1',
    readsArchiveV2: since(15),
    hasWindowSize: since(12, 5),
    memorySnapshots: since(15),
    bareErrorEndsSnapshot: since(12, 5) && !since(15),
    readsTombstones: since(10),
    snapshotSuspendsLimits: !since(10),
    readsGaps: since(9, 21),
    streamIndexVersion: indexMinors.filter((minor) => since(minor)).length,
    discardNewKeepsAll: since(10),
    restoresAlone: since(10),
    restoresAskAhead: since(15),
    restoreCountsMaxBytes: (since(10, 27) && !since(11)) || since(11, 1),
    consumerActions: since(10),
    consumerResets: since(14),
    tellsSourcePositions: since(15),
    sourcesAreKnownByAge: since(15),
    sourcesAreKnownByFilter: since(10),
    sourcesSkipWhatWasRead: since(12, 8),
    mirrorsKeepTheirPlace: since(14),
    refusedRemovalKeepsPeer: since(15),
    removedServersReturn: !since(15),
    mirrorsBecomeStreams: since(12),
    choosesLeader: since(11),
    rescuesMeta: since(15),
    evacuatesServers: since(15),
    restoresLeaveParts: since(15),
    v2RestoreForgetsMessageIds: since(15) && !since(15, 4),
    restoreWindow: since(12, 6) ? newWindow : oldWindow,
    snapshotHoldsBack: heldBack(version),
  };
}

/**
 * A chunk size that no server mistakes: below 2.12.5 a negative one ends the whole server and a huge one is honoured.
 * Later servers clamp to 1 KiB … 1 MiB themselves.
 */
export function clampChunkSize(bytes: number): number {
  return Math.min(1024 * 1024, Math.max(1024, Math.trunc(bytes)));
}

/** The window of 2.12.5 and later: 1 KiB … 32 MiB. */
export function clampWindowSize(bytes: number): number {
  return Math.min(32 * 1024 * 1024, Math.max(1024, Math.trunc(bytes)));
}

function heldBack(version: string): string {
  const since = (minor: number, patch = 0) => isAtLeast(version, minor, patch);
  if (since(15)) return 'Nothing is held back while a snapshot runs: publishing, deletes and limits go on.';
  if ((since(11, 12) && !since(12)) || since(12, 3)) {
    return 'Publishing, deletes and limits go on while a snapshot runs; a second snapshot of that stream is refused.';
  }
  if (since(10)) {
    return 'While a snapshot runs the server refuses to delete single messages of that stream; the rest goes on.';
  }
  return (
    'While a snapshot runs the server refuses to delete messages of that stream, and removes none by age, limit or ' +
    'acknowledgement until it ends; publishing goes on.'
  );
}
