import type { BackupHistory, HistoryEvent, StreamTimeline } from '../../../engine';
import type { FactView, HistoryView, Mark } from '../../../webview/protocol/backupHistory';
import type { Note } from '../../../webview/protocol/note';
import { findCommonMismatch, formatLosses } from '../../ui/dataLoss';
import {
  countOf,
  describeAge,
  describeTime,
  formatFirstNames,
  formatStreamNameOrCount,
  joinWithDots,
} from '../../ui/format';
import { t } from '../../ui/l10n';
import { sanitizeLine } from '../../ui/sanitize';
import { createNote } from '../../ui/texts/displayText';
import { buildTimelineView } from './buildTimelineView';
import { describeDetails, labelOf, markOf } from './describeEvent';
import type { HistoryState } from './historyState';

const maxLostNames = 10;

/** The state of the screen's reading of the backups. */
export interface Reading {
  /** `checking` means that the history is shown while the files of older sets are checked. */
  phase: 'reading' | 'checking' | 'done';
  /** Time of the displayed history, in milliseconds since 1970. */
  time: number;
  /** Errors that kept locations out of the history. */
  errors: readonly string[];
}

export function buildHistoryView(context: string, state: HistoryState, reading: Reading, now: number): HistoryView {
  const { history, selected, lost } = state;
  const { phase, time, errors } = reading;
  const statusText = {
    reading: t('Reading the backups…'),
    checking: t('Checking the files of older backups…'),
    done: t('Updated {0}', describeTime(time)),
  }[phase];
  return {
    title: sanitizeLine(t('Backup history of {0}', context)),
    status: { text: statusText, isBusy: phase !== 'done' },
    refreshLabel: t('Refresh'),
    ...(lost.length > 0 && { loss: describeLoss(lost) }),
    ...(history === undefined
      ? { facts: [], notes: errors.map((error) => createNote('error', error)) }
      : summarizeHistory(history, state, errors, now)),
    ...(selected && { timeline: buildTimelineView(state), details: describeDetails(selected, lost.length > 0) }),
  };
}

function describeLoss(lost: HistoryState['lost']): NonNullable<HistoryView['loss']> {
  const streams = lost.map(({ name }) => name);
  return {
    title: formatLosses(lost),
    streams: sanitizeLine(formatFirstNames(streams, maxLostNames)),
    button: findCommonMismatch(lost) ? t('Review Mismatched Backups…') : t('Restore Lost Streams…'),
  };
}

const maxProblems = 4;

/**
 * Builds the top of the page, which states whether the last backup worked.
 *
 * @param locationErrors Errors of locations that were not passed to the engine.
 */
function summarizeHistory(
  history: BackupHistory,
  { lost, omittedCount }: HistoryState,
  locationErrors: readonly string[],
  now: number,
): Pick<HistoryView, 'headline' | 'facts' | 'notes'> {
  const errors = [
    ...locationErrors,
    ...history.unreadLocations.map(({ path, problem }) => t('Could not read {0}. {1}', path, problem)),
  ];
  const [mark, text] = describeOutcome(history, errors.length > 0, now);
  const { lastRun, lastGoodBackup, lastBackupBeforeLoss, lastDrill, events, notes } = history;
  const none = errors.length > 0 ? t('Unknown') : t('None');
  const toFact = (label: string, event: HistoryEvent | undefined): FactView => {
    if (event === undefined) return { label, text: none, detail: '' };
    const state = joinWithDots(labelOf(markOf(event)), describeAge(event.time, now));
    return { label, text: state, detail: describeTime(event.time), event: { id: event.id, mark: markOf(event) } };
  };
  const facts = [
    toFact(t('Last run'), lastRun),
    lastBackupBeforeLoss === undefined
      ? toFact(t('Last good backup'), lastGoodBackup)
      : toFact(
          hasOnlyMismatches(history)
            ? t('Last good backup before the mismatch')
            : t('Last good backup before the loss'),
          lastBackupBeforeLoss,
        ),
    toFact(t('Last drill'), lastDrill),
  ];
  return {
    headline: { mark, text: sanitizeLine(text) },
    facts: events.length === 0 ? [] : facts,
    notes: [
      ...errors.map((error) => createNote('error', error)),
      ...listProblems(history, new Set(lost.map(({ name }) => name))),
      ...notes.slice(0, maxProblems).map((note) => createNote('info', note)),
      ...(omittedCount === 0
        ? []
        : [createNote('info', t('The Backups view also has {0}.', countOf(omittedCount, 'older safety backup')))]),
    ],
  };
}

