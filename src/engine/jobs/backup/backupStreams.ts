import type { BackupSetWriter } from '../../backupSet/write/writeSet';
import { listMissingConsumers, toSavedConfig, withoutMark } from '../../config/fields/marks';
import { hasPlaceholderSubject, createPlaceholderSubjectError } from '../../config/names/pausedSubject';
import { isUsersDurableConsumer } from '../../config/names/serverOwned';
import { isBackupError, skipUnlessCanceled, toBackupError, toPlainError, type BackupError } from '../../errors';
import type { ConsumerConfig, ConsumerListing, ConsumerSnapshot, StreamInfo } from '../../model';
import { maxConcurrentApiRequests, type JetStreamApi } from '../../nats/api/jetstreamApi';
import { orDenial } from '../../nats/api/orDenial';
import type { Emit } from '../../progress';
import type { StreamBackupResult } from '../../results/runResults';
import { throwIfAborted } from '../../util/async/abort';
import { inParallel } from '../../util/async/inParallel';
import { hasLoadingSubject } from '../../util/loadingSubject';
import { isStreamPattern, isStreamSelected, type StreamSelection } from '../../util/streamSelection';
import { findClosedStreamError, listClosedStreams } from '../journal/closedStreams';
import { reportUnmatchedSelection } from '../run/reportUnmatchedSelection';
import { findConsumersAhead } from '../server/consumersAhead';
import { listUnavailableStreams } from '../server/findAssignedStream';
import { hasNoConsumers } from '../server/hasNoConsumers';
import { createLoadedStreamError } from '../server/loadedStreams';
import { findShortLeader, shortLeaderError } from '../server/shortLeader';
import type { BackupRequest } from './backupRequest';
import type { StreamBackup } from './buildBackupManifest';
import { mergeIntoErrorField, offlineConsumersError } from './incompleteBackup';

export interface SelectedStreams {
  streams: StreamInfo[];
  /** Failed results for the requested or listed streams that could not be read. */
  unreachable: StreamBackupResult[];
  /** True if streams may have been omitted, because streams were created or deleted during the listing. */
  unsure?: true;
  /** The streams of the account that were listed but not selected. */
  unselected?: StreamInfo[];
}

/**
 * Returns the requested streams, or all streams of the account, sorted by name. A stream behind a fence is unreachable.
 *
 * @param isSafetyBackup Whether a requested stream may be behind the caller's own fence.
 */
export async function readSelectedStreams(
  api: JetStreamApi,
  requested: string[] | undefined,
  isSafetyBackup = false,
): Promise<SelectedStreams> {
  if (requested === undefined) {
    const listing = await api.listStreams();
    const errors = new Map([...listUnavailableStreams(listing), ...listClosedStreams(listing)]);
    const streams = listing.streams.filter(({ config }) => !errors.has(config.name));
    const unreachable = [...errors].map(([name, error]) => createFailedStreamResult(name, error));
    return { streams, unreachable, ...(listing.unsure ? { unsure: true } : {}) };
  }
  const streams: StreamInfo[] = [];
  const unreachable: StreamBackupResult[] = [];
  await inParallel([...new Set(requested)].sort(), maxConcurrentApiRequests, async (name) => {
    const found = await (isSafetyBackup ? api.streamInfo(name) : readOpenStream(api, name)).catch(toBackupError);
    if (isBackupError(found)) unreachable.push(createFailedStreamResult(name, found));
    else streams.push(found);
  });
  const byName = (a: string, b: string) => (a < b ? -1 : 1);
  streams.sort((a, b) => byName(a.config.name, b.config.name));
  return { streams, unreachable: unreachable.sort((a, b) => byName(a.name, b.name)) };
}

async function readOpenStream(api: JetStreamApi, name: string): Promise<StreamInfo> {
  const info = await api.streamInfo(name).catch(async (error: unknown) => {
    if (toBackupError(error).code !== 'streamNotFound') throw error;
    throw (await findClosedStreamError(api, name, undefined)) ?? error;
  });
  const closed = await findClosedStreamError(api, name, info);
  if (closed !== undefined) throw closed;
  return info;
}

/** Maximum number of streams read concurrently. Network latency dominates these requests. */
const maxConcurrentStreams = 64;

const noConsumers: ConsumerListing = { consumers: [], missing: [] };

