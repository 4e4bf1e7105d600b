import { contextFolderName, listSubfolders, type SetSummary, type SourceStream } from '../../../engine';
import { formatBytes, groupDigits, mapYielding } from '../../../engine/helpers';
import type { ListedBackup } from '../../services/backups/listedBackup';
import { countOf, describeTime, joinWithDots, formatStreamCount } from '../../ui/format';
import { t } from '../../ui/l10n';

/** Formats the stream count of a set: `3 streams`, or `498 of 500 streams` if some are missing. */
export function describeStreams({ outcomes }: SetSummary): string {
  const { backedUp, configurationOnly, failed, cancelled } = outcomes;
  const includedCount = backedUp + configurationOnly;
  return formatStreamCount(includedCount, includedCount + failed + cancelled);
}

/** Summarizes a set: `3 streams · 560 messages · 1.2 MiB`, or `configuration of 3 streams` if it has no data. */
export function describeSet(summary: SetSummary): string {
  const streams = describeStreams(summary);
  if (summary.outcomes.backedUp === 0) return t('configuration of {0}', streams);
  return joinWithDots(streams, countOf(summary.messages, 'message'), formatBytes(summary.bytes));
}

export function describeDrillFailure(stream: string, problem: string): string {
  return t('{0} failed a restore drill. {1}', stream, problem);
}

/** Formats the time of a row as `2026-11-23 14:05`, or as `Today 14:05`, which also fits a narrow side bar. */
export function formatRowTime(time: number, now: number, { hasSeconds = false } = {}): string {
  const [day = '', fullClock = ''] = describeTime(time).split(' ');
  const clock = hasSeconds ? fullClock : fullClock.slice(0, -':00'.length);
  return describeTime(now).startsWith(day) ? t('Today {0}', clock) : `${day} ${clock}`;
}

/** Formats the time of each backup with {@link formatRowTime}. Adds the seconds if two would otherwise look the same. */
export async function formatBackupTimes(
  listed: readonly ListedBackup[],
  now: number,
): Promise<ReadonlyMap<ListedBackup, string>> {
  const times = await mapYielding(
    listed.filter(({ kind, time, isOverwrittenValues }) => time > 0 && (kind === 'set' || isOverwrittenValues)),
    (backup) => ({ backup, minute: formatRowTime(backup.time, now) }),
  );
  const byMinute = Map.groupBy(times, ({ minute }) => minute);
  return new Map(
    [...byMinute].flatMap(([minute, group]) =>
      group.map(
        ({ backup }) =>
          [backup, group.length === 1 ? minute : formatRowTime(backup.time, now, { hasSeconds: true })] as const,
      ),
    ),
  );
}

/** Returns the folders that distinguish the copies of a set. A set without a copy, or in its context's folder, has none. */
export function describeCopyFolders(listed: readonly ListedBackup[]): ReadonlyMap<ListedBackup, string> {
  const sets = listed.filter((backup) => backup.kind === 'set');
  const groups = [...Map.groupBy(sets, ({ time, summary }) => `${time} ${summary.context}`).values()];
  const folders = new Map<ListedBackup, string>();
  for (const copies of groups.filter(({ length }) => length > 1)) {
    const subfolders = listSubfolders(copies.map(({ path }) => ({ directory: path })));
    for (const [index, set] of copies.entries()) {
      const subfolder = subfolders[index];
      if (subfolder && subfolder !== contextFolderName(set.summary.context))
        folders.set(set, t('in folder {0}', subfolder));
    }
  }
  return folders;
}

/**
 * Returns the message and byte counts of a stream backup from the manifest, or else from the state that the server
 * reported.
 */
export function streamCountsOf({
  manifestEntry,
  state,
}: SourceStream): { messages: number; bytes: number } | undefined {
  if (manifestEntry !== undefined) return manifestEntry;
  const messages = state?.['messages'];
  const bytes = state?.['bytes'];
  return typeof messages === 'number' && typeof bytes === 'number' ? { messages, bytes } : undefined;
}

/** Formats a stream's counts as `500 messages · 44 KiB`. Falls back to the archive size if they are unknown. */
export function describeStreamCounts(stream: SourceStream): string {
  const streamCounts = streamCountsOf(stream);
  if (streamCounts === undefined)
    return stream.archiveBytes > 0 ? t('{0} archive', formatBytes(stream.archiveBytes)) : '';
  const { announced = 0, compared, error } = stream.manifestEntry ?? {};
  // Show the message count that the server reported at the start of the backup only if the backup has fewer messages.
  // It can have more, because clients may publish during the backup.
  const messages =
    announced > streamCounts.messages
      ? t('{0} of {1}', groupDigits(streamCounts.messages), countOf(announced, 'message'))
      : countOf(streamCounts.messages, 'message');
  const notCompared = compared === 'notCompared' ? t('not compared with the server') : '';
  return joinWithDots(
    messages,
    formatBytes(streamCounts.bytes),
    notCompared,
    error === undefined ? '' : t('incomplete'),
  );
}
