import { withoutTemporaryReaders } from '../../../config/names/isTemporaryReader';
import { originStreamNamesOf } from '../../../config/names/origins';
import { hasPlaceholderSubject, createPlaceholderSubjectError } from '../../../config/names/pausedSubject';
import { tierNameOf } from '../../../config/verdict/server/accountRules';
import type { AccountInfo, StreamConfig, StreamInfo } from '../../../model';
import type { JetStreamApi } from '../../../nats/api/jetstreamApi';
import { warnOfHomePlacement } from '../../safety/homePlacement';
import { planIntakeWarnings } from '../../safety/intakeWarnings';
import { listConsumersInUse } from '../../server/clientRestart';
import { checkClusterSize } from '../checks/checkClusterSize';
import { describeStreamPlacement } from '../checks/checkPlacement';
import { describeReusedSequences, findReusedSequences } from '../rewrite/nextSequence';
import { hasEquivalentV1, type UploadedStream } from './copyUpload';
import { describeConsumerChanges } from './effects/consumerChanges';
import type { ArchiveLookup } from './effects/archiveLookup';
import { countOlderMessages, describeMessagesLost, findNewerMessages } from './effects/messagesLost';
import { planEmptyReplacement } from './emptyReplacement';
import { rejectPlannedStream, type PlannedStream, type PlannedUpload, type RestoreRequest } from './restorePlan';
import { hasNote, toDetail, type PlanNote } from '../../run/planNotes';

/** Splits the listed streams into those that a backup replaces and those that are kept. */
export function partitionReplacedStreams(
  names: ReadonlySet<string>,
  streams: readonly StreamInfo[],
): { going: StreamInfo[]; staying: StreamInfo[] } {
  return {
    going: streams.filter(({ config }) => names.has(config.name)),
    staying: streams.filter(({ config }) => !names.has(config.name)),
  };
}

/** Returns the account's usage without these streams. */
export function subtractStreamUsage(account: AccountInfo, streams: readonly StreamInfo[]): AccountInfo {
  const subtract = (usage: Pick<AccountInfo, 'memory' | 'storage'>, removed: readonly StreamInfo[]) => {
    const usedBytesOf = (storage: string) =>
      removed
        .filter(({ config }) => (config.storage ?? 'file') === storage)
        .reduce((sum, { config, state }) => sum + state.bytes * (config.num_replicas ?? 1), 0);
    return {
      storage: Math.max(0, usage.storage - usedBytesOf('file')),
      memory: Math.max(0, usage.memory - usedBytesOf('memory')),
    };
  };
  const tierUsage = Object.entries(account.tierUsage ?? {}).map(([tier, usage]) => {
    const inTier = streams.filter(({ config }) => tierNameOf(config.num_replicas ?? 1) === tier);
    return [tier, { ...usage, ...subtract(usage, inTier) }] as const;
  });
  return {
    ...account,
    ...subtract(account, streams),
    ...(tierUsage.length > 0 && { tierUsage: Object.fromEntries(tierUsage) }),
    streams: account.streams - streams.length,
  };
}

/**
 * Converts a planned restore into a replacement of `live`, with warnings about the consequences.
 *
 * @param listed All listed streams of the account.
 * @param isEmpty Whether `live` has never held a message, and is to be deleted without a safety backup.
 */
