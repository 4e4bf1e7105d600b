import {
  describeSkippedEmptyStream,
  isShownInFull,
  mayNeedUpdate,
  needsWarningSign,
  noteSummaries,
  type PlanWarning,
} from '../../../../engine';
import { withFinalPeriod } from '../../../../engine/helpers';
import type { Note } from '../../../../webview/protocol/note';
import { formatFirstNames } from '../../../ui/format';
import { t } from '../../../ui/l10n';
import { findPlanFieldError } from './describeFields';
import type { RowChoice } from './readChoices';
import { isRestorable, type RestoreReview } from './restoreReview';
import { isUpload, targetOf } from './reviewRow';

/** Maximum number of streams that a shared note names. */
const maxNames = 10;

/** A note before it is prepared for display. */
type RawNote = Pick<Note, 'severity' | 'text'>;

/** A note of a row. `text` is always displayed, and `detail` takes its place if the row is expanded. */
interface RowNote extends Pick<Note, 'severity'> {
  text?: string | undefined;
  detail?: string;
}

export interface NotedRow {
  choice: RowChoice;
  /** The notes below the row. */
  notes: RawNote[];
  /** Whether the row has a warning or an error that the shared notes do not attribute to it. */
  hasWarnings: boolean;
}

/** Decides where each note is displayed: once above the table, below its row, or only in the row's details. */
export function arrangeNotes(review: RestoreReview): { shared: RawNote[]; rows: NotedRow[] } {
  const { choices } = review;
  const listed = choices.map((choice) => ({ choice, notes: listNotes(review, choice) }));
  const uploadCount = choices.filter(({ action }) => isUpload(action)).length;
  const uses = listed.flatMap(({ choice, notes }) => dropRepeats(notes).map((note) => ({ ...note, choice })));
  const shared = new Map<string | undefined, RawNote & { omitsNames: boolean }>();
  for (const [text, group] of Map.groupBy(uses, (use) => use.text)) {
    const { severity } = group[0]!;
    const isGeneral = group.length === uploadCount && group.every(({ choice }) => isUpload(choice.action));
    if (group.length === 1 || (severity === 'error' && !isGeneral)) continue;
    const streams = isGeneral ? t('Each stream to restore') : formatStreams(group.map(({ choice }) => choice));
    shared.set(text, {
      severity,
      text:
        group.length === choices.length - (isGeneral ? review.unchangedRows.length : 0) ? text : `${streams}: ${text}`,
      omitsNames: !isGeneral && group.length > maxNames && group.length < choices.length,
    });
  }
  const rows = listed.map(({ choice, notes }) => {
    const isOwn = ({ text }: RowNote) => text !== undefined && (shared.get(text)?.omitsNames ?? true);
    const displayed =
      choice.row.isExpanded && isUpload(choice.action)
        ? notes.flatMap((note) => (note.detail || isOwn(note) ? { ...note, text: note.detail ?? note.text } : []))
        : notes.filter(({ text }) => !shared.has(text));
    return {
      choice,
      notes: dropRepeats(displayed),
      hasWarnings: notes.some((note) => note.severity !== 'info' && isOwn(note)),
    };
  });
  return { shared: [...summarizeOffers(choices), ...shared.values()], rows };
}

function dropRepeats(notes: readonly RowNote[]): RawNote[] {
  const severities = new Map(notes.map(({ text, severity }) => [text, severity]));
  return [...severities].flatMap(([text, severity]) => (text === undefined ? [] : { severity, text }));
}

function formatStreams(choices: readonly RowChoice[]): string {
  const names = choices.map(({ row }) => row.stream);
  return formatFirstNames(names, maxNames);
}

/** Names the streams for which other backups have further messages, because their rows can be out of view. */
function summarizeOffers(choices: readonly RowChoice[]): RawNote[] {
  const affected = choices.filter(
    ({ row, action }) => isUpload(action) && row.offers?.some(({ kind }) => kind !== 'regular'),
  );
  if (affected.length === 0 || choices.length === 1) return [];
  const text = t(
    'Other backups have messages of {0} that this restore leaves out. The details are below.',
    formatStreams(affected),
  );
  return [{ severity: 'warning', text }];
}

