import type { Catalog } from '../../catalog/catalog';
import type { LiveAccount } from '../../catalog/liveState';
import { BackupError } from '../../errors';
import type { JsonObject, StreamConfig, StreamInfo } from '../../model';
import type { JetStreamApi } from '../../nats/api/jetstreamApi';
import type { NextStep } from '../../nextStep';
import { hasLoadingSubject } from '../../util/loadingSubject';
import { countOf } from '../../util/text/format';

/** The stream in the backup that has the settings of a loaded stream. */
export interface LoadedStreamBackup {
  /** Path or address of the backup. Default: the stream's latest good restore point. */
  source?: string;
  lastSeq?: bigint;
  config?: JsonObject | undefined;
}

const restartAdvice =
  'Restart the server first, which loads all its consumers. Back up any memory streams before that, because a restart empties them.';

/** Creates the error for a stream whose skipped files a restore has loaded, with the steps that open it. */
export function createLoadedStreamError({ config, state }: StreamInfo, backup: LoadedStreamBackup = {}): BackupError {
  const { name } = config;
  const { source, lastSeq = 0n, config: saved = {} } = backup;
  const isMirror = saved['mirror'] !== undefined;
  const messages = countOf(state.messages, 'message');
  const problem =
    `Stream ${name} has the ${messages} up to sequence ${state.lastSeq} that the server had skipped at startup, ` +
    'and rejects publishers until it has its settings back. No backup was uploaded.';
  const step = (existing: 'update' | 'merge' | 'replace', goal: string): NextStep => ({
    kind: 'restore',
    ...(source !== undefined && { source }),
    streams: [name],
    existing,
    goal,
  });
  // See `sealEmptyLoad`.
  if (config.sealed === true) {
    const text =
      `Stream ${name} has ${messages} that an application published just as a restore sealed the empty stream, and rejects publishers. ` +
      'No backup was uploaded. Replace the stream, and then merge its safety backup to return those messages.';
    const goal = `restore ${name}, and move those messages to a safety backup`;
    return new BackupError('streamNotEmpty', text, { steps: [step('replace', goal)] });
  }
  // No update can turn a stream into a mirror.
  const steps = isMirror
    ? [step('replace', `make ${name} a mirror again, and move those messages to a safety backup`)]
    : [
        step('update', `open ${name} with the settings of its backup`),
        ...(state.lastSeq < lastSeq ? [step('merge', 'then add the messages that only the backup has')] : []),
      ];
  const text = saved['retention'] === 'interest' && !isMirror ? `${problem} ${restartAdvice}` : problem;
  return new BackupError('streamNotEmpty', text, { steps });
}

/** Returns the error of {@link createLoadedStreamError} for each loaded stream, by its name. */
export function listLoadedStreams({ streams }: LiveAccount, catalog: Catalog | undefined): [string, BackupError][] {
  return [...streams].flatMap(([name, info]): [string, BackupError][] => {
    if (info === undefined || !hasLoadingSubject(info.config)) return [];
    return [[name, createLoadedStreamError(info, { config: catalog?.histories.get(name)?.latest?.sample.config })]];
  });
}

/**
 * Returns the error for giving a loaded stream interest retention before its server has restarted. A server loads consumers only
 * at startup, and the stream would discard the messages of those that are newer than the backup.
 */
export function findEarlyOpeningError(
  api: JetStreamApi,
  live: StreamConfig,
  wanted: JsonObject,
): BackupError | undefined {
  if (wanted['retention'] !== 'interest' || !api.isHandledLocally || !hasLoadingSubject(live, api.server.serverId))
    return undefined;
  const text = `Stream ${live.name} cannot get interest retention yet, because that could delete the messages of a consumer that the server has not loaded. ${restartAdvice}`;
  return new BackupError('streamNotEmpty', text);
}