function describeOutcome(history: BackupHistory, hasUnreadLocation: boolean, now: number): [Mark, string] {
  const { lastRun, status, context, streams } = history;
  const unknown: [Mark, string] = [
    'unverified',
    t('The result of the last backup is unknown, because a backup location has not been read.'),
  ];
  if (lastRun === undefined) {
    if (hasUnreadLocation) return unknown;
    const isEmpty = history.events.length === 0;
    return ['incomplete', isEmpty ? t('{0} has no backups yet.', context) : t('{0} has no regular backup.', context)];
  }
  const mark = markOf(lastRun);
  const age = describeAge(lastRun.time, now);
  if (mark === 'failed') return [mark, t('The last backup failed {0}.', age)];
  if (mark === 'damaged') return [mark, t('The last backup ran {0} and is damaged.', age)];
  if (mark === 'incomplete') return [mark, t('The last backup ran {0} and is incomplete.', age)];
  if (lastRun.kind === 'set' && lastRun.condition === 'archived')
    return [mark, t('The last backup ran {0} and must be thawed before a restore.', age)];
  if (mark === 'unverified') return [mark, t('The last backup ran {0} and was not verified.', age)];
  const namesIn = (state: StreamTimeline['state']) =>
    streams.flatMap((each) => (each.state === state ? each.name : []));
  if (status === 'damaged') return [status, t('The last backup succeeded {0}, but another backup is damaged.', age)];
  if (mark === 'mismatch') return [mark, t('The last backup ran {0} and seems to be from another server.', age)];
  if (hasOnlyMismatches(history)) {
    const names = formatStreamNameOrCount(namesIn('reset'));
    return ['mismatch', t('The last backup succeeded {0}, but the backups of {1} do not match.', age, names)];
  }
  if (status === 'reset' && mark === 'afterLoss')
    return [mark, t('The last backup ran {0}, after the data loss.', age)];
  if (status === 'reset') {
    const names = formatStreamNameOrCount(namesIn('reset'));
    return [status, t('The last backup succeeded {0}, but {1} lost data.', age, names)];
  }
  if (status === 'overdue') {
    const overdue = namesIn('overdue');
    if (overdue.length === 0) return ['incomplete', t('The last backup succeeded {0}, but it has no streams.', age)];
    const names = formatStreamNameOrCount(overdue);
    return ['incomplete', t('The last backup succeeded {0}, but a backup of {1} is overdue.', age, names)];
  }
  if (status !== 'ok') return ['incomplete', t('The last backup succeeded {0}, but another backup did not.', age)];
  if (mark === 'afterLoss' && history.lastBackupBeforeLoss !== undefined)
    return [mark, t('The last backup ran {0}, before the lost data was restored.', age)];
  return hasUnreadLocation ? unknown : ['good', describeSuccess(lastRun, age)];
}

/** Returns whether there are open resets, and a mismatch explains each of them. */
function hasOnlyMismatches({ streams }: BackupHistory): boolean {
  const reset = streams.filter(({ state }) => state === 'reset');
  return reset.length > 0 && reset.every(({ hasMismatch }) => hasMismatch);
}

/** Describes a successful run, without implying that a limited run saved the messages of the whole account. */
function describeSuccess(run: HistoryEvent, age: string): string {
  if (run.kind === 'set' && run.contents?.hasMessages === false)
    return t('The last backup succeeded {0} and saved only the configuration.', age);
  if (run.kind === 'set' && run.hasSelection)
    return t('The last backup succeeded {0} and saved only selected streams.', age);
  return t('The last backup succeeded {0}.', age);
}

/**
 * Lists the first problems, starting with damage and resets.
 *
 * @param lost The streams whose reset the banner reports.
 */
function listProblems({ streams, problems }: BackupHistory, lost: ReadonlySet<string>): Note[] {
  const isSevere = ({ state }: StreamTimeline) => state === 'damaged' || state === 'reset';
  const affected = streams.filter(
    ({ name, state, problems: texts }) => texts.length > 0 && !(state === 'reset' && lost.has(name)),
  );
  const toEntries = (severity: Note['severity'], group: StreamTimeline[]) =>
    group.flatMap(({ name, problems: texts }) => texts.map((text) => [severity, `${name}: ${text}`] as const));
  const entries = [
    ...toEntries('error', affected.filter(isSevere)),
    ...problems.map((text) => ['error', text] as const),
    ...toEntries(
      'warning',
      affected.filter((stream) => !isSevere(stream)),
    ),
  ];
  const notes = entries.slice(0, maxProblems).map(([severity, text]) => createNote(severity, text));
  const omittedCount = entries.length - notes.length;
  if (omittedCount > 0) notes.push(createNote('warning', t('Not shown: {0}.', countOf(omittedCount, 'more problem'))));
  return notes;
}
