/**
 * What an assessment of an account's streams gives back: would each survive, what heals by itself and what does not. Plain
 * JSON, as in `results.ts`: sequences are decimal strings, times RFC 3339.
 */
import type { JsonObject } from './model';

import type { PlainError } from './errors';

/** What holds for a stream now. */
export type RecoveryVerdict =
  /** Every replica is there and current. */
  | 'healthy'
  /** Something is missing, and nobody has to do anything. */
  | 'healsByItself'
  /** A server of it is gone. Once that is removed, another one takes its place. */
  | 'waitsForPeerRemoval'
  /** A server of it is gone, and no other one can take its place. */
  | 'noFreeServer'
  /** Nothing of it can be reached; a verified backup holds it. */
  | 'restoreFromBackup'
  /** Nothing of it can be reached, and there is no backup; another stream has copied its messages. */
  | 'restoreFromMirror'
  /** Nothing of it can be reached, and nothing else holds its messages. */
  | 'noWayBack'
  /** It is as a restore that failed leaves it: to be cleaned up, or to be restored once more. */
  | 'leftByRestore'
  /**
   * It answers as if all was well, and has lost what its last verified backup holds: made anew by its application, or come
   * up empty elsewhere after its server was removed.
   */
  | 'behindBackup'
  /** It is there, but its server is too old for it and keeps it offline. Nothing is lost. */
  | 'needsNewerServer';

/** One replica of a stream, or a server's part in the meta group. */
export interface RecoveryPeer {
  server: string;
  /** `offline`: its server does not answer. */
  state: 'current' | 'lagging' | 'offline';
  /** Entries of the raft log that it lacks; present while it lags. */
  lag?: number;
  /** It lags because it takes no part, although its server is there. */
  silent?: true;
  /** When it was last heard of, where that is known. */
  offlineSince?: string;
  /** What this replica itself holds; only a system account can ask it. */
  holds?: HeldMessages;
}

/** A restore of which something may be left, by this machine's clock (RFC 3339). */
export interface FailedRestore {
  began: string;
  ended: string;
}

/** How a restore that failed leaves a stream in a cluster, until somebody deletes it. */
export type LeftByRestore = WhatIsLeft & {
  /** Of the stream, where there is one. */
  created?: string;
  /** The restore that left it, where it is known: else others may have done so, and `name` has another cause, too. */
  restore?: FailedRestore;
};

type WhatIsLeft =
  /**
   * Its name is assigned, and its server has no such stream. The same is seen while a server unpacks a big restore that was
   * sent, and where it cannot open the stream's files.
   */
  | { kind: 'name' }
  /** A part of the backup, which can be read and takes no message. */
  | { kind: 'partial'; messages: number }
  /**
   * A stream that takes messages and never had one. This server should have a replica of it, and never had; once it has
   * started anew it has one, and only who knows of the restore can tell.
   */
  | { kind: 'empty'; lacking?: string };

/** What became of what a failed restore left of a stream. */
export interface CleanedUpStream {
  name: string;
  /**
   * `removed`: it was deleted, and the name is free. `found`: it is there, and its deletion was not confirmed. `notFound`:
   * nothing shows that a failed restore left anything of this stream; nothing was done to it.
   */
  outcome: 'removed' | 'found' | 'notFound' | 'failed' | 'cancelled';
  left?: LeftByRestore;
  error?: PlainError;
}

export interface CleanUpRestoreResult {
  streams: CleanedUpStream[];
}

export interface HeldMessages {
  messages: number;
  firstSeq: string;
  lastSeq: string;
}

/** The messages of a stream, with the times that identify them. */
export interface MessageRange extends HeldMessages {
  /** Time of the first message. Absent if it is unknown or there is none. */
  firstTime?: string;
  /** Time of the newest message when the snapshot began. Absent if it is unknown or there is none. */
  lastTime?: string;
  /** Sequence of the message at `lastTime`, if later messages arrived during the snapshot. */
  lastTimeSeq?: string;
}

/** The contents of a stream, as reported by the server that answered for it. */
export interface StreamExtent extends HeldMessages {
  bytes: number;
  /** Time of the first message. Absent if the stream is empty. */
  firstTime?: string;
}

