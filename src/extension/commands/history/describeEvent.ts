import type { HistoryEvent, ResetEvent, RestoreEvent, SetEvent, StreamPoint, StreamTimeline } from '../../../engine';
import { formatBytes, traitsOf } from '../../../engine/helpers';
import type { DetailsView, Mark } from '../../../webview/protocol/backupHistory';
import type { Note } from '../../../webview/protocol/note';
import { countOf, describeTime, formatFirstNames, formatStreamNameOrCount, joinWithDots } from '../../ui/format';
import { t } from '../../ui/l10n';
import { sanitizeLine } from '../../ui/sanitize';
import { createNote, toDisplayText } from '../../ui/texts/displayText';
import { safetyLabel } from '../../ui/texts/recoveryTexts';
import type { SelectedPoint } from './historyState';
import { actions, findPointBackup } from './pointActions';

/** Returns the symbol of an event, or of a stream's part in it. */
export function markOf(event: HistoryEvent, point?: StreamPoint): Mark {
  if (event.kind === 'failure') return 'failed';
  if (event.kind === 'reset' && event.isMismatch) return 'mismatch';
  if (event.kind === 'reset') return event.state === 'open' ? 'reset' : `${event.state}Reset`;
  if (event.kind === 'restore') {
    const hasFailed = point ? point.condition === 'failed' : event.streams.some(({ problem }) => problem !== undefined);
    return hasFailed ? 'restoreFailed' : event.isElsewhere ? 'restoreElsewhere' : 'restore';
  }
  if (event.kind === 'drill')
    return ({ passed: 'drillPassed', failed: 'drillFailed', inconclusive: 'drillInconclusive' } as const)[
      event.outcome
    ];
  const { condition } = point ?? event;
  if (condition === 'future' || condition === 'archived') return 'unverified';
  if (condition !== 'good') return condition;
  if (event.safety !== undefined) return 'safety';
  if (event.isStray) return 'mismatch';
  return event.isAfterLoss && point === undefined ? 'afterLoss' : 'good';
}

export function labelOf(mark: Mark): string {
  return {
    good: () => t('Good'),
    afterLoss: () => t('After data loss'),
    incomplete: () => t('Incomplete'),
    unverified: () => t('Unverified'),
    failed: () => t('Failed'),
    damaged: () => t('Damaged'),
    safety: () => t('Safety backup or salvage'),
    reset: () => t('Data loss'),
    acceptedReset: () => t('Accepted data loss'),
    repairedReset: () => t('Repaired data loss'),
    mismatch: () => t('Backup mismatch'),
    restore: () => t('Restore'),
    restoreElsewhere: () => t('Restore elsewhere'),
    restoreFailed: () => t('Unsuccessful restore'),
    drillPassed: () => t('Drill passed'),
    drillFailed: () => t('Drill failed'),
    drillInconclusive: () => t('Drill inconclusive'),
  }[mark]();
}

/** Summarizes an event in one line, which is not yet sanitized. */
export function summarizeEvent(event: HistoryEvent): string {
  if (event.kind === 'failure') return event.problem;
  if (event.kind === 'drill' || event.kind === 'restore') return event.summary;
  if (event.kind === 'reset') return describeReset(event, formatStreamNameOrCount(event.streams));
  const [example] = event.affected.examples;
  const problem = example === undefined ? event.problems[0] : `${example.stream}: ${example.problem}`;
  return joinWithDots(describeContents(event), problem);
}

function describeReset({ isMismatch }: ResetEvent, streams: string): string {
  return isMismatch ? t('The backups of {0} do not match.', streams) : t('{0} lost data.', streams);
}

function describeBackupBefore({ isMismatch }: ResetEvent, backup: string): string {
  return isMismatch
    ? t('Last good backup before the mismatch: {0}', backup)
    : t('Last good backup before the loss: {0}', backup);
}

/** Describes what a set holds, such as `3 streams · 120 messages · 4 KiB · encrypted`. */
function describeContents({ contents, safety, condition, directory }: SetEvent): string {
  if (contents === undefined) return '';
  return joinWithDots(
    safetyLabel(safety),
    countOf(contents.streams, 'stream'),
    contents.hasMessages ? countOf(contents.messages, 'message') : t('configuration only'),
    contents.hasMessages ? formatBytes(contents.bytes) : undefined,
    contents.isEncrypted ? t('encrypted') : undefined,
    traitsOf(directory).isOnDisk ? undefined : t('in a bucket'),
    condition === 'archived' ? t('archived, and must be thawed before a restore') : undefined,
    condition === 'future' ? t('ignored, because its date is in the future') : undefined,
  );
}

/** Describes the part of a stream in an event that does not concern it. */
export function describeAbsence({ kind }: HistoryEvent): string {
  if (kind === 'set') return t('Not in this backup');
  return kind === 'failure' ? t('Not backed up') : '';
}

