import type {
  ConfigurationArchive,
  ConfigurationProblem,
  ConfigurationSource,
  FoundConfiguration,
  SourceConfiguration,
} from '../../../backupSet/configuration/configurationSource';
import { deduplicateConfigurations } from '../../../backupSet/configuration/deduplicateConfigurations';
import { inferConsumerStreams } from '../../../backupSet/configuration/inferConsumerStreams';
import type { SourceHints } from '../../../backupSet/sources/readConfigurations';
import { hasWrongReplicas } from '../../../config/fields/consumerSettings';
import { assertFieldSpelling, withOverrides, type RestoreOverrides } from '../../../config/fields/overrides';
import {
  checkConsumerExclusion,
  isExcludedConsumer,
  isExcludedProblem,
  type ConsumerExclusion,
} from '../../../config/names/consumerExclusion';
import { isServerOwnedConsumer } from '../../../config/names/serverOwned';
import { BackupError, toBackupError, toPlainError } from '../../../errors';
import type { ArchiveSummary } from '../../../model';
import type { Advice } from '../../../nextStep';
import type { SourceProblem } from '../../../results/configurationResults';
import { commonAncestor } from '../../../storage/address';
import { WorkerPool } from '../../../transfer/threads/workerPool';
import { inParallel } from '../../../util/async/inParallel';
import { optionName } from '../../../util/userTerms';
import { reportProgress, type OperationContext } from '../../run/operationContext';
import { RunMeter } from '../../run/runMeter';
import { openBackup, type OpenedBackup } from '../../source/openBackup';
import { createStreamHints, type StreamHintRequest } from './createStreamHints';

/** A configuration source and the streams to read from it. */
export interface SourceSelection {
  /** Absolute path of a backup set, folder or file that contains configurations. */
  source: string;
  /** Streams to read, with their consumers. Default: all streams in the source. */
  streams?: string[];
}

export interface ConfigurationSourceRequest extends SourceSelection, StreamHintRequest, ConsumerExclusion {
  /**
   * Additional sources, which are read as if all were in one folder. Used for a selection of files or for streams from
   * several backup sets.
   */
  also?: SourceSelection[];
  /** Overrides for the source's stream configurations. */
  overrides?: RestoreOverrides;
  /** Total size in bytes of the archives to read in a single source. Each further archive is a problem. Default: no limit. */
  maxArchiveBytes?: number;
  /** Whether a folder without configurations is a valid source. Default: false. */
  mayBeEmpty?: boolean;
  /** See `SourceHints.neededStreams`. */
  neededStreams?: readonly string[] | undefined;
}

const maxConcurrentArchives = 2;

/** Returns the request's main source followed by its additional sources. */
export function sourceSelectionsOf({ source, streams, also = [] }: ConfigurationSourceRequest) {
  return [{ source, ...(streams === undefined ? {} : { streams }) }, ...also];
}

/** Returns the names of all requested streams, or undefined if any source is requested in full. */
export function requestedStreams(request: ConfigurationSourceRequest): string[] | undefined {
  const requested = sourceSelectionsOf(request).map(({ streams }) => streams);
  return requested.includes(undefined) ? undefined : [...new Set(requested.flatMap((names = []) => names))];
}

/**
 * Reads all configurations at a path, including those available only in archives: durable consumers, and the stream
 * configuration of a V1 archive that has no accompanying file. Workers read each archive to its last record. With
 * several sources, the result contains only the requested streams of each. If two sources have different configurations
 * for a stream, neither is used. Consumers that the server manages are returned separately, in `serverOwned`.
 * Excluded consumers are omitted.
 *
 * @throws BackupError `notABackup`, `fileAccess`, `cancelled`
 */
export async function readConfigurationSource(
  request: ConfigurationSourceRequest,
  ctx: OperationContext,
): Promise<ConfigurationSource & { serverOwned: SourceConfiguration[] }> {
  const { overrides } = request;
  assertFieldSpelling('config', overrides?.config);
  checkConsumerExclusion(request);
  const source = withoutExcludedConsumers(await readAllSources(request, ctx), request);
  const isOwned = ({ kind, config }: SourceConfiguration) => kind === 'consumer' && isServerOwnedConsumer(config);
  const configurations = source.configurations.filter((each) => !isOwned(each));
  return {
    ...source,
    configurations: overrides ? applyOverrides(configurations, overrides) : configurations,
    serverOwned: source.configurations.filter(isOwned),
  };
}