/** The operation before which a safety backup was taken. */
export type SafetyReason = 'replace' | 'delete' | 'purge' | 'deleteMessage' | 'deleteConsumer' | 'copy';

/** The restore point that recovers a stream: its latest good one or, while a reset is open, the last good one before that. */
export interface VerifiedBackup extends MessageRange {
  /** Absolute path of the set, to be used as the source of a restore. */
  directory: string;
  /** Start of the snapshot. */
  takenAt: string;
  /** Number of replicas in the stream's configuration. */
  replicas: number;
  /** Present if this is a safety backup, which is reported only if it is the stream's only copy. */
  safety?: SafetyReason;
  /** Present if the stream has since lost the messages of this backup, and the user has not accepted that. */
  reset?: StreamReset;
  /** The stream's last known state, if a restore, replace or purge changed it after this backup. */
  baseline?: MessageRange;
}

/** A loss of messages that normal operation does not explain: the stream was recreated, rewound or purged. */
export interface StreamReset {
  /** The evidence, as a clause, such as "it ends at sequence 0, but it had reached 500". */
  reason: string;
  /** When the reset was first recorded. Absent if only the live stream shows it so far. */
  seenAt?: string;
  /** Number of open resets of the stream. This one is the oldest. */
  count: number;
  /** The latest good restore point after the reset, if there is one. */
  latest?: VerifiedBackup;
}

export interface AcceptResetResult {
  /** Names of the streams whose resets were accepted. */
  streams: string[];
}

/** A stream that is known by its backups alone. */
export interface SavedStream {
  name: string;
  lastVerifiedBackup: VerifiedBackup;
}

/** A condition of automatic recovery: whether it is met, and what was seen. */
export interface RecoveryCondition {
  state: 'met' | 'notMet' | 'notKnown';
  /** In one sentence. */
  seen: string;
}

/** A stream recovers by itself from the loss of a server if all four are met. */
export interface RecoveryConditions {
  /** It has three replicas or more. */
  replicas: RecoveryCondition;
  /** Enough of them can be reached. */
  quorum: RecoveryCondition;
  /** A server without a replica of it can take one. */
  freeServer: RecoveryCondition;
  /** No server that is gone is still counted on. */
  peersRemoved: RecoveryCondition;
}

/** The command that acts on a verdict, by its id without `jetstream.`, and its options but the context and confirmations. */
export type RecoveryCommand =
  | { id: 'backupStream'; options: { streams: string[] } }
  | { id: 'changeStreams'; options: { streams: string[]; change: JsonObject } }
  /** From configuration files or a backup that a person knows. */
  | { id: 'restoreConfiguration'; options: { streams: string[]; updateStreams: true } }
  | { id: 'restoreStream'; options: { source: string; streams: string[]; existing?: 'replace' } }
  | { id: 'copyStream'; options: { streams: string[]; renameTo: string; existing?: 'replace'; config?: JsonObject } }
  /** A mirror takes the place of its origin: a copy of it with the name `as`, or itself where that is its own. */
  | { id: 'promoteMirror'; options: { stream: string; as: string } }
  | { id: 'cleanUpRestore'; options: { streams: string[] } }
  /** Without a stream: out of the meta group, which needs a system account. */
  | { id: 'removePeer'; options: { stream?: string; peer: string } };

/** One of several things to do, in their order. */
export interface GuidedStep {
  /** What to do, as a sentence. */
  text: string;
  /** In one sentence or two. */
  why?: string;
  /** Absent where no command does it. */
  command?: RecoveryCommand;
  /** Of a copy between two contexts: to that of the mirror's origin, or from there. */
  between?: 'toOrigin' | 'fromOrigin';
}

/** A mirror, as somebody sees it who may have to work on with it. */
export interface SeenMirror {
  name: string;
  /** Of the server that has it. */
  serverVersion: string;
  /** The name of the stream that it mirrors. */
  origin: string;
  /**
   * `there`: nothing is lost. `lost`: no server answers for it, and its name and subjects are still taken. `gone`: the account has no such stream.
   * `elsewhere`: it is in another account or domain, and cannot be asked.
   */
  originIs: 'there' | 'lost' | 'gone' | 'elsewhere';
  /** Where it is `elsewhere`: whether the mirror still hears of it. */
  hearsOrigin?: boolean;
  /** Messages that it is known to lack. */
  lag: number;
  lastSeq: string;
  /** Where it reads from, as configured. */
  mirror: JsonObject;
  /** It answers direct reads, which a stream of its own is told in another field. */
  isDirect: boolean;
  /** That the origin takes, or probably takes by the messages; none where nothing tells. */
  subjects: string[];
  /** Whether {@link subjects} are from the origin's configuration. */
  subjectsAreKnown: boolean;
}

