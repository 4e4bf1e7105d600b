import type { BackupSetWriter } from '../../backupSet/write/writeSet';
import { isPaused, pausedStreamError } from '../../config/names/pausedSubject';
import { toBackupError, toPlainError, type BackupError } from '../../errors';
import type { ConsumerConfig, ConsumerSnapshot, StreamInfo } from '../../model';
import { requestsAtOnce, type JetStreamApi } from '../../nats/api/jetstreamApi';
import type { StreamBackupResult } from '../../results';
import { throwIfAborted } from '../../util/abort';
import { inParallel } from '../../util/inParallel';
import type { StreamBackup } from './backupManifest';
import { consumersOffline, withErrors } from './incompleteBackup';
import { hasNoConsumers } from '../run/hasNoConsumers';
import { unanswered } from '../run/unanswered';

export interface SelectedStreams {
  streams: StreamInfo[];
  /** Streams asked for, or known to the account, that could not be read; each with its failure. */
  unreachable: StreamBackupResult[];
  /** Others may have been left out, because streams came and went while they were listed. */
  unsure?: true;
}

/** The streams of a run, sorted by name: those asked for, else all of the account. */
export async function selectStreams(api: JetStreamApi, asked: string[] | undefined): Promise<SelectedStreams> {
  if (asked === undefined) {
    const listing = await api.listStreams();
    const unreachable = listing.missing.map((name) => failedStream(name, unanswered(name)));
    return { streams: listing.streams, unreachable, ...(listing.unsure ? { unsure: true } : {}) };
  }
  const streams: StreamInfo[] = [];
  const unreachable: StreamBackupResult[] = [];
  await inParallel([...new Set(asked)].sort(), requestsAtOnce, async (name) => {
    try {
      streams.push(await api.streamInfo(name));
    } catch (error) {
      unreachable.push(failedStream(name, toBackupError(error)));
    }
  });
  const byName = (a: string, b: string) => (a < b ? -1 : 1);
  streams.sort((a, b) => byName(a.config.name, b.config.name));
  return { streams, unreachable: unreachable.sort((a, b) => byName(a.name, b.name)) };
}

/** Most of the time of these goes by on the way to the server. */
const streamsAtOnce = 64;

/** Writes the configuration files of every stream. What cannot be read of one stream is that stream's failure. */
export async function writeConfigurations(
  set: BackupSetWriter,
  api: JetStreamApi,
  streams: StreamInfo[],
  withConsumers: boolean,
  signal: AbortSignal,
): Promise<StreamBackup[]> {
  return await inParallel(streams, streamsAtOnce, async (info) => {
    const name = info.config.name;
    try {
      throwIfAborted(signal, `The backup of stream ${name}`);
      if (isPaused(info.config)) throw pausedStreamError(name);
      const { consumers, missing: offlineConsumers } =
        withConsumers && !hasNoConsumers(api, info) ? await api.consumerListing(name) : { consumers: [], missing: [] };
      await set.writeConfiguration(name, info.config, durableConfigs(consumers));
      const result = { ...emptyResult(name), ...withErrors([consumersOffline(name, offlineConsumers)]) };
      return { result, info, consumers, offlineConsumers, missingConsumers: [] };
    } catch (thrown) {
      const error = toBackupError(thrown);
      if (error.code === 'diskFull' || error.code === 'fileAccess') throw error;
      return { result: failedStream(name, error), info, missingConsumers: [] };
    }
  });
}

/** A result before any message was read. */
export function emptyResult(name: string): StreamBackupResult {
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

export function failedStream(name: string, error: BackupError): StreamBackupResult {
  const outcome = error.code === 'cancelled' ? 'cancelled' : 'failed';
  return { ...emptyResult(name), outcome, error: toPlainError(error) };
}

/** Ephemeral consumers are a client's own affair: they have no file. */
export function durableConfigs(consumers: readonly ConsumerSnapshot[]): ConsumerConfig[] {
  return consumers.map((consumer) => consumer.config).filter((config) => config.durable_name !== undefined);
}
