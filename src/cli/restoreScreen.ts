import { dirname, relative } from 'node:path';
import {
  adviseStoppingClients,
  createAssessment,
  isLongRestore,
  isShownInFull,
  listTargetWarnings,
  mayRemoveMessages,
  outlinePlan,
  type Finding,
  type GroupedNote,
  type OutlineRow,
  type RestorePlan,
  type RestoreResult,
} from '../engine';
import { countOf, formatAge, groupDigits, isInsideFolder, joinFirstNames, withFinalPeriod } from '../engine/helpers';
import { formatTable, type Line } from './output';

const maxRows = 8;
const maxNames = 3;
/** Number of characters above which the warnings about single streams would push the target off the screen. */
const maxInlineWarningLength = 400;

/** The short form of a restore or repair on a terminal. Its result does not repeat what its plans have shown. */
export class RestoreScreen {
  constructor(private readonly verb: 'Restore' | 'Repair') {}

  /**
   * Returns the lines of a plan, which end with the target, the figures and the cautions.
   *
   * @param remarks Sentences about the choice of streams and backups.
   * @param steps The lines with the commands that the user can run first or instead.
   */
  formatPlan<Step extends Line = never>(
    plan: RestorePlan,
    remarks: readonly string[],
    steps: readonly Step[],
  ): (string | Step)[] {
    const { rows, notes } = outlinePlan(plan);
    const warnings = [...formatOwnWarnings(notes.filter(({ kind }) => kind === 'other')), ...remarks];
    const isLong = warnings.join('').length > maxInlineWarningLength;
    return [
      ...(isLong ? [...warnings, ...steps, ''] : []),
      `${this.verb} ${plan.context} (${joinFirstNames(plan.server.addresses, 1)})${describeBackupTimes(rows)}:`,
      ...listTargetWarnings(plan),
      ...formatRows(rows).map((line) => `  ${line}`),
      `${describeRemovals(rows)} For details, add --verbose.`,
      ...(isLong
        ? [`Also read the ${countOf(warnings.length, 'warning')} above this table.`]
        : [...warnings, ...steps]),
      ...notes.flatMap(({ kind, text }) => (kind === 'other' || (isShownInFull(kind) && !isLong) ? [] : text)),
      ...(plan.caution && isLongRestore(plan.streams)
        ? ['Do not create or delete streams until the end, or the server can crash.']
        : []),
      ...[adviseStoppingClients(plan.streams) ?? []].flat(),
    ];
  }

  /** Returns the lines before and after the summary of a result. */
  formatResult(findings: readonly Finding[], { streams }: RestoreResult): { details: string[]; nextSteps: string[] } {
    const brief = findings.map((each) => ({ ...each, text: each.brief ?? each.text }));
    const isNews = ({ severity, text, kind, steps, isPlanned }: Finding) =>
      severity === 'urgent' ||
      severity === 'error' ||
      (text !== '' && !isPlanned && kind !== 'restart' && (kind !== 'replaced' || steps));
    return {
      details: [
        ...new Set(createAssessment('ok', '', brief.filter(isNews)).details),
        ...describeSafetyBackups(streams),
      ],
      nextSteps: brief.flatMap(({ kind, text }) => (kind === 'restart' ? text : [])),
    };
  }
}

/** Returns one line for each set of streams. */
function formatOwnWarnings(notes: readonly GroupedNote[]): string[] {
  return [...Map.groupBy(notes, ({ streams }) => joinFirstNames(streams, maxNames))].map(
    ([names, group]) => `${names && `${names}: `}${group.map(({ text }) => withFinalPeriod(text)).join(' ')}`,
  );
}

/** Returns a phrase with the time and the age of the oldest backup. It is empty if a backup has no time. */
function describeBackupTimes(rows: readonly OutlineRow[]): string {
  const times = rows.map(({ planned: { merge, upload } }) =>
    Date.parse((merge ?? upload)?.source.manifestEntry?.takenAt ?? ''),
  );
  const oldest = Math.min(...times);
  if (!Number.isFinite(oldest)) return '';
  const ageMs = Date.now() - oldest;
  const time = new Date(oldest)
    .toISOString()
    .slice(ageMs < 86_400_000 ? 11 : 0, 16)
    .replace('T', ' ');
  const isOneBackup = Math.max(...times) - oldest < 60_000;
  return ` from ${isOneBackup ? 'the backup of' : 'backups since'} ${time} UTC (${formatAge(ageMs)} ago)`;
}