/** What was seen of a stream. */
export interface SeenStream {
  name: string;
  /** As configured; where no server tells, as in its last verified backup, and 1 without one. */
  replicas: number;
  /** Absent where it has none, and on a server without a cluster. */
  leader?: string;
  /** Its replicas, the leader among them; none where no server could tell. */
  peers: RecoveryPeer[];
  /** While its replicas change: what that is at or waits for, in the server's words (2.14.7+). */
  change?: string;
  /** Absent where no server answered for it. */
  holds?: StreamExtent;
  /** When it was made; absent where nobody could tell. */
  created?: string;
  /** Placement: only servers of this cluster and with all of these tags take a replica. */
  placement?: { cluster?: string; tags?: string[] };
  /** Streams of this account that mirror all of it. Those of other accounts and domains are not seen. */
  mirrors: string[];
  /** Streams of this account that copy a part of it, or have it among their sources. */
  sourcedBy: string[];
  /** The stream of this account that it mirrors. */
  mirrorOf?: string;
  /**
   * Servers whose replicas call themselves current and hold something else than others: a backup then depends on who leads.
   * Only a system account can tell; absent for none.
   */
  differing?: string[];
  leftByRestore?: LeftByRestore;
  /** Why its server keeps it offline, in the server's words. */
  needsNewerServer?: string;
  lastVerifiedBackup?: VerifiedBackup;
}

export interface StreamRecovery extends SeenStream {
  /** The smallest majority of its replicas: so many must be reached. */
  quorumNeeded: number;
  /** How many of its replicas are current. */
  current: number;
  verdict: RecoveryVerdict;
  /** In one sentence or two. */
  why: string;
  /** Absent where there is nothing to do, or nothing that a command does. */
  command?: RecoveryCommand;
  conditions: RecoveryConditions;
}

export interface RecoveryServer {
  name: string;
  online: boolean;
  /** When it was last heard of, where that is known. */
  offlineSince?: string;
  /** This and what follows only a system account tells. */
  version?: string;
  cluster?: string;
  tags?: string[];
  /** Bytes of the files of its streams, and how many it may have. */
  storage?: { used: number; limit: number };
}

/** The group of all servers that decides over streams: without its quorum none is made, deleted, restored or moved. */
export interface MetaQuorum {
  /** A leader answers, so that the quorum is there. */
  held: boolean;
  /** This and what follows only a system account tells. */
  name?: string;
  leader?: string;
  /** How many servers it counts on, those that are gone included until they are removed. */
  size?: number;
  needed?: number;
  /** It was told to go on with fewer servers than a majority, which holds for five minutes (2.15+). */
  isRescued?: true;
  peers?: RecoveryPeer[];
  /** Other meta groups that answer the same system account, such as those of leaf nodes. */
  others?: string[];
}

/** What was seen of an account, which all verdicts follow from. */
export interface RecoveryPicture {
  context: string;
  /** The account of the context, as servers name it; absent where nobody tells. */
  account?: string;
  /** When it was looked at. */
  at: string;
  /** Of the server that answers. */
  serverVersion: string;
  clustered: boolean;
  /** Absent on a server without a cluster. */
  quorumOfMeta?: MetaQuorum;
  /** All servers with JetStream where a system account was asked; else those that some stream has a replica on. */
  servers: RecoveryServer[];
  /** Whether {@link servers} are all. */
  allServers: boolean;
  /** What could not be found out, each with the reason and the way to know it. */
  notKnown: string[];
  /** Streams that the server does not have, and verified backups do: lost, or deleted on purpose. Absent without any. */
  onlyInBackups?: SavedStream[];
}

export interface RecoveryReport extends RecoveryPicture {
  /** Sorted by name. */
  streams: StreamRecovery[];
}