/** Overrides the fields of the streams. A consumer whose replicas no longer fit gets those of its stream, as in a restore. */
function applyOverrides(all: readonly SourceConfiguration[], overrides: RestoreOverrides): SourceConfiguration[] {
  const streams = new Map(all.flatMap((each) => (each.kind === 'stream' ? [[each.stream, each.config]] : [])));
  const setsReplicas = (overrides.replicas ?? overrides.config?.['num_replicas']) !== undefined;
  return all.map((each) => {
    if (each.kind === 'stream') return { ...each, config: withOverrides(each.config, overrides) };
    const stream = streams.get(each.stream) ?? { name: each.stream };
    const isAdapted = setsReplicas && hasWrongReplicas(each.config, withOverrides(stream, overrides));
    return isAdapted ? { ...each, config: { ...each.config, num_replicas: 0 } } : each;
  });
}

/** @throws BackupError `invalidOption` if the user has named only files of excluded consumers. */
function withoutExcludedConsumers(source: ConfigurationSource, exclusion: ConsumerExclusion): ConfigurationSource {
  const configurations = source.configurations.filter((each) => !isExcludedConsumer(each, exclusion));
  const problems = source.problems.filter((each) => !isExcludedProblem(each, exclusion));
  const first = source.configurations[0] ?? source.problems[0];
  if (source.kind === 'file' && first !== undefined && configurations.length + problems.length === 0) {
    const option = 'excludeConsumers';
    const text = `The consumer in ${first.file} is excluded. To use the file, remove the matching pattern from ${optionName(option)}.`;
    throw new BackupError('invalidOption', text, { option });
  }
  return { ...source, configurations, problems };
}

async function readAllSources(
  request: ConfigurationSourceRequest,
  ctx: OperationContext,
): Promise<ConfigurationSource> {
  const choices = sourceSelectionsOf(request);
  const { mayBeEmpty = false, neededStreams } = request;
  const hints = { ...createStreamHints(request, ctx.signal), mayBeEmpty, neededStreams };
  if (choices.length === 1) return await readSingleSource(request, hints, ctx);
  const found: FoundConfiguration[] = [];
  const problems: ConfigurationProblem[] = [];
  const warnings: Advice[] = [];
  let kind: ConfigurationSource['kind'] = 'configurationFolder';
  for (const { source, streams } of choices) {
    const read = await readSingleSource({ source, ...(streams && { streams }) }, hints, ctx);
    found.push(...read.configurations.filter(({ stream }) => streams?.includes(stream) ?? true));
    problems.push(...read.problems);
    if (read.kind !== 'configurationFolder') kind = 'file';
    warnings.push(...(read.warnings ?? []));
  }
  // One source can define the stream of a consumer file in another. A root has already supplied all streams.
  const merged =
    hints.root === undefined ? await inferConsumerStreams({ found, problems }, hints) : { found, problems };
  const { configurations, problems: duplicates } = await deduplicateConfigurations(merged.found, 'sources');
  const path = commonAncestor(choices.map(({ source }) => source));
  return {
    kind,
    path,
    configurations,
    problems: [...merged.problems, ...duplicates],
    archives: [],
    ...(warnings.length > 0 && { warnings }),
  };
}

async function readSingleSource(
  request: ConfigurationSourceRequest,
  hints: SourceHints,
  ctx: OperationContext,
): Promise<ConfigurationSource> {
  const backup = openBackup(request.source);
  return await backup.use(() => readOpenedSource(backup, request, hints, ctx)).finally(() => backup.release());
}

async function readOpenedSource(
  backup: OpenedBackup,
  { streams, maxArchiveBytes = Infinity }: ConfigurationSourceRequest,
  hints: SourceHints,
  ctx: OperationContext,
): Promise<ConfigurationSource> {
  const source = await backup.readConfigurations(ctx.signal, hints);
  const selected = source.archives.filter(
    ({ stream, configurationKnown }) => streams === undefined || !configurationKnown || streams.includes(stream),
  );
  if (selected.length === 0) return source;
  const skipped = findArchivesAboveLimit(selected, maxArchiveBytes);
  const fitting = selected.filter((archive) => !skipped.has(archive));
  const read = [...(await readArchives(fitting, backup, ctx)), ...[...skipped].map(skipArchive)];
  const { configurations, problems } = await deduplicateConfigurations([
    ...source.configurations,
    ...read.flatMap(({ found }) => found),
  ]);
  return {
    ...source,
    configurations,
    problems: [...source.problems, ...read.flatMap((each) => each.problems), ...problems],
    archives: [],
  };
}

