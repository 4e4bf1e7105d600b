import { mayLoseFailedJobs } from '../../../archive/merge/failedJobs';
import type { SourceStream } from '../../../backupSet/read/source';
import { withOverrides } from '../../../config/fields/overrides';
import type { ArchiveSummary, StreamInfo } from '../../../model';
import type { JetStreamApi } from '../../../nats/api/jetstreamApi';
import { bigintOf } from '../../../nats/api/replies';
import type { ArchiveChanges } from '../../../transfer/threads/rewriteTask';
import { maxBigint } from '../../../util/bigintBounds';
import { exceedsMaxPayload } from '../../source/notRestorable';
import { chooseLastSequence, resolveNextSequence } from '../rewrite/nextSequence';
import { findBucketRename } from '../rewrite/renameBucket';
import { losesZeroOnReplica } from './effects/consumerRecreation';
import { mayEndAtLastMessage } from './effects/emptyEnd';
import type { Declarations } from './freshStreams';
import type { RestoreRequest } from './restorePlan';

/** The stream that an archive becomes. */
interface ArchiveTarget {
  name: string;
  /** The stream that is replaced, if there is one. */
  live: StreamInfo | undefined;
  declared?: Declarations | undefined;
  /** The last sequence that the existing followers have read. Default: 0. */
  followerEnd?: bigint | undefined;
  /** The names of the streams that have followers, on the server or in the backup. */
  followed: ReadonlySet<string>;
}

/**
 * Returns the changes that an archive needs before it is restored, or undefined if it needs none.
 *
 * @param summary The archive's summary, if it is already known.
 * @throws BackupError `invalidOption` if the stream cannot continue at the requested sequence.
 */
export function findArchiveChanges(
  {
    filter,
    renameBuckets,
    overrides,
    nextSequence,
    deletedLastSeq = 0n,
    deletedCreated,
    consumers: requested,
    isRecreation,
    hasCurrentSource,
    followsDeletion,
    isTrial,
    isDrill,
    mirrors,
  }: RestoreRequest,
  { rules, server }: Pick<JetStreamApi, 'rules' | 'server'>,
  source: SourceStream,
  { name, live, declared, followerEnd = 0n, followed }: ArchiveTarget,
  summary?: ArchiveSummary,
): ArchiveChanges | undefined {
  const { config = { name: source.name } } = source;
  const sent = withOverrides({ ...config, name }, overrides);
  const rename = renameBuckets === true ? findBucketRename(config, sent) : undefined;
  // If another server handles the restore, the connected server's limit is the best estimate of that server's.
  const isTooLarge =
    summary !== undefined && sent.storage !== 'memory' && exceedsMaxPayload(summary, server.maxPayload);
  // Only V1 keeps the creation time, by which sourcing streams recognize their origin, and only V2 restores into memory.
  const usesMemory = sent.storage === 'memory' || requested?.some((each) => each.mem_storage === true);
  const needsV1 = !rules.readsArchiveV2 || isTooLarge || (isRecreation && !usesMemory);
  const isReadable = !needsV1 || summary?.format !== 'v2';
  const backupLastSeq = summary?.lastSeq ?? findRecordedLastSequence(source);
  const lastSeq = chooseLastSequence(resolveNextSequence(nextSequence), sent, {
    backup: backupLastSeq,
    live: [deletedLastSeq, followerEnd].reduce(maxBigint, live?.state.lastSeq ?? 0n),
  });
  const isContinued = lastSeq > backupLastSeq;
  const isRedefined =
    requested !== undefined || (summary && declared?.differFrom([...summary.consumers, ...source.missingConsumers]));
  // Every copy gives such a consumer a position that the replicas keep.
  const losesPosition = summary?.consumers.some(
    (each) => summary.messages > 0 && losesZeroOnReplica(each, sent, rules),
  );
  // Another stream can have copies of batch headers, for example from a time when its server ignored them.
  const isAtomic = (summary?.config ?? config)['allow_atomic'] === true;
  // A snapshot before 2.15 can end inside a batch. The backup of a paused stream returns as it is.
  const omitsOpenBatch =
    isAtomic && filter?.until === undefined && !hasCurrentSource && !followsDeletion && !isTrial && !isDrill;
  const dropsMessages = filter !== undefined || (omitsOpenBatch && summary?.openBatch !== undefined);
  const mirror = mirrors?.get(name)?.archive;
  const hasOtherChanges =
    dropsMessages || (rename ?? mirror) !== undefined || !isReadable || isRedefined || losesPosition;
  const isNeeded = isContinued || hasOtherChanges;
  if (!isNeeded && !(summary && mayLoseFailedJobs(sent, summary))) return undefined;
  const consumers = requested ?? declared?.consumers;
  const continues = isRecreation && (deletedCreated ?? live?.created);
  const isRewound = nextSequence === 'backup' && filter?.until !== undefined && mayEndAtLastMessage(sent, followed);
  return {
    isOptional: !isNeeded && !isRecreation,
    isOnlyContinued: isContinued && !hasOtherChanges,
    ...(filter && { filter }),
    ...(omitsOpenBatch && { omitsOpenBatch }),
    ...(rename && { rename }),
    ...(mirror && { mirror }),
    ...(continues && { continues }),
    ...(consumers && { consumers }),
    ...(isContinued && { lastSeq }),
    ...(isRewound && { endsAtLastMessage: true }),
    ...(needsV1 && { format: 'v1' }),
    ...(isTooLarge && rules.readsArchiveV2 && !continues && { isNewStream: true }),
  };
}

/** Returns the last sequence that a backup states before it is read. The archive of a busy stream can end later. */
function findRecordedLastSequence({ manifestEntry, state }: SourceStream): bigint {
  return manifestEntry === undefined ? bigintOf(state?.['last_seq']) : BigInt(manifestEntry.lastSeq);
}
