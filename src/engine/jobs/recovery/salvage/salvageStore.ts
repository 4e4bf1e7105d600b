import { stat } from 'node:fs/promises';
import { relative, sep } from 'node:path';
import type { ConfigurationSource } from '../../../backupSet/configuration/configurationSource';
import { readConfigurations } from '../../../backupSet/sources/readConfigurations';
import { readCatalog } from '../../../catalog/catalogReader';
import { ignoreUnreadable } from '../../../catalog/logs/catalogFolder';
import { withFileErrors } from '../../../disk/fileError';
import {
  createUnpackedCopy,
  toPackedFileError,
  toPackedFilePaths,
  type UnpackedCopy,
} from '../../../disk/packed/unpackedCopy';
import { BackupError, endsBackupSet, isDamageCode, messageOf, toBackupError, toPlainError } from '../../../errors';
import type { StreamConfig } from '../../../model';
import { toStreamState } from '../../../nats/api/replies';
import type { TransferProgress } from '../../../progress';
import type { SalvagedStream, SalvageResult } from '../../../results/salvageResults';
import type { SubstituteConfiguration } from '../../../serverStore/salvage/salvageStream';
import type { SalvageTaskResult } from '../../../transfer/threads/salvageTask';
import { withWorkers } from '../../../transfer/threads/workerPool';
import { reportProgress, type OperationContext } from '../../run/operationContext';
import { RunMeter } from '../../run/runMeter';
import { SalvageSet } from './salvageSet';
import { selectStoredStreams, type SalvageRequest, type StoredStream } from './selectStoredStreams';

/**
 * Turns the store directory of a stopped server into a backup set, and continues after damage. Needs no server, and does
 * not change the source. A stream that fails is reported in the result and does not stop the others.
 *
 * @throws BackupError if the source has no single stopped store or the selection is invalid; `cancelled`, `diskFull`, or
 * an error of the storage. No set is left then.
 */
export async function salvageStore(request: SalvageRequest, ctx: OperationContext): Promise<SalvageResult> {
  const { source } = request;
  const isFolder = (await withFileErrors('read the store', source, () => stat(source))).isDirectory();
  if (isFolder) return await salvageFolder(source, request, ctx);
  const copy = await createUnpackedCopy(source, ctx.signal).catch((cause: unknown) => {
    if (!isDamageCode(toBackupError(cause).code)) throw cause;
    const text = `${source} is not a complete tar file. Specify the folder of a store. If it is a damaged tar file, unpack as much as possible with tar first.`;
    throw new BackupError('invalidOption', text, { cause, option: 'source' });
  });
  try {
    return nameTarFile(await salvageFolder(copy.folder, request, ctx, listSkippedEntries(copy)), copy);
  } catch (error) {
    throw toPackedFileError(copy, error);
  } finally {
    await copy.remove();
  }
}

async function salvageFolder(
  root: string,
  request: SalvageRequest,
  ctx: OperationContext,
  knownProblems: readonly string[] = [],
): Promise<SalvageResult> {
  const startedAt = new Date();
  const { signal } = ctx;
  const given = await readGivenConfigurations(request, signal);
  const {
    accounts,
    selected,
    problems: unsearched,
    hasRaftLogs,
  } = await selectStoredStreams(root, request, [...given.keys()], ctx);
  const problems = [...knownProblems, ...unsearched];
  const unconfigured = selected.flatMap(({ stream, hasConfiguration }) => (hasConfiguration ? [] : stream));
  const substitutes = await findSubstitutes(unconfigured, given, request, signal);
  const names = selected.map(({ stream }) => stream);
  const set = request.dryRun === true ? undefined : await SalvageSet.create(request, selected, startedAt, ctx);
  const meter = new RunMeter(
    'backup',
    names.map((name) => [name, 0]),
  );
  const streams: SalvagedStream[] = [];
  let isClusterMember = hasRaftLogs;
  try {
    await withWorkers(ctx, 'salvage', async (pool) => {
      for (const source of selected) {
        const { stream } = source;
        try {
          const folder = await set?.createStreamFolder(stream);
          const task = { stream, source, folder, substitute: substitutes.get(stream), encryption: set?.encryption };
          const onProgress = (progress: TransferProgress) => reportProgress(ctx, meter.report(progress));
          const salvaged = await pool.run({ kind: 'salvage', ...task }, onProgress, signal);
          await set?.add(salvaged);
          isClusterMember ||= Number(salvaged.config.num_replicas) > 1;
          streams.push(toSalvagedStream(source, salvaged));
        } catch (error) {
          if (endsBackupSet(toBackupError(error).code)) throw error;
          await set?.addFailure(stream, toPlainError(error));
          streams.push(toFailedStream(source, error));
        }
        reportProgress(ctx, meter.end(stream));
      }
    });
    const directory = await set?.finishOrDiscard(problems);
    const seconds = (Date.now() - startedAt.getTime()) / 1000;
    return {
      source: request.source,
      accounts,
      ...(directory !== undefined && { directory }),
      streams: directory === undefined ? streams : await addEarlierBackups(streams, startedAt, request, ctx),
      problems,
      ...(isClusterMember && { isClusterMember: true }),
      seconds,
    };
  } catch (error) {
    await set?.discard();
    throw error;
  }
}