const maxNames = 5;

interface Description {
  lines: string[];
  problems: string[];
}

/**
 * Builds the details of the selected point.
 *
 * @param hasLoss Whether the page shows a data loss, whose button is then the only primary one.
 */
export function describeDetails(selected: SelectedPoint, hasLoss: boolean): DetailsView {
  const { event, stream } = selected;
  const point = stream?.points.find((each) => each.event === event.id);
  const isAbsent = stream !== undefined && point === undefined && event.kind === 'set';
  // A drill, a failed run and the reset of another stream have no details for the stream.
  const name = point !== undefined || isAbsent ? stream?.name : undefined;
  const mark = markOf(event, point);
  const { lines, problems } =
    event.kind === 'restore'
      ? describeRestore(event, name)
      : point
        ? describePoint(event, point)
        : describeEvent(event, isAbsent ? stream : undefined);
  const severity: Note['severity'] = /^(failed|damaged|reset|restoreFailed|drillFailed)$/.test(mark)
    ? 'error'
    : 'warning';
  return {
    point: { event: event.id, stream: stream?.name },
    label: t('Details'),
    ...(!isAbsent && { mark }),
    title: sanitizeLine(
      joinWithDots(name, isAbsent ? describeAbsence(event) : labelOf(mark), describeTime(event.time)),
    ),
    lines: lines.filter((line) => line !== '').map(toDisplayText),
    notes: problems.map((text) => createNote(severity, text)),
    actions: (findPointBackup(selected)?.actions ?? []).map((each) => ({
      name: each,
      label: actions[each].label(),
      isPrimary: !hasLoss && mark !== 'repairedReset' && mark !== 'mismatch' && each.startsWith('restore'),
    })),
  };
}

/** @param absentStream The selected stream, if the event's set does not contain it. */
function describeEvent(
  event: Exclude<HistoryEvent, RestoreEvent>,
  absentStream: StreamTimeline | undefined,
): Description {
  if (event.kind === 'failure') return { lines: [event.directory], problems: [event.problem] };
  if (event.kind === 'drill') return { lines: [event.summary, formatFirstNames(event.sets, maxNames)], problems: [] };
  if (event.kind === 'reset') {
    const backup =
      event.before === undefined
        ? t('Select a stream to see its last good backup from before this event.')
        : describeBackupBefore(event, event.before);
    return { lines: [describeReset(event, formatFirstNames(event.streams, maxNames)), backup], problems: [] };
  }
  if (absentStream !== undefined) return { lines: [event.directory], problems: [] };
  const { count, examples } = event.affected;
  const omittedCount = count - examples.length;
  return {
    lines: [describeContents(event), event.directory],
    problems: [
      ...(event.isStray ? [t('This backup seems to be from another server.')] : []),
      ...(event.isAfterLoss ? [t('This backup was taken after a data loss, so it lacks the lost messages.')] : []),
      ...examples.map(({ stream, problem }) => `${stream}: ${problem}`),
      ...(omittedCount > 0 ? [t('Not shown: {0}.', countOf(omittedCount, 'more problem'))] : []),
      ...event.problems,
    ],
  };
}

/** @param stream The selected stream, if it was part of the restore. */
function describeRestore(
  { summary, target: { addresses }, streams }: RestoreEvent,
  stream: string | undefined,
): Description {
  const selected = streams.filter(({ name }) => stream === undefined || name === stream);
  const sources = [...new Set(selected.map(({ source }) => source))];
  const problems = selected.flatMap(({ name, problem }) => (problem === undefined ? [] : `${name}: ${problem}`));
  const omittedCount = problems.length - maxNames;
  return {
    lines: [
      stream === undefined ? summary : '',
      ...(selected.length === 1 ? selected.map(({ effect }) => effect) : []),
      t('From {0} to the server at {1}.', formatFirstNames(sources, maxNames), formatFirstNames(addresses, maxNames)),
    ],
    problems: [
      ...problems.slice(0, maxNames),
      ...(omittedCount > 0 ? [t('Not shown: {0}.', countOf(omittedCount, 'more problem'))] : []),
    ],
  };
}

function describePoint(event: HistoryEvent, { directory, contents, problem }: StreamPoint): Description {
  const problems = problem === undefined ? [] : [problem];
  if (directory === undefined)
    return { lines: event.kind === 'reset' ? [t('There is no good backup from before the loss.')] : [], problems };
  const facts =
    contents === undefined
      ? t('configuration only')
      : joinWithDots(
          countOf(contents.messages, 'message'),
          formatBytes(contents.bytes),
          contents.messages === 0 ? '' : t('sequences {0} to {1}', contents.firstSeq, contents.lastSeq),
        );
  return {
    lines: [event.kind === 'reset' ? describeBackupBefore(event, facts) : facts, directory],
    problems,
  };
}
