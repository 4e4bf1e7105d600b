/** A repair merges the safety backups of earlier merges one after another. Its plan and its result present them as one merge. */
import type { StreamInfo } from '../../../../model';
import type { MergeReport } from '../../../../results/runResults';
import type { PlannedStream, RestoreRequest } from '../restorePlan';

/**
 * Returns the paths of the backups to merge. A merge puts a backup before newer messages and behind older ones. A used stream
 * therefore gets the newest backup first. Any other is restored from its restore point, and then gets the oldest first.
 */
export function listSeriesSources({ keptBackups = [], merge }: PlannedStream): string[] {
  const paths = keptBackups.map(({ directory }) => directory);
  return merge ? [...paths.toReversed(), merge.options.source.path] : paths;
}

/** Returns the request for each merge of a series, without its source. */
export function buildSeriesRequest(
  { settings, parallel }: Pick<RestoreRequest, 'settings' | 'parallel'>,
  { name, merge }: PlannedStream,
): Omit<RestoreRequest, 'source'> {
  const { overrides = {}, nextSequence, repairs } = merge?.options ?? {};
  return {
    settings,
    parallel,
    overrides,
    streams: [name],
    existing: 'merge',
    confirmedDeletions: [],
    nextSequence: typeof nextSequence === 'object' ? { ...nextSequence, isExact: false } : nextSequence,
    repairs: new Map([[name, repairs?.get(name)?.isRecreated ? { isRecreated: true } : {}]]),
  };
}

/**
 * Returns one report for a series, including the restore that precedes it.
 *
 * @param reports The reports of the merges that have run, in the order of {@link listSeriesSources}.
 * @param live The used stream before the first merge.
 */
export function combineSeriesReports(
  planned: PlannedStream,
  reports: readonly MergeReport[],
  live: StreamInfo | undefined,
): MergeReport {
  const sum = (read: (report: MergeReport) => number | undefined, selected = reports) =>
    selected.reduce((total, report) => total + (read(report) ?? 0), 0);
  const sources = listSeriesSources(planned);
  const repeated = listRepeatedSources(planned);
  // A message returns only once, but each backup that has it can leave it out.
  const distinct = reports.filter((_, index) => !repeated.includes(sources[index]!));
  const last: Partial<MergeReport> & Pick<MergeReport, 'unit'> = { unit: 'message', ...reports.at(-1) };
  delete last.gap;
  delete last.renumbered;
  const kept = (live && reports[0]?.kept) ?? 0;
  // Each merge also renumbers the messages that the earlier ones have brought back.
  const moved = Math.min(kept, Math.max(0, ...reports.map((each) => each.renumbered?.messages ?? 0)));
  const appendedAt = reports.find((each) => each.appendedAt !== undefined)?.appendedAt;
  const gap = last.unit === 'message' && reports.length === sources.length && findGap(planned, live);
  return {
    ...last,
    returned: sum((each) => each.returned) + (planned.merge ? 0 : planned.expected.messages),
    kept,
    omitted: {
      filtered: sum(({ omitted }) => omitted.filtered, distinct),
      superseded: sum(({ omitted }) => omitted.superseded, distinct),
      expired: sum(({ omitted }) => omitted.expired, distinct),
    },
    redelivered: sum((each) => each.redelivered),
    ...(gap && { gap }),
    ...(moved > 0 && { renumbered: { messages: moved, by: sum((each) => each.renumbered?.by) } }),
    ...(appendedAt !== undefined && { appendedAt }),
  };
}

/** Returns the safety backups that a later one continues. An earlier series leaves those, because each of its merges takes one. */
function listRepeatedSources({ keptBackups = [] }: PlannedStream): string[] {
  return keptBackups.flatMap(({ directory, lastTime = '' }, index) =>
    keptBackups.slice(index + 1).some(({ firstTime = '' }) => Date.parse(firstTime) <= Date.parse(lastTime))
      ? directory
      : [],
  );
}

/**
 * Returns the sequences that each loss has left between the end of the previous merge and the stream's next message. The gaps
 * of the single merges do not add up to that: they contain later sources, and the sequences that a source had before it was
 * renumbered.
 */
function findGap(
  { keptBackups = [], merge, upload, knownConfig }: PlannedStream,
  live: StreamInfo | undefined,
): MergeReport['gap'] {
  // Other streams have gaps wherever consumers have finished.
  if ((knownConfig?.retention ?? 'limits') !== 'limits') return undefined;
  const ends = [(merge ?? upload)?.source.manifestEntry?.lastSeq, ...keptBackups.map((each) => each.mergedLastSeq)];
  const gaps = [...keptBackups, live?.state]
    .map((next, index) => ({ first: Number(ends[index]) + 1, last: Number(next?.firstSeq) - 1 }))
    .filter(({ first, last }) => first <= last);
  if (gaps.length === 0) return undefined;
  return {
    first: String(Math.min(...gaps.map(({ first }) => first))),
    last: String(Math.max(...gaps.map(({ last }) => last))),
    messages: gaps.reduce((sum, { first, last }) => sum + last - first + 1, 0),
  };
}
