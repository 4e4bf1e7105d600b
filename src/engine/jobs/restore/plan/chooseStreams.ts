import type { Manifest } from '../../../backupSet/manifest/manifest';
import type { SourceStream } from '../../../backupSet/read/source';
import { sortOriginsFirst } from '../../../config/names/origins';
import { BackupError } from '../../../errors';
import { formatFirstNames } from '../../../util/text/format';
import { describeUnsavedStreams } from '../../source/describeUnsavedStreams';
import type { OpenedBackup } from '../../source/openBackup';
import { createRejectedStream, type PlannedStream } from './restorePlan';

export interface ChosenStreams {
  /** The selected streams, with origins before the streams that read them. */
  chosen: SourceStream[];
  /** A rejected entry for each requested stream that the source has no data for. */
  absent: PlannedStream[];
  /** Sentences about the streams that a request for all streams leaves out. */
  gaps: string[];
  /** Warnings that apply to every selected stream. */
  warnings: string[];
  /** The entries of `warnings` that the result must repeat, because the user has to check something afterward. */
  nextSteps: string[];
  manifest: Manifest | undefined;
}

/**
 * Selects the requested streams from the source.
 *
 * @throws BackupError `notABackup` if a selected stream has only overwritten values, or as `inspectSource`
 */
export async function chooseStreams(
  backup: OpenedBackup,
  names: readonly string[] | undefined,
  signal?: AbortSignal,
): Promise<ChosenStreams> {
  const source = await backup.inspect(names, signal);
  const nextSteps = source.problem === undefined ? [] : [describeUnreadableManifest(source.problem)];
  const warnings = [...nextSteps, ...describeMissingData(source.configurationOnly ?? [])];
  const { manifest } = source;
  if (names === undefined && source.streams.length === 0) {
    const text = `${backup.path} has no messages to restore. Restore its configuration, or choose another backup.`;
    throw source.problem ?? new BackupError('notABackup', text);
  }
  assertWholeStreams(source.streams.filter(({ name }) => names?.includes(name) ?? true));
  if (names === undefined) {
    const gaps = describeUnsavedStreams(source);
    return { chosen: sortInRestoreOrder(source.streams), absent: [], gaps, warnings, nextSteps, manifest };
  }
  const requested = new Set(names);
  const found = source.streams.filter((stream) => requested.has(stream.name));
  for (const stream of found) requested.delete(stream.name);
  const absent = [...requested].map((name) => {
    const availableNames = source.streams.map((stream) => stream.name).join(', ') || 'none';
    if (source.configurationOnly?.includes(name) === true) {
      const advice = 'Restore its configuration instead.';
      const text = `${backup.path} contains only the configuration of stream ${name}, and no data. ${advice}`;
      return createRejectedStream(name, new BackupError('notABackup', text));
    }
    const text = `Stream ${name} is not in ${backup.path}. Available streams: ${availableNames}.`;
    return createRejectedStream(name, new BackupError('streamNotFound', text));
  });
  return { chosen: sortInRestoreOrder(found), absent, gaps: [], warnings, nextSteps, manifest };
}

function assertWholeStreams(streams: readonly SourceStream[]): void {
  const found = streams.find(({ isOverwrittenValues }) => isOverwrittenValues);
  if (found === undefined) return;
  const text =
    `${found.folder} is not a backup of the whole stream ${found.name}: it has only the values that a restore of keys ` +
    'or objects overwrote. Restore individual keys or objects from it, or read them with the "get" command.';
  throw new BackupError('notABackup', text);
}

/**
 * Returns the warning for an unreadable manifest. Archives can still be verified on their own, but the information that
 * only the manifest holds is lost.
 */
function describeUnreadableManifest(problem: BackupError): string {
  return (
    `The backup set could not be checked against its manifest, because the manifest cannot be read. Any consumers ` +
    `that the snapshot omitted will not be created, and the archive's expected SHA-256 is unknown: ${problem.message}`
  );
}

/**
 * Returns the warning for streams whose backup has a configuration but no data. This happens because `nats backup`
 * wrote the data of all streams to the same file, so only the last stream's data remains.
 */
function describeMissingData(streams: readonly string[]): string[] {
  if (streams.length === 0) return [];
  const streamList = formatFirstNames(streams, 10);
  return [
    `The backup contains only the configuration of ${streamList}, without data. Restore the configuration separately.`,
  ];
}

function sortInRestoreOrder(streams: readonly SourceStream[]): SourceStream[] {
  return sortOriginsFirst(streams, (stream) => stream.config ?? { name: stream.name });
}