/** Names the backups that have messages which the salvage has lost. Never throws, because the set is complete. */
async function addEarlierBackups(
  streams: SalvagedStream[],
  startedAt: Date,
  { backupFolder, context }: SalvageRequest,
  { signal, emit }: OperationContext,
): Promise<SalvagedStream[]> {
  if (streams.every(({ problems }) => problems.length === 0)) return streams;
  try {
    const { histories } = await readCatalog(backupFolder, context, { signal });
    return streams.map((stream) => {
      const loss = histories
        .get(stream.name)
        ?.partialLosses.find(({ salvaged }) => salvaged?.time === startedAt.getTime());
      return loss === undefined
        ? stream
        : { ...stream, earlierBackup: { directory: loss.before.set.directory, reason: loss.reason } };
    });
  } catch (error) {
    emit({
      kind: 'message',
      level: 'warning',
      text: `Could not compare the salvage with the backups: ${messageOf(error)}`,
    });
    return streams;
  }
}

function toSalvagedStream(
  { stream, account }: StoredStream,
  { state, consumers, findings, archive }: SalvageTaskResult,
): SalvagedStream {
  const { messages, bytes, firstSeq, lastSeq } = toStreamState(state);
  return {
    name: stream,
    ...(account !== undefined && { account }),
    outcome: archive === undefined ? 'inspected' : 'salvaged',
    messages,
    bytes,
    firstSeq: String(firstSeq),
    lastSeq: String(lastSeq),
    consumers: consumers.length,
    ...findings,
  };
}

function toFailedStream({ stream, account }: StoredStream, error: unknown): SalvagedStream {
  return {
    name: stream,
    ...(account !== undefined && { account }),
    outcome: 'failed',
    messages: 0,
    bytes: 0,
    firstSeq: '0',
    lastSeq: '0',
    consumers: 0,
    lostSequences: [],
    damagedFiles: [],
    mayHaveDeletedMessages: false,
    configurationFrom: 'store',
    problems: [],
    error: toPlainError(error),
  };
}

/** Describes the links that may stand for a stream or a part of one. */
function listSkippedEntries({ file, folder, skipped }: UnpackedCopy): string[] {
  return skipped
    .map(({ path }) => relative(folder, path))
    .filter((path) => path.split(sep).some((name) => ['jetstream', 'streams', 'msgs', 'obs'].includes(name)))
    .map(
      (path) =>
        `${path} in ${file} is a link or a special file, so its data is missing. Pack the store again with tar -h.`,
    );
}

/** Makes the texts of a result name the tar file instead of its temporary copy. */
function nameTarFile(result: SalvageResult, copy: UnpackedCopy): SalvageResult {
  const rename = (text: string) => toPackedFilePaths(copy, text);
  const streams = result.streams.map(({ error, ...stream }) => ({
    ...stream,
    ...(error && { error: { ...error, message: rename(error.message) } }),
  }));
  return { ...result, streams, problems: result.problems.map(rename) };
}

/**
 * Returns the stream configurations in the request's file or folder, by name.
 *
 * @throws BackupError if one cannot be read, or there is none.
 */
async function readGivenConfigurations(
  { config }: SalvageRequest,
  signal: AbortSignal,
): Promise<Map<string, StreamConfig>> {
  if (config === undefined) return new Map();
  const source = await readConfigurations(config, signal);
  if (source.problems[0] !== undefined) throw source.problems[0].error;
  const configs = streamConfigsOf(source);
  if (configs.size > 0) return configs;
  const text = `${config} has no configuration of a stream. Specify a stream's JSON file, or a folder of such files.`;
  throw new BackupError('invalidOption', text, { option: 'config' });
}

/**
 * Finds a configuration for each of these streams: the given one, or else that of its latest readable backup.
 *
 * @throws BackupError `cancelled`, or a failure of the store.
 */
async function findSubstitutes(
  streams: readonly string[],
  given: ReadonlyMap<string, StreamConfig>,
  { backupFolder, context }: SalvageRequest,
  signal: AbortSignal,
): Promise<Map<string, SubstituteConfiguration>> {
  const substitutes = new Map<string, SubstituteConfiguration>();
  for (const [name, config] of given) substitutes.set(name, { config, from: 'file' });
  if (streams.every((name) => substitutes.has(name))) return substitutes;
  for (const { directory, points } of (await readCatalog(backupFolder, context, { signal })).regularSets) {
    const needed = points.filter(({ stream }) => streams.includes(stream) && !substitutes.has(stream));
    const source =
      needed.length === 0 ? undefined : await readConfigurations(directory, signal).catch(ignoreUnreadable);
    for (const [name, config] of source === undefined ? [] : streamConfigsOf(source))
      if (!substitutes.has(name)) substitutes.set(name, { config, from: 'backup' });
  }
  return substitutes;
}

function streamConfigsOf({ configurations }: ConfigurationSource): Map<string, StreamConfig> {
  return new Map(configurations.flatMap((each) => (each.kind === 'stream' ? [[each.stream, each.config]] : [])));
}
