import type { MergedConsumers } from '../../archive/merge/mergeConsumers';
import type { FileIdentity } from '../../disk/archiveFile';
import type { ConsumerSnapshot, MessageFilter, SequenceRange, StreamConfig } from '../../model';
import type { MergeReport } from '../../results/runResults';
import type { IndexedArchive, MergedArchive, MirrorArchive } from './mergedArchive';
import type { RewriteTaskResult } from './rewriteTask';

/** A task that verifies a backup and a snapshot of the live stream, and writes and verifies an archive with the messages of both. */
export interface MergeTask {
  kind: 'mergeStream';
  stream: string;
  backup: MergedArchive;
  live: MergedArchive;
  mirror?: MirrorArchive | undefined;
  /** Creation time of the live stream. From 2.15 on, sourcing streams copy everything again if it changes. */
  created: string;
  /** See `RestoreRequest.isDeletedOriginal`. */
  isDeletedOriginal: boolean;
  /** Whether a repair found a fresh start. The backup's durable consumers then return, even if no message does. */
  isFresh: boolean;
  /** Whether the stream is a fresh KV bucket. */
  isBucket: boolean;
  /** The configuration of the result. */
  sent: StreamConfig;
  /** The backup's messages that may return. */
  filter: MessageFilter;
  /** The lowest sequence for the first renumbered message, or else for the next new one. */
  nextSeq: number;
  /** Whether a stream without messages ends with the last one that returns, instead of its own last sequence. */
  endsAtLastMessage: boolean;
  /** The user's name for the option that changes the configuration, for error messages. */
  configOption: string;
  /** Absolute path of the result, which must not exist yet. A partial file is not removed after a failure. */
  path: string;
  /** The archive of an {@link EarlierMerge}. */
  earlier?: { path: string; identity: FileIdentity | undefined; basis: MergeBasis | undefined } | undefined;
  /** Whether the task may share its worker. Default: false. */
  isSmall?: boolean;
}

/** A merge of the same backup with the same options, and the path of its archive, which the next merge takes over. */
export interface EarlierMerge {
  result: MergeTaskResult;
  path: string;
}

/** The conditions under which a merge has the same result again. */
export interface MergeBasis {
  /** Hash of the live stream's configuration, statistics and consumer states. */
  state: string;
  /** Hash of its messages. */
  messages: string;
  /** See `MergeLimits.nextExpiry`. */
  nextExpiry: number;
}

export interface MergeTaskResult extends Pick<MergedConsumers, 'effects' | 'backupOnly'> {
  /** The backup's archive. */
  original: IndexedArchive;
  /** The mirror's archive, if the task had one. */
  mirror?: IndexedArchive | undefined;
  /** Absent for a repeated merge, during which publishers may be waiting. */
  basis?: MergeBasis;
  report: MergeReport;
  /** The first ranges of the returning messages, by their sequences in the backup. */
  ranges: SequenceRange[];
  /** The new positions of the consumers that the snapshots omitted, and that the result therefore lacks too. */
  omittedConsumers: ConsumerSnapshot[];
  /** Undefined if the merge would change nothing. */
  written: Pick<RewriteTaskResult, 'copy' | 'state' | 'endsInGap'> | undefined;
}