/** Returns the notes of a row, without the errors that are shown at a visible field. */
function listNotes(review: RestoreReview, choice: RowChoice): RowNote[] {
  const { row, errors, action } = choice;
  const { planned, error } = review.planOf(row) ?? {};
  const isAtField = findPlanFieldError(review, choice) !== undefined && row.isExpanded;
  const failures = [
    ...(row.isExpanded ? [] : Object.values(errors)),
    isAtField ? undefined : error?.message,
    planned?.error?.message,
  ];
  const advice = isUpload(action) ? [...(row.repair?.cautions ?? []), ...(row.offers ?? [])] : [];
  const warnings: PlanWarning[] = [
    ...advice.map(({ text }) => withFinalPeriod(text)),
    ...(planned && (isRestorable(planned) || planned.merge !== undefined)
      ? planned.warnings
      : (planned?.unfinished ?? review.target.unfinished.get(targetOf(row)) ?? [])),
    ...describeSkip(review, choice),
  ];
  return [
    ...failures.map((text): RowNote => ({ severity: 'error', text })),
    { severity: 'info', text: describeAction(review, choice) },
    {
      severity: 'info',
      text: choice.fittedReplicas
        ? t('The replicas are reduced to 1, because the target is a standalone server.')
        : undefined,
    },
    { severity: 'info', ...describeRepair(choice) },
    ...warnings.map((warning): RowNote => {
      if (typeof warning === 'string') return { severity: 'warning', text: warning };
      // The table has a column for the removed messages, but the rows of a long one can be out of view.
      const isInTable = warning.kind === 'newerRemoved' && review.rows.length <= maxNames;
      const summary = isInTable ? undefined : noteSummaries[warning.kind];
      const text = isShownInFull(warning.kind) ? warning.text : summary;
      return { severity: needsWarningSign(warning.kind) ? 'warning' : 'info', text, detail: warning.text };
    }),
  ];
}

/** Returns the repair plan's reason for a row's default action, or else the effect of the user's own choice. */
function describeRepair({ row: { repair }, action }: RowChoice): Omit<RowNote, 'severity'> {
  if (repair === undefined) return {};
  // The review has one warning about a mismatch, whatever the rows' actions are.
  if (action === 'skip' && repair.reason === 'mismatch') return {};
  if (action === repair.action) return { detail: repair.why };
  if (action === 'skip' && repair.action === 'none') return { text: repair.why };
  const staysOpen = repair.loss !== undefined && (action === 'rename' || !isUpload(action));
  return staysOpen ? { text: t("The stream's data loss stays open.") } : {};
}

function describeSkip({ target }: RestoreReview, { row, action, name }: RowChoice): string[] {
  const { config, state } = target.streams.get(name) ?? {};
  const { messages } = row.backedUp?.manifestEntry ?? row.backedUp?.state ?? {};
  if (action !== 'skip' || config === undefined || state === undefined || typeof messages !== 'number') return [];
  const warning = describeSkippedEmptyStream({ config, state }, messages);
  return warning === undefined ? [] : [warning];
}

function describeAction({ target, comparisons }: RestoreReview, { row, action, name }: RowChoice): string | undefined {
  if (action === 'update' && mayNeedUpdate(comparisons.find(row)))
    return t('A configuration plan opens next. No messages are restored, and lower limits can delete existing ones.');
  if (action === 'replace' && row.preset.as !== undefined)
    return t('Replace is selected because this step needs the name {0}, which an existing stream has.', name);
  if (action === 'skip' && target.streams.get(name)?.isLost === true)
    return t('A lost stream becomes available again if its servers come back with their data. Otherwise, replace it.');
  return undefined;
}