/** Returns a table without its empty columns. A long one keeps the streams that lose or repeat messages, and adds totals. */
function formatRows(rows: readonly OutlineRow[]): string[] {
  const harmOf = ({ removed, deliveries }: OutlineRow) =>
    removed !== 0 ? 2 : Number(deliveries.some(({ again }) => again > 0));
  const listed = rows.length <= maxRows ? rows : rows.toSorted((a, b) => harmOf(b) - harmOf(a)).slice(0, maxRows - 2);
  const cells = listed.map((row) => {
    const { name, renamedFrom, action, emptyOriginal } = row.planned;
    const label = emptyOriginal ? 'replace empty' : action === 'skip' ? 'merge' : action;
    const deliveries = formatDeliveries(row.deliveries);
    return [renamedFrom === undefined ? name : `${renamedFrom} as ${name}`, label, ...formatFigures([row]), deliveries];
  });
  if (listed.length < rows.length) {
    const all = rows.flatMap(({ deliveries }) => deliveries);
    const total = formatDelivery({
      name: '',
      owed: sum(all, ({ owed }) => owed),
      again: sum(all, ({ again }) => again),
    });
    cells.push([`… ${groupDigits(rows.length - listed.length)} more`], ['Total', '', ...formatFigures(rows), total]);
  }
  // Only a merge counts the deliveries. A replace knows an upper bound.
  const isBound = rows.some(({ planned, deliveries }) => planned.merge === undefined && deliveries.length > 0);
  const toDeliver = isBound ? 'TO DELIVER, AT MOST' : 'TO DELIVER';
  const table = [['STREAM', 'ACTION', 'RETURNING', 'FILTERED OUT', 'KEPT', 'REMOVED', toDeliver], ...cells];
  return formatTable(table.map((row) => row.filter((_, column) => cells.some((each) => each[column]))));
}

function formatFigures(rows: readonly OutlineRow[]): string[] {
  const format = (read: (row: OutlineRow) => number | undefined, prefix = '') =>
    sum(rows, read) === 0 ? '' : prefix + groupDigits(sum(rows, read));
  return [
    (rows.some(({ isEstimate }) => isEstimate) ? 'at least ' : '') + (format(({ returning }) => returning) || '0'),
    format(({ planned }) => planned.filtered?.dropped),
    format(({ kept }) => kept),
    rows.some(({ removed }) => removed === undefined) ? 'unknown' : format(({ removed }) => removed, 'up to '),
  ];
}

function formatDeliveries(deliveries: OutlineRow['deliveries']): string {
  const listed = deliveries.slice(0, maxNames).map(formatDelivery).join(', ');
  return deliveries.length > maxNames
    ? `${listed} and ${countOf(deliveries.length - maxNames, 'more consumer')}`
    : listed;
}

function formatDelivery({ name, owed, again }: OutlineRow['deliveries'][number]): string {
  const counts = [owed > 0 && groupDigits(owed), again > 0 && `${groupDigits(again)} again`];
  return `${name} ${counts.filter(Boolean).join(' + ')}`.trim();
}

function describeRemovals(rows: readonly OutlineRow[]): string {
  const deleted = rows.filter(({ planned }) => mayRemoveMessages(planned)).length;
  const trimmed = rows.filter(({ planned }) => planned.trimmed).length;
  const sentences = [
    deleted > 0 && `This deletes ${countOf(deleted, 'existing stream')}.`,
    trimmed > 0 && `Limits remove messages of ${countOf(trimmed, 'stream')}.`,
  ];
  const overwrites = rows.some(({ planned }) => planned.merge?.entries?.some(({ action }) => action === 'overwrite'));
  return (
    sentences.filter(Boolean).join(' ') ||
    (overwrites ? 'Only saved values are overwritten.' : 'No existing message is removed.')
  );
}

function describeSafetyBackups(streams: RestoreResult['streams']): string[] {
  const saved = streams.flatMap(({ replaced }) => (replaced?.now === 'replaced' && replaced.savedIn ? replaced : []));
  const first = saved[0]?.savedIn;
  if (first === undefined) return [];
  const path = saved.length === 1 ? first : dirname(first);
  const shown = (isInsideFolder(process.cwd(), path) && relative(process.cwd(), path)) || path;
  const setAside = sum(saved, ({ setAsideMessages }) => setAsideMessages);
  const contents = setAside === 0 ? '' : `, with up to ${countOf(setAside, 'removed message')},`;
  const hasOthers = streams.some(({ replaced }) => replaced?.savedIn !== undefined && replaced.now !== 'replaced');
  const owner = hasOthers ? ' of the restored stream' : '';
  return [
    saved.length === 1
      ? `The safety backup${owner}${contents} is ${shown}`
      : `The safety backups${contents} are in ${shown}`,
  ];
}

function sum<T>(items: readonly T[], read: (item: T) => number | undefined): number {
  return items.reduce((total, item) => total + (read(item) ?? 0), 0);
}
