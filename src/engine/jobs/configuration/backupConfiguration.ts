import { basename, dirname, join } from 'node:path';
import { assertOutsideSets } from '../../backupSet/check/assertOutsideSets';
import { ConfigurationFiles, updateConfigurationFile } from '../../backupSet/configuration/configurationFolder';
import type { ConsumerStreamChoices } from '../../backupSet/configuration/inferConsumerStreams';
import { mayStoreMatches } from '../../backupSet/configuration/knownStreams';
import {
  findOrphanedConfigurations,
  removeConfirmedOrphans,
  type LiveNames,
  type OrphanedConfiguration,
} from '../../backupSet/configuration/orphanedConfigurations';
import { renameConfigurationFiles } from '../../backupSet/configuration/renameConfigurationFiles';
import { undoFolderName } from '../../backupSet/layout/layout';
import { withoutMark } from '../../config/fields/marks';
import { checkConsumerExclusion, isExcludedProblem } from '../../config/names/consumerExclusion';
import type { EntityName } from '../../config/names/entityKey';
import { createOmissionCheck, isInExportScope, type ExportScope } from '../../config/names/exportScope';
import { relatedStreamName } from '../../config/names/origins';
import { createPlaceholderSubjectError, hasPlaceholderSubject } from '../../config/names/pausedSubject';
import { isServerOwnedConsumer } from '../../config/names/serverOwned';
import { formatConfiguration } from '../../config/text/canonicalJson';
import { ConfigurationError } from '../../config/text/configurationError';
import { editKeepingComments } from '../../config/text/editKeepingComments';
import { withStreamName } from '../../config/text/streamFieldEdits';
import type { ServerDefaults } from '../../config/verdict/formatToMatch';
import { isBackupError, toBackupError, toPlainError, type PlainError } from '../../errors';
import type { ConnectionSettings, StreamConfig } from '../../model';
import { JetStreamApi, maxConcurrentApiRequests } from '../../nats/api/jetstreamApi';
import type { BackupConfigurationResult, GoneFile } from '../../results/configurationResults';
import type { StreamBackupResult } from '../../results/runResults';
import { isWithin } from '../../storage/address';
import { throwIfAborted } from '../../util/async/abort';
import { inParallel } from '../../util/async/inParallel';
import { checkStreamNames } from '../../util/existingName';
import { hasLoadingSubject } from '../../util/loadingSubject';
import { readSelectedStreams } from '../backup/backupStreams';
import { reportProgress, type OperationContext } from '../run/operationContext';
import { StreamCountMeter } from '../run/runMeter';
import { unavailableConsumerError } from '../server/findAssignedStream';
import { createLoadedStreamError } from '../server/loadedStreams';
import { ServerWatch } from '../server/serverWatch';
import { ExistingFiles } from './existingFiles';
import { createStreamHints } from './read/createStreamHints';
import { readConsumers, type LiveStream } from './read/readConsumers';
import { toSourceProblem } from './read/readSource';
import { ReplacedFiles } from './replacedFiles';
import { reviseFileText } from './reviseFileText';

export interface BackupConfigurationRequest extends ConsumerStreamChoices, ExportScope {
  settings: ConnectionSettings;
  /** Absolute path of the version-controlled folder. It is created if it does not exist. */
  directory: string;
  /** Absolute path of the folder for the copies of overwritten files. Default: `undo` next to `directory`. */
  undoFolder?: string | undefined;
  /** Streams to back up. Default: all streams in the account. */
  streams?: string[];
  /**
   * Files to remove, from `gone` of an earlier result. A file is kept if it has changed or if its stream or consumer exists
   * again. `true` removes every file whose stream or consumer does not exist, once the server has confirmed that.
   */
  removeGone?: boolean | readonly GoneFile[];
}

/** The state that the writes of one run share. */
interface SaveRun {
  files: ConfigurationFiles;
  existing: ExistingFiles;
  replaced: ReplacedFiles;
  server: ServerDefaults;
  /** Configurations of the saved streams, by name. */
  streams: ReadonlyMap<string, StreamConfig>;
  isOmitted: (entity: EntityName) => boolean;
  result: BackupConfigurationResult;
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
  checkConsumerExclusion(request);
  const { directory, undoFolder = defaultUndoFolderOf(directory) } = request;
  const hints = createStreamHints(request, ctx.signal);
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
    const { streams, unreachable } = await readSelectedStreams(api, request.streams);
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
    const listServerConsumers = async () =>
      new Map([...consumers, ...(request.streams ? await readOtherConsumerNames(api, consumers, ctx.signal) : [])]);
    const existing = await ExistingFiles.read(directory, { ...hints, listServerConsumers });
    const skipped = existing.skipped.filter((each) => !isExcludedProblem(each, request));
    if (skipped.length > 0) result.skipped = skipped.map(toSourceProblem);
    if (existing.warnings.length > 0) result.warnings = existing.warnings;
    const replaced = new ReplacedFiles(directory, undoFolder, existing);
    const account = await api.accountInfo().catch(() => undefined);
    const server = { version: api.rules.version, clustered: api.clustered, ...(account && { account }) };
    const configs = new Map(streams.map(({ config }) => [config.name, config]));
    const isOmitted = createOmissionCheck(request, (entity) => existing.has(entity));
    const run: SaveRun = { files, existing, replaced, server, streams: configs, isOmitted, result };
    const named = await recordInferredStreams(run, consumers);
    await inParallel(live, maxConcurrentWrites, async (stream) => {
      throwIfAborted(ctx.signal, 'The configuration backup');
      await writeStreamFiles(run, stream);
    });
    const moved = result.unchanged.filter((name) => renamed.has(name));
    const written = new Set([...result.written, ...moved, ...named]);
    result.written = [...written];
    result.unchanged = result.unchanged.filter((name) => !written.has(name));
    await handleOrphanedFiles(request, api, { streams: names, consumers }, replaced, result, ctx.signal);
    if (replaced.path !== undefined) result.replaced = replaced.path;
  } finally {
    await watch.close();
  }
  for (const list of [result.written, result.unchanged]) list.sort();
  return result;
}