interface ArchiveConfigurations {
  found: FoundConfiguration[];
  problems: ConfigurationProblem[];
}

/** Returns the largest archives, without which the others fit within the limit. */
function findArchivesAboveLimit(
  archives: readonly ConfigurationArchive[],
  maxBytes: number,
): Set<ConfigurationArchive> {
  let total = 0;
  return new Set(archives.toSorted((a, b) => a.bytes - b.bytes).filter(({ bytes }) => (total += bytes) > maxBytes));
}

function skipArchive({ path: file, stream }: ConfigurationArchive): ArchiveConfigurations {
  const text = `The consumers of ${stream} are only in its archive, which is too large to read in the background.`;
  return { found: [], problems: [{ file, stream, error: new BackupError('limitExceeded', text) }] };
}

async function readArchives(
  archives: readonly ConfigurationArchive[],
  backup: OpenedBackup,
  ctx: OperationContext,
): Promise<ArchiveConfigurations[]> {
  const local = await backup.fetch(
    archives.map(({ stream, path, bytes, sha256 }) => ({
      name: stream,
      archivePath: path,
      archiveBytes: bytes,
      sha256,
    })),
    ctx,
  );
  const pool = new WorkerPool(ctx);
  const meter = new RunMeter(
    'verify',
    archives.map(({ stream, bytes }) => [stream, bytes]),
  );
  try {
    return await inParallel(archives, maxConcurrentArchives, async (archive) => {
      const { path: archivePath, stream, configurationKnown } = archive;
      const task = { kind: 'verify' as const, archivePath, stream, anyStream: !configurationKnown };
      try {
        const { summary } = await pool.run(
          local.toLocal(task),
          (progress) => reportProgress(ctx, meter.report(progress)),
          ctx.signal,
        );
        return extractArchiveConfigurations(archive, summary);
      } catch (error) {
        if (ctx.signal.aborted) throw error;
        const problem = {
          file: archivePath,
          stream,
          error: unreadableArchiveError(archive, toBackupError(backup.toSourceError(error))),
        };
        return { found: [], problems: [problem] };
      } finally {
        reportProgress(ctx, meter.end(stream));
      }
    });
  } finally {
    await pool.dispose();
  }
}

function extractArchiveConfigurations(
  { path: file, stream: knownName, configurationKnown }: ConfigurationArchive,
  summary: ArchiveSummary,
): ArchiveConfigurations {
  const { config, consumers } = summary;
  if (!configurationKnown && config === undefined) {
    const text =
      `${file} is an archive from server 2.15 or later, so it does not contain the stream's configuration. ` +
      `Select it together with its backup.json.`;
    return { found: [], problems: [{ file, error: new BackupError('notABackup', text) }] };
  }
  const stream = configurationKnown ? knownName : (config?.name ?? knownName);
  const streamConfigurations: FoundConfiguration[] =
    configurationKnown || config === undefined ? [] : [{ kind: 'stream', stream, config, file, form: 'archive' }];
  const durables = consumers.filter(
    (each) => each.config.durable_name !== undefined && each.config.durable_name !== '',
  );
  const found = durables.map(({ name: consumer, config }): FoundConfiguration => {
    return { kind: 'consumer', stream, consumer, config, file, form: 'archive' };
  });
  return { found: [...streamConfigurations, ...found], problems: [] };
}

function unreadableArchiveError(
  { path, stream, configurationKnown }: ConfigurationArchive,
  error: BackupError,
): BackupError {
  const unreadablePart = configurationKnown ? `the consumers of stream ${stream}` : 'the stream configuration';
  return new BackupError(error.code, `Cannot read ${unreadablePart} from ${path}. ${error.message}`, { cause: error });
}

/** Converts a source's problems to the form used in results. */
export function toSourceProblems({ problems }: ConfigurationSource): SourceProblem[] {
  return problems.map(toSourceProblem);
}

export function toSourceProblem({ file, line, defines, candidates, error }: ConfigurationProblem): SourceProblem {
  return {
    file,
    ...(line !== undefined && { line }),
    ...(candidates && defines?.consumer !== undefined && { consumer: defines.consumer, candidates }),
    ...toPlainError(error),
  };
}