export async function planReplacement(
  api: JetStreamApi,
  planned: PlannedStream,
  live: StreamInfo,
  listed: readonly StreamInfo[],
  { askServer, safetyFolder, hasCurrentSource, liveBackup, repairs, isRecreation, isTrial }: RestoreRequest,
  { isEmpty, lookup }: { isEmpty: boolean; lookup: ArchiveLookup },
): Promise<PlannedStream> {
  const { upload } = planned;
  if (planned.action !== 'restore' || upload === undefined) return { ...planned, exists: true };
  // Plans that check, cut or merge a safety backup, or resolve an interrupted operation, need no check for a placeholder
  // subject and no warnings about blocked publishers. Their callers handle both.
  const isInternal =
    (askServer === false || hasCurrentSource === true || liveBackup !== undefined) && safetyFolder === undefined;
  if (!isInternal && hasPlaceholderSubject(live.config))
    return rejectPlannedStream(planned, createPlaceholderSubjectError(live.config.name));
  const isPlacementVerified = !api.clustered || fitsExistingPlacement(live, upload.config);
  const clusterSizeError = isPlacementVerified ? undefined : checkClusterSize(upload.config, api, listed);
  if (clusterSizeError !== undefined) return rejectPlannedStream(planned, clusterSizeError);
  // The rest only describes the consequences, for which a paused stream's publishers should not wait.
  if (isTrial) return { ...planned, action: 'replace', exists: true };
  const consumers = await api.readConsumerListing(live.config.name);
  const lasting = withoutTemporaryReaders(consumers, live.config);
  const placementWarnings = warnOfHomePlacement(api, live, upload.config);
  const clientWarnings = isInternal ? [] : [...(await planIntakeWarnings(api, live.config)), ...placementWarnings];
  const replacement: PlannedStream = {
    ...planned,
    action: 'replace',
    exists: true,
    consumersInUse: listConsumersInUse(lasting.consumers),
    ...(isPlacementVerified ? {} : { needsPlacementProbe: true }),
    ...((live.cluster?.replicas.length ?? 0) > 0 && { isReplicated: true }),
  };
  if (planned.merge !== undefined) {
    const hasReaders =
      lasting.consumers.length < consumers.consumers.length ||
      hasNote(planned, 'owed') ||
      planned.merge.report.redelivered > 0 ||
      listed.some(({ config }) => originStreamNamesOf(config).includes(planned.name));
    const warnings = planned.warnings.map((each) =>
      !hasReaders && typeof each !== 'string' && each.kind === 'renumbered' ? toDetail(each.text) : each,
    );
    return {
      ...replacement,
      action: 'merge',
      warnings: [...warnings, ...warnOfReusedSequences(live, upload), ...clientWarnings],
    };
  }
  if (isRecreation) return { ...replacement, warnings: [...planned.warnings, ...placementWarnings] };
  if (isEmpty) {
    const empty = await planEmptyReplacement(
      api,
      live,
      consumers,
      upload,
      repairs?.get(planned.name)?.isRecreated === true,
    );
    return {
      ...replacement,
      ...empty,
      warnings: [...empty.warnings, ...clientWarnings, ...planned.warnings],
    };
  }
  const newerMessages = await findNewerMessages(api, live, upload);
  const consumerChanges = describeConsumerChanges(lasting, upload, newerMessages.hasReusedSequences);
  const { state } = live;
  // The source of a rollback is a current backup of this stream.
  const olderCount = hasCurrentSource ? 0 : await countOlderMessages(api, live, upload, newerMessages, lookup);
  const lostMessages = Math.min(state.messages, newerMessages.count + olderCount + (planned.filtered?.dropped ?? 0));
  const isEndUnknown =
    newerMessages.hasReusedSequences && planned.nextSequence?.isExact !== true && !upload.config.mirror;
  const deletionWarnings = hasCurrentSource === true ? [] : [describeMessagesLost(live, newerMessages, olderCount)];
  const sequenceWarnings = [...warnOfReusedSequences(live, upload), ...(isEndUnknown ? [describeUnknownEnd()] : [])];
  return {
    ...replacement,
    upload: canKeepIdentity(api, { ...planned, upload }, live) ? { ...upload, keptCreated: live.created } : upload,
    replaces: {
      state,
      created: live.created,
      lostMessages,
      changedConsumers: consumerChanges.count,
      rewoundConsumers: consumerChanges.rewoundCount,
      deletedConsumers: consumerChanges.deletedCount,
      consumers: [...consumers.consumers.map(({ name }) => name), ...consumers.missing],
    },
    warnings: [
      ...deletionWarnings,
      ...consumerChanges.warnings,
      ...sequenceWarnings,
      ...clientWarnings,
      ...planned.warnings,
    ],
  };
}

/** Returns whether the position of every sourcing stream stays valid, because the stream's own backup continues its sequences. */
function canKeepIdentity({ rules, clustered }: JetStreamApi, planned: UploadedStream, live: StreamInfo): boolean {
  const { config, source } = planned.upload;
  const isOwnBackup = planned.renamedFrom === undefined && source.manifestEntry?.sample?.['created'] === live.created;
  const isContinued = planned.nextSequence !== undefined && config.mirror === undefined && !planned.needsNewIdentity;
  return rules.identifiesSourcesByCreationTime && !clustered && isOwnBackup && isContinued && hasEquivalentV1(planned);
}

function describeUnknownEnd(): PlanNote {
  const text =
    'The stream may have used higher sequences before it was recreated or rewound. Restart the clients that have stayed ' +
    'connected since then, or they can miss new messages.';
  return { kind: 'unknownEnd', text };
}

function warnOfReusedSequences({ state }: StreamInfo, { config, summary }: PlannedUpload): PlanNote[] {
  const reused = findReusedSequences(config, { restored: summary.lastSeq, live: state.lastSeq });
  if (reused === undefined) return [];
  return [{ kind: 'reused', text: describeReusedSequences(config.name, reused) }];
}

/** Returns whether the servers that hold the existing stream are enough for the new configuration. */
function fitsExistingPlacement({ config, cluster }: StreamInfo, desired: StreamConfig): boolean {
  const online = 1 + (cluster?.replicas.filter(({ offline }) => !offline).length ?? 0);
  const isSameStorage = (desired.storage ?? 'file') === (config.storage ?? 'file');
  const isSamePlacement =
    describeStreamPlacement(desired) === '' || describeStreamPlacement(desired) === describeStreamPlacement(config);
  return (desired.num_replicas ?? 1) <= online && isSameStorage && isSamePlacement;
}