/** Returns `undo` next to the folder, unless that is the folder itself. */
function defaultUndoFolderOf(directory: string): string {
  const isNameTaken = basename(directory).toLowerCase() === undoFolderName;
  return join(isNameTaken ? `${directory}-copies` : dirname(directory), undoFolderName);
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

/** Reads the durable consumer names of the streams that are not in `known`, as far as the user may list them. */
async function readOtherConsumerNames(
  api: JetStreamApi,
  known: LiveNames['consumers'],
  signal: AbortSignal,
): Promise<LiveNames['consumers']> {
  try {
    const others = (await api.listStreams()).streams.filter(({ config }) => !known.has(config.name));
    return collectConsumerNames(await readConsumers(api, others, signal));
  } catch (error) {
    if (isBackupError(error) && error.code === 'permissionDenied') return new Map();
    throw error;
  }
}

/**
 * Reports files whose stream or consumer no longer exists, and removes them if requested. An unresponsive stream or
 * consumer is not treated as deleted, because its name is still in `live`.
 */
async function handleOrphanedFiles(
  { directory, streams, removeGone, ...scope }: BackupConfigurationRequest,
  api: JetStreamApi,
  live: LiveNames,
  replaced: ReplacedFiles,
  result: BackupConfigurationResult,
  signal: AbortSignal,
): Promise<void> {
  const selectedStreams = streams === undefined ? undefined : new Set(streams);
  let orphans = (await findOrphanedConfigurations(directory, live, selectedStreams)).filter((file) =>
    isInExportScope(file, scope),
  );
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

/**
 * Adds `stream_name` to the consumer files whose stream could not be inferred again: because the user chose it, or
 * because this run adds the file of another stream. Runs before those files are written, so that an interrupted run
 * leaves no consumer file without a stream.
 *
 * @returns The names of the changed files.
 */
async function recordInferredStreams(run: SaveRun, consumers: LiveNames['consumers']): Promise<string[]> {
  const { existing, replaced, streams, isOmitted, result } = run;
  const added = [...streams.keys()].filter((stream) => !existing.has({ stream }) && !isOmitted({ stream }));
  const find = (stream: string) => streams.get(stream);
  const changed: string[] = [];
  for (const [name, each] of existing.inferred) {
    if (each.kind !== 'consumer' || each.inference === undefined) continue;
    const {
      stream,
      consumer,
      config,
      inference: { chosenBy, scope },
    } = each;
    const isChosen =
      chosenBy === 'answer' || (chosenBy === 'selected' && consumers.get(stream)?.has(consumer) === true);
    const becomesAmbiguous =
      chosenBy === 'filter'
        ? added.some((other) => mayStoreMatches(find(other), config, find))
        : scope !== undefined && isWithin(result.directory, scope) && added.some((other) => other !== stream);
    if (!isChosen && !becomesAmbiguous) continue;
    try {
      const file = { name, text: formatConfiguration('consumer', config) };
      const revise = (text: string) => withStreamName(text, stream);
      await updateConfigurationFile(result.directory, file, {
        revise,
        saveOriginal: (_, text) => replaced.saveOriginal(name, text),
      });
      changed.push(name, ...(await updateCopies(run, stream, file, revise)));
    } catch (thrown) {
      result.failed.push({ stream, consumer, error: toFileFailure(thrown) });
    }
  }
  return changed;
}

async function writeStreamFiles(run: SaveRun, { info, consumers, missing, error }: LiveStream): Promise<void> {
  const { files, existing, replaced, server, streams, isOmitted, result } = run;
  const config = withoutMark(info.config);
  const stream = config.name;
  if (hasPlaceholderSubject(config) || hasLoadingSubject(config)) {
    const closed = hasLoadingSubject(config) ? createLoadedStreamError(info) : createPlaceholderSubjectError(stream);
    result.failed.push({ stream, error: toPlainError(closed) });
    return;
  }
  if (error !== undefined) result.failed.push({ stream, error: toPlainError(error) });
  for (const consumer of missing.filter((name) => !isOmitted({ stream, consumer: name })))
    result.failed.push({ stream, consumer, error: toPlainError(unavailableConsumerError(stream, consumer)) });
  const configs = consumers.map((consumer) => withoutMark(consumer.config));
  const saveOriginal = (name: string, text: string) => replaced.saveOriginal(name, text);
  let streamFile = '';
  const origin = streams.get(relatedStreamName({ kind: 'stream', config }) ?? '');
  for (const generated of files.generateFiles(config, configs)) {
    const { name: defaultName, consumer } = generated;
    if (isOmitted({ stream, ...(consumer !== undefined && { consumer }) })) {
      streamFile ||= defaultName;
      continue;
    }
    const related = consumer === undefined ? origin : config;
    try {
      if (consumer === undefined) streamFile = await existing.chooseStreamFile(stream, defaultName);
      const name =
        consumer === undefined
          ? streamFile
          : await existing.chooseConsumerFile({ stream, consumer }, defaultName, streamFile);
      const revise = (text: string) =>
        reviseFileText({ name, text }, generated, { ...server, ...(related && { related }) });
      const written = await updateConfigurationFile(result.directory, { ...generated, name }, { revise, saveOriginal });
      (written ? result.written : result.unchanged).push(name);
      if (written) result.written.push(...(await updateCopies(run, stream, { ...generated, name }, revise)));
    } catch (thrown) {
      result.failed.push({ stream, error: toFileFailure(thrown) });
      // Without a stream file, the consumer files would belong to no stream or to the wrong one.
      if (streamFile === '') return;
    }
  }
}

/**
 * Repeats the change of a `.json` file in its equal copies, which would otherwise conflict with it. Their previous values are
 * already saved with that file.
 *
 * @returns The names of the changed copies.
 */
async function updateCopies(
  { existing, result }: SaveRun,
  stream: string,
  { name, text }: { name: string; text: string },
  revise: (text: string) => string,
): Promise<string[]> {
  const { directory } = result;
  const options = { revise: (copyText: string) => editKeepingComments(copyText, revise) };
  const changed: string[] = [];
  for (const copy of existing.listCopies(name)) {
    try {
      if (await updateConfigurationFile(directory, { name: copy, text }, options)) changed.push(copy);
    } catch (thrown) {
      const error = toFileFailure(thrown);
      const message = `${join(directory, copy)} was a copy of ${name}, and could not be updated with it. Keep only one of them. ${error.message}`;
      result.failed.push({ stream, error: { ...error, message } });
    }
  }
  return changed;
}

/** Returns the error of one unusable file. Throws any other error, because it would affect the remaining files too. */
function toFileFailure(thrown: unknown): PlainError {
  const isFileProblem = thrown instanceof ConfigurationError || (isBackupError(thrown) && thrown.code === 'notABackup');
  if (!isFileProblem) throw toBackupError(thrown);
  return toPlainError(thrown);
}

interface OrphanConfirmation {
  /** Files whose stream or consumer does not exist, according to the server. */
  confirmed: OrphanedConfiguration[];
  /** Files whose stream or consumer exists, although a listing omitted it. */
  existing: Set<OrphanedConfiguration>;
  /** Streams and consumers whose lookup failed. Their files are in neither `confirmed` nor `existing`. */
  failed: BackupConfigurationResult['failed'];
}

/**
 * Queries the server for each stream or consumer that was missing from a listing. A listing of several pages can skip
 * entries while others are deleted, and a cluster can report an outdated consumer count, so absence from a listing is
 * not enough to remove a file that the caller has not reviewed.
 */
async function confirmOrphans(api: JetStreamApi, files: readonly OrphanedConfiguration[]): Promise<OrphanConfirmation> {
  const outcomes = await inParallel(files, maxConcurrentApiRequests, (file) =>
    isMissing(api, file).catch(toBackupError),
  );
  const confirmation: OrphanConfirmation = { confirmed: [], existing: new Set(), failed: [] };
  for (const [index, file] of files.entries()) {
    const { stream, consumer } = file;
    const outcome = outcomes[index];
    if (outcome === true) confirmation.confirmed.push(file);
    else if (outcome === false) confirmation.existing.add(file);
    else
      confirmation.failed.push({ stream, ...(consumer !== undefined && { consumer }), error: toPlainError(outcome) });
  }
  return confirmation;
}

async function isMissing(api: JetStreamApi, { stream, consumer }: OrphanedConfiguration): Promise<boolean> {
  if ((await api.findStream(stream)) === undefined) return true;
  if (consumer === undefined) return false;
  const found = await api.findConsumer(stream, consumer);
  // Earlier releases also wrote files for the server's own consumers.
  return found === undefined || isServerOwnedConsumer(found.config);
}
