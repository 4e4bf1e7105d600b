import { dirname, join } from 'node:path';
import { ConfigurationFiles, updateConfigurationFile } from '../../backupSet/configuration/configurationFolder';
import { reportProgress, type OperationContext } from '../run/operationContext';
import { ExistingFiles } from './existingFiles';
import { renameConfigurationFiles } from '../../backupSet/configuration/renameConfigurationFiles';
import {
  findOrphanedConfigurations,
  removeConfirmedOrphans,
  type LiveNames,
} from '../../backupSet/configuration/orphanedConfigurations';
import { ReplacedFiles } from './replacedFiles';
import { assertOutsideSets } from '../../backupSet/check/assertOutsideSets';
import { undoFolderName } from '../../backupSet/layout/layout';
import { hasPlaceholderSubject, createPlaceholderSubjectError } from '../../config/names/pausedSubject';
import { ConfigurationError } from '../../config/text/configurationError';
import type { BackupConfigurationResult, GoneFile } from '../../results/configurationResults';
import { isBackupError, toBackupError, toPlainError } from '../../errors';
import type { ConnectionSettings } from '../../model';
import { JetStreamApi } from '../../nats/api/jetstreamApi';
import type { StreamBackupResult } from '../../results/runResults';
import { checkStreamNames } from '../../util/existingName';
import { inParallel } from '../../util/async/inParallel';
import { throwIfAborted } from '../../util/async/abort';
import { selectStreams } from '../backup/common/backupStreams';
import { ServerWatch } from '../run/serverWatch';
import { StreamCountMeter } from '../run/streamCountMeter';
import { confirmOrphans } from './confirmOrphans';
import { readConsumers, type LiveStream } from './read/readConsumers';
import { unavailableConsumerError } from '../run/streamAvailability';

export interface BackupConfigurationRequest {
  settings: ConnectionSettings;
  /** Absolute path of the version-controlled folder. It is created if it does not exist. */
  directory: string;
  /** Streams to back up. Default: all streams in the account. */
  streams?: string[];
  /**
   * Files to remove, from `gone` of an earlier result. A file is kept if it has changed or if its stream or consumer exists
   * again. `true` removes every file whose stream or consumer does not exist, once the server has confirmed that.
   */
  removeGone?: boolean | readonly GoneFile[];
}

const maxConcurrentWrites = 8;

/**
 * Writes the configuration of streams and durable consumers to a folder. Only changed files are written. A
 * file that was renamed or moved within the folder is updated in place.
 *
 * @throws BackupError `invalidOption` if the folder is inside a backup set; also if the run cannot start, or if the
 * disk is full or not writable.
 */
export async function backupConfiguration(
  request: BackupConfigurationRequest,
  ctx: OperationContext,
): Promise<BackupConfigurationResult> {
  checkStreamNames(request.streams);
  const { directory } = request;
  await assertOutsideSets(directory);
  const result: BackupConfigurationResult = {
    directory,
    written: [],
    unchanged: [],
    removed: [],
    gone: [],
    failed: [],
  };
  const watch = await ServerWatch.connect(request, ctx.signal);
  try {
    const api = await JetStreamApi.open(watch.connection);
    const { streams, unreachable } = await selectStreams(api, request.streams);
    for (const { name, error } of unreachable) if (error !== undefined) result.failed.push({ stream: name, error });
    const listed = [
      ...streams.map(({ config }) => config.name),
      ...unreachable.filter(mayExist).map(({ name }) => name),
    ];
    const names = new Set([...(await api.streamNames()), ...listed]);
    const meter = new StreamCountMeter('read', streams.length, (progress) => reportProgress(ctx, progress));
    const live = await readConsumers(api, streams, ctx.signal, () => meter.recordStreamDone());
    const files = new ConfigurationFiles(names);
    const consumers = collectConsumerNames(live);
    const renamed = await renameConfigurationFiles(directory, files.fileNameParts, consumers);
    const existing = await ExistingFiles.read(directory);
    const replaced = new ReplacedFiles(directory, join(dirname(directory), undoFolderName), existing);
    await inParallel(live, maxConcurrentWrites, async (stream) => {
      throwIfAborted(ctx.signal, 'The configuration backup');
      await writeStreamFiles(directory, files, existing, replaced, stream, result);
    });
    const moved = result.unchanged.filter((name) => renamed.has(name));
    result.written.push(...moved);
    result.unchanged = result.unchanged.filter((name) => !renamed.has(name));
    await handleOrphanedFiles(request, api, { streams: names, consumers }, replaced, result, ctx.signal);
    if (replaced.path !== undefined) {
      result.replaced = replaced.path;
      const text = `Previous versions of the overwritten or removed files are saved in ${replaced.path}`;
      ctx.emit({ kind: 'message', level: 'info', text });
    }
  } finally {
    await watch.close();
  }
  for (const list of [result.written, result.unchanged]) list.sort();
  return result;
}

