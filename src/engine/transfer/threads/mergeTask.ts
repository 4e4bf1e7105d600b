import type { ArchivedConsumer } from '../../archive/bytes/consumerState';
import type { MergedConsumers } from '../../archive/merge/mergeConsumers';
import type { MessageIndex } from '../../archive/messages/messageIndex';
import type { FileIdentity } from '../../disk/archiveFile';
import type {
  ArchiveSummary,
  ConsumerSnapshot,
  JsonObject,
  MessageFilter,
  SequenceRange,
  StreamConfig,
} from '../../model';
import type { MergeReport } from '../../results/runResults';
import type { RewriteTask, RewriteTaskResult } from './rewriteTask';

/** The result of verifying and indexing an archive. */
export interface IndexedArchive {
  summary: ArchiveSummary;
  identity: FileIdentity;
  index: MessageIndex;
  consumers: ArchivedConsumer[];
}

/** An archive to merge, and the facts that its backup set records about it. */
export interface MergedArchive extends Pick<RewriteTask, 'archivePath' | 'stream' | 'anyStream' | 'sha256'> {
  config: StreamConfig | undefined;
  state: JsonObject | undefined;
  omittedConsumers: readonly ConsumerSnapshot[];
  consumersAhead: readonly string[];
  /** An earlier verification of the archive, so that publishers do not wait for another one. */
  verified?: IndexedArchive | undefined;
}

/** A task that verifies a backup and a snapshot of the live stream, and writes and verifies an archive with the messages of both. */
export interface MergeTask {
  kind: 'mergeStream';
  stream: string;
  backup: MergedArchive;
  live: MergedArchive;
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
  /** Absent for a repeated merge, during which publishers may be waiting. */
  basis?: MergeBasis;
  report: MergeReport;
  /** The first ranges of the returning messages, by their sequences in the backup. */
  ranges: SequenceRange[];
  /** The new positions of the consumers that the snapshots omitted, and that the result therefore lacks too. */
  omittedConsumers: ConsumerSnapshot[];
  /** Undefined if the merge would change nothing. */
  written: Pick<RewriteTaskResult, 'copy' | 'state'> | undefined;
}
