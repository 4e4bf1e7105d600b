import { isPaused, pausedStreamError } from '../../../config/names/pausedSubject';
import type { AccountInfo, StreamConfig, StreamInfo } from '../../../model';
import type { JetStreamApi } from '../../../nats/api/jetstreamApi';
import { planIntakeWarnings } from '../../delete/intake/intakeWarnings';
import { checkClusterSize } from '../checks/checkClusterSize';
import { describeStreamPlacement } from '../checks/checkPlacement';
import { describeConsumerChanges } from './consumerChanges';
import { describeMessagesLost, findNewerMessages } from './messagesLost';
import { rejectPlanned, type PlannedStream, type RestoreRequest } from './restorePlan';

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

/** Returns the account's usage without these streams. Usage under tiered limits is unknown and is not adjusted. */
export function accountWithout(account: AccountInfo, streams: readonly StreamInfo[]): AccountInfo {
  const bytes = (storage: string) =>
    streams
      .filter(({ config }) => (config.storage ?? 'file') === storage)
      .reduce((sum, { config, state }) => sum + state.bytes * (config.num_replicas ?? 1), 0);
  return {
    ...account,
    storage: Math.max(0, account.storage - bytes('file')),
    memory: Math.max(0, account.memory - bytes('memory')),
    streams: account.streams - streams.length,
  };
}

/**
 * Converts a planned restore into a replacement of `live`, with warnings about the consequences.
 *
 * @param listed All listed streams of the account.
 */
export async function asReplacement(
  api: JetStreamApi,
  planned: PlannedStream,
  live: StreamInfo,
  listed: readonly StreamInfo[],
  { askServer, safetyFolder }: Pick<RestoreRequest, 'askServer' | 'safetyFolder'>,
): Promise<PlannedStream> {
  const { upload } = planned;
  if (planned.action !== 'restore' || upload === undefined) return { ...planned, exists: true };
  // The plans that check a safety backup or resolve an interrupted operation handle intake themselves.
  const isInternal = askServer === false && safetyFolder === undefined;
  if (!isInternal && isPaused(live.config)) return rejectPlanned(planned, pausedStreamError(live.config.name));
  const isPlacementVerified = !api.clustered || confirmsPlacement(live, upload.config);
  const tooSmall = isPlacementVerified ? undefined : checkClusterSize(upload.config, api, listed);
  if (tooSmall !== undefined) return rejectPlanned(planned, tooSmall);
  const newer = await findNewerMessages(api, live, upload);
  const consumers = await api.consumerListing(live.config.name);
  const intake = isInternal ? [] : await planIntakeWarnings(api, live.config);
  const consumerChanges = describeConsumerChanges(consumers, upload, newer.hasReusedSequences);
  const hasCosts = newer.count > 0 || newer.hasReusedSequences || consumerChanges.length > 0;
  return {
    ...planned,
    ...(hasCosts && { hasCosts }),
    action: 'replace',
    exists: true,
    ...(isPlacementVerified ? {} : { needsPlacementProbe: true }),
    warnings: [describeMessagesLost(live, newer), ...consumerChanges, ...intake, ...planned.warnings],
  };
}

/** Returns whether the servers that hold the existing stream are enough for the new configuration. */
function confirmsPlacement({ config, cluster }: StreamInfo, desired: StreamConfig): boolean {
  const online = 1 + (cluster?.replicas.filter(({ offline }) => !offline).length ?? 0);
  const isSameStorage = (desired.storage ?? 'file') === (config.storage ?? 'file');
  const isSamePlace =
    describeStreamPlacement(desired) === '' || describeStreamPlacement(desired) === describeStreamPlacement(config);
  return (desired.num_replicas ?? 1) <= online && isSameStorage && isSamePlace;
}