/**
 * Returns whether a stream that could not be read may still exist, which is the case unless the server reported it as
 * not found.
 */
function mayExist({ error }: StreamBackupResult): boolean {
  return error?.code !== 'streamNotFound';
}

/** Returns the durable consumer names by stream, only for streams whose consumer list is complete. */
function collectConsumerNames(live: readonly LiveStream[]): Map<string, ReadonlySet<string>> {
  const read = live.filter(({ error, unsure }) => error === undefined && unsure === undefined);
  return new Map(
    read.map(({ info, consumers, missing }) => [
      info.config.name,
      new Set([...consumers.map(({ name }) => name), ...missing]),
    ]),
  );
}

/**
 * Reports files whose stream or consumer no longer exists, and removes them if requested. An unresponsive stream or
 * consumer is not treated as deleted, because its name is still in `live`.
 */
async function handleOrphanedFiles(
  { directory, streams, removeGone }: BackupConfigurationRequest,
  api: JetStreamApi,
  live: LiveNames,
  replaced: ReplacedFiles,
  result: BackupConfigurationResult,
  signal: AbortSignal,
): Promise<void> {
  const selectedStreams = streams === undefined ? undefined : new Set(streams);
  let orphans = await findOrphanedConfigurations(directory, live, selectedStreams);
  let toRemove = typeof removeGone === 'object' ? removeGone : [];
  if (removeGone === true) {
    const { confirmed, existing, failed } = await confirmOrphans(api, orphans);
    throwIfAborted(signal, 'The configuration backup');
    toRemove = confirmed;
    orphans = orphans.filter((file) => !existing.has(file));
    result.failed = result.failed.concat(failed);
  }
  const saveOriginal = (name: string, text: string) => replaced.saveOriginal(name, text);
  result.removed = await removeConfirmedOrphans(directory, orphans, toRemove, saveOriginal);
  const removed = new Set(result.removed);
  result.gone = orphans.filter(({ name }) => !removed.has(name)).map(({ name, sha256 }) => ({ name, sha256 }));
}

async function writeStreamFiles(
  directory: string,
  files: ConfigurationFiles,
  existing: ExistingFiles,
  replaced: ReplacedFiles,
  { info, consumers, missing, error }: LiveStream,
  result: BackupConfigurationResult,
): Promise<void> {
  const stream = info.config.name;
  if (hasPlaceholderSubject(info.config)) {
    result.failed.push({ stream, error: toPlainError(createPlaceholderSubjectError(stream)) });
    return;
  }
  if (error !== undefined) result.failed.push({ stream, error: toPlainError(error) });
  for (const consumer of missing)
    result.failed.push({ stream, consumer, error: toPlainError(unavailableConsumerError(stream, consumer)) });
  const configs = consumers.map((consumer) => consumer.config);
  const saveOriginal = (name: string, text: string) => replaced.saveOriginal(name, text);
  let streamFile = '';
  for (const { name: defaultName, text, consumer } of files.generateFiles(info.config, configs)) {
    try {
      if (consumer === undefined) streamFile = await existing.chooseStreamFile(stream, defaultName);
      const name =
        consumer === undefined
          ? streamFile
          : await existing.chooseConsumerFile({ stream, consumer }, defaultName, streamFile);
      const written = await updateConfigurationFile(directory, { name, text }, saveOriginal);
      (written ? result.written : result.unchanged).push(name);
    } catch (thrown) {
      const isFileProblem =
        thrown instanceof ConfigurationError || (isBackupError(thrown) && thrown.code === 'notABackup');
      if (!isFileProblem) throw toBackupError(thrown);
      result.failed.push({ stream, error: toPlainError(thrown) });
      // Without a stream file, the consumer files would belong to no stream or to the wrong one.
      if (streamFile === '') return;
    }
  }
}