/** Writes the configuration files of every stream. An error while reading a stream fails only that stream. */
export async function writeConfigurations(
  set: BackupSetWriter,
  api: JetStreamApi,
  streams: StreamInfo[],
  request: Pick<
    BackupRequest,
    'consumers' | 'data' | 'safety' | 'configBeforePause' | 'isForPlanning' | 'isForRollback'
  >,
  signal: AbortSignal,
): Promise<StreamBackup[]> {
  return await inParallel(streams, maxConcurrentStreams, async (listed) => {
    const live = request.configBeforePause ?? listed.config;
    // A backup that puts its stream back must keep the temporary values of an unfinished restore.
    let info = { ...listed, config: toSavedConfig(live, request.safety !== undefined || request.isForPlanning) };
    const name = info.config.name;
    try {
      throwIfAborted(signal, `The backup of stream ${name}`);
      if (hasPlaceholderSubject(info.config)) throw createPlaceholderSubjectError(name);
      if (hasLoadingSubject(info.config) && request.safety === undefined) throw createLoadedStreamError(info);
      const listing =
        request.consumers && !hasNoConsumers(api, info) ? await orDenial(api.readConsumerListing(name)) : noConsumers;
      if (isBackupError(listing) && !isListingOptional(api, info, request)) throw listing;
      const {
        consumers,
        missing: offlineConsumers,
        unresponsiveReaders = [],
      } = isBackupError(listing) ? noConsumers : listing;
      // With its own retention, the stream would lose the messages of those consumers as soon as it is restored.
      if (
        listMissingConsumers(
          live,
          consumers.map((each) => each.name),
        ).length > 0
      )
        info = { ...listed, config: live };
      const shortLeader =
        request.data && !request.isForPlanning
          ? await findShortLeader(api, info, request.consumers ? consumers : undefined).catch(skipUnlessCanceled)
          : undefined;
      if (shortLeader !== undefined && needsFullestCopy(request)) throw shortLeaderError(name, shortLeader);
      await set.writeConfiguration(
        name,
        info.config,
        request.isForPlanning ? [] : getDurableConsumerConfigs(consumers),
      );
      // The check concerns the live consumers, so its failure must not cost the stream its backup.
      const consumersAhead = await findConsumersAhead(api, info, consumers).catch(() => []);
      const result = {
        ...createEmptyStreamResult(name),
        ...(consumersAhead.length > 0 && { consumersAhead }),
        ...(shortLeader && { shortLeader }),
        ...mergeIntoErrorField([offlineConsumersError(name, offlineConsumers)]),
      };
      const denial = isBackupError(listing) && { listingDenial: listing.message };
      return { result, info, consumers, offlineConsumers, unresponsiveReaders, missingConsumers: [], ...denial };
    } catch (thrown) {
      const error = toBackupError(thrown);
      if (error.code === 'diskFull' || error.code === 'fileAccess') throw error;
      return { result: createFailedStreamResult(name, error), info, missingConsumers: [] };
    }
  });
}

/** Returns whether the change that follows a backup can remove messages that the stream's leader lacks, and may be stopped. */
function needsFullestCopy({ safety, isForRollback }: Pick<BackupRequest, 'safety' | 'isForRollback'>): boolean {
  return safety !== undefined && safety !== 'copy' && safety !== 'deleteMessage' && !isForRollback;
}

/**
 * Returns whether a backup can continue without listing a stream's consumers, because its snapshot contains them. A
 * safety backup never skips a check.
 */
function isListingOptional(
  { rules }: JetStreamApi,
  { config }: StreamInfo,
  { data, safety }: Pick<BackupRequest, 'data' | 'safety'>,
): boolean {
  return data && safety === undefined && (config.storage !== 'memory' || rules.supportsMemorySnapshots);
}

/** Returns the result of a stream before any message has been read. */
export function createEmptyStreamResult(name: string): StreamBackupResult {
  return {
    name,
    outcome: 'configurationOnly',
    messages: 0,
    bytes: 0,
    archiveBytes: 0,
    uncompressedBytes: 0,
    chunks: 0,
    verified: false,
    missingConsumers: [],
  };
}

/** Returns the basis for the result of a stream's archive: an empty result with the findings about the live consumers. */
export function createArchiveResult({
  result: { name, consumersAhead, shortLeader },
}: StreamBackup): StreamBackupResult {
  return {
    ...createEmptyStreamResult(name),
    ...(consumersAhead && { consumersAhead }),
    ...(shortLeader && { shortLeader }),
  };
}

export function createFailedStreamResult(name: string, error: BackupError): StreamBackupResult {
  const outcome = error.code === 'cancelled' ? 'cancelled' : 'failed';
  return { ...createEmptyStreamResult(name), outcome, error: toPlainError(error) };
}

/**
 * Returns the configurations of the user's durable consumers. Ephemeral consumers and those that the server owns get no
 * file.
 */
export function getDurableConsumerConfigs(consumers: readonly ConsumerSnapshot[]): ConsumerConfig[] {
  return consumers.map((consumer) => withoutMark(consumer.config)).filter(isUsersDurableConsumer);
}

/** Returns the account's streams that match a selection. A named stream that does not exist is reported as failed. */
export async function selectMatchingStreams(
  api: JetStreamApi,
  selection: StreamSelection,
  emit: Emit,
): Promise<SelectedStreams> {
  const account = await readSelectedStreams(api, undefined);
  const available = [...account.streams.map(({ config }) => config), ...account.unreachable].map(({ name }) => name);
  reportUnmatchedSelection(selection, available, emit);
  const streams = account.streams.filter(({ config }) => isStreamSelected(config.name, selection));
  const unreachable = account.unreachable.filter(({ name }) => isStreamSelected(name, selection));
  const listed = new Set([...streams.map(({ config }) => config.name), ...unreachable.map(({ name }) => name)]);
  const isUnlisted = (name: string) => !isStreamPattern(name) && !listed.has(name) && isStreamSelected(name, selection);
  const named = await readSelectedStreams(api, selection.streams?.filter(isUnlisted) ?? []);
  const unselected = account.streams.filter(({ config }) => !listed.has(config.name));
  return {
    ...account,
    streams: [...streams, ...named.streams],
    unreachable: [...unreachable, ...named.unreachable],
    unselected,
  };
}
