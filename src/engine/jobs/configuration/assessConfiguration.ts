import { describeValue, formatChangedValues } from '../../config/fields/describeField';
import { collectSteps, stepsFieldOf, type NextStep } from '../../nextStep';
import type {
  AppliedChange,
  BackupConfigurationResult,
  FieldChange,
  PlannedChange,
  RecreatedStream,
  RestoreConfigurationResult,
  StreamChoice,
} from '../../results/configurationResults';
import { parentOf } from '../../storage/address';
import { countOf, formatFirstNames, joinNames } from '../../util/text/format';
import { optionName } from '../../util/userTerms';
import { createAssessment, toFindings, type Assessment, type Finding, type RunReport } from '../run/assessment';
import { describeKnownServer } from '../server/knownServer';
import { listUnsavableStreams } from './backUpLosingStreams';
import { describeAppliedDeletion, describePlannedDeletions, formatMessageCount } from './describeDeletions';
import { describeUndo } from './describeUndo';
import { listLosingStreams, listNamesToConfirm } from './plan/confirmations';
import { countChanges, isSent, withUpdateStreams, type ConfigurationPlan } from './plan/plan';
import { describeName } from './plan/requestedDeletions';

type NamedItem = Pick<PlannedChange, 'stream' | 'consumer'>;

const maxListedNames = 20;
/** Number of rows of 80 columns beyond which the heading of a plan scrolls away before its prompt. */
const maxOutlineRows = 14;
const maxSummaryWarnings = 3;

const streamChoiceNotes: Readonly<Record<StreamChoice, string>> = {
  fileName: 'Its file is named after this stream.',
  folderName: 'Its folder is named after this stream.',
  onlyStream: 'The files around it define only this stream.',
  filter: 'Its filter matches only this stream.',
  answer: 'You specified this stream for its file.',
  selected: 'Its file names no stream, so the selected stream is used.',
};

/** Returns the lines of a configuration plan. Omits the unchanged streams and consumers that need no remark. */
export function describePlannedChanges(changes: readonly PlannedChange[]): string[] {
  return changes.filter(needsMention).flatMap((change) => {
    const { streamChosenBy } = change;
    const notes = [
      ...(streamChosenBy ? [streamChoiceNotes[streamChosenBy]] : []),
      ...listFields(change),
      ...listCautions(change),
      ...numberSteps(change),
    ];
    return [`  ${verbOf(change)} ${describeName(change)}`, ...notes.map((note) => `    ${note}`)];
  });
}

/** Returns one line for all items with the same changes, and each caution once. A long plan ends with a summary. */
function outlineChanges({ items, context, server }: ConfigurationPlan): string[] {
  const changes = items.map(({ change }) => change).filter(needsMention);
  const nameAll = (group: readonly NamedItem[]) =>
    formatFirstNames(
      group.map((each) => (each.consumer === undefined ? each.stream : describeName(each))),
      6,
    );
  const byVerb = [...Map.groupBy(changes, verbOf)];
  const rows = byVerb.flatMap(([verb, all]) =>
    [...Map.groupBy(all, (each) => listFields(each).join('; '))].map(
      ([fields, group]) => `  ${verb} ${nameAll(group)}${fields && ` with ${fields}`}`,
    ),
  );
  const groupCautions = (all: readonly PlannedChange[], list: typeof listCautions) => {
    const notes = all.flatMap((change) => list(change).map((text) => ({ ...change, text })));
    return [...Map.groupBy(notes, ({ text }) => text)].map(([text, group]) => `${nameAll(group)}: ${text}`);
  };
  const stepped = changes.filter(({ procedure }) => procedure);
  for (const group of Map.groupBy(stepped, (change) => numberSteps(change).join()).values())
    rows.push(`  Steps for ${nameAll(group)}:`, ...numberSteps(group[0]!).map((text) => `    ${text}`));
  const lines = [...rows, ...groupCautions(changes, listCautions)];
  if (lines.reduce((sum, { length }) => sum + Math.ceil(length / 80), 0) <= maxOutlineRows) return lines;
  const sent = items.filter(isSent).map(({ change }) => change);
  const losing = sent.filter(({ deletes }) => deletes);
  const deleted = losing.reduce((sum, { deletes }) => sum + (deletes?.messages ?? 0), 0);
  const warnings = [...new Set(sent.flatMap((change) => change.warnings))];
  const inSummary = warnings.slice(0, maxSummaryWarnings);
  const omitted = warnings.length - inSummary.length;
  return [
    ...rows,
    ...groupCautions(changes, (change) => listCautions(change).filter((text) => !inSummary.includes(text))),
    '',
    `In total, for ${context} (${describeKnownServer(server)}): ${byVerb.map(([verb, { length }]) => `${verb} ${length}`).join(', ')}.`,
    ...groupCautions(changes, (change) => change.warnings.filter((text) => inSummary.includes(text))),
    ...(omitted > 0 ? [`The plan above has ${countOf(omitted, 'more warning')}.`] : []),
    ...(deleted > 0 ? [`The plan deletes up to ${countOf(deleted, 'message')} of ${nameAll(losing)}.`] : []),
  ];
}

/** Returns the place of an item's mistake, such as `nats/orders.json, line 4`, or undefined if it has none. */
export function formatRejectedPlace(
  { file, rejectedLines }: PlannedChange,
  formatPath = (path: string) => path,
): string | undefined {
  if (file === undefined || rejectedLines === undefined) return undefined;
  if (rejectedLines.length === 0) return formatPath(file);
  return `${formatPath(file)}, ${rejectedLines.length === 1 ? 'line' : 'lines'} ${joinNames(rejectedLines.map(String))}`;
}

function needsMention({ action, warnings, changes }: PlannedChange): boolean {
  return action !== 'unchanged' || warnings.length + changes.length > 0;
}

function verbOf({ action, recreation }: PlannedChange): string {
  const update = recreation ? 'recreate' : 'update';
  return { create: 'create', update, differs: 'leave different', refused: 'cannot apply', unchanged: 'keep' }[action];
}

function listFields({ kind, values = [], changes }: PlannedChange): string[] {
  return [
    ...values.map((each) => `${each.field}: ${describeValue(kind, each)}`),
    ...changes.map((each) => describeFieldChange(kind, each)),
  ];
}

function numberSteps({ procedure = [] }: PlannedChange): string[] {
  return procedure.map((text, index) => `Step ${index + 1}: ${text}`);
}

function listCautions(change: PlannedChange): string[] {
  const { deletes, error, warnings } = change;
  const place = formatRejectedPlace(change);
  const deletion = deletes && `Deletes ${formatMessageCount(deletes)}: ${deletes.reason}`;
  return [deletion ?? [], error?.message ?? [], place === undefined ? [] : `See ${place}`, warnings].flat();
}

function describeFieldChange(kind: PlannedChange['kind'], change: FieldChange): string {
  const { field, to: value, verdict, reason } = change;
  const values =
    verdict === 'ignored'
      ? `${describeValue(kind, { field, value })} has no effect`
      : formatChangedValues(kind, change);
  return `${field}: ${values}${reason === undefined ? '' : ` (${reason})`}`;
}

/** Returns the lines of a whole plan for the tool, except for the problems and warnings of its files. */
export function describePlan(plan: ConfigurationPlan, backsUpFirst: boolean, isBrief = false): string[] {
  const { items, onlyOnServer = [], asked } = plan;
  const lines = isBrief ? outlineChanges(plan) : describePlannedChanges(items.map(({ change }) => change));
  lines.push(...describePlannedDeletions((plan.deletions ?? []).map(({ deletion }) => deletion)));
  if (onlyOnServer.length > 0)
    lines.push(
      `  only on the server, and kept: ${formatFirstNames(onlyOnServer.map(describeName), isBrief ? 3 : maxListedNames)}`,
    );
  const unvalidated = items.filter((item) => isSent(item) && item.change.judgedBy === 'unknown');
  if (unvalidated.length > 0 && asked.unasked.length > 0) {
    lines.push(`The server has not validated ${countOf(unvalidated.length, 'change')}, so applying the plan may fail:`);
    lines.push(...asked.unasked.slice(0, 2).map((reason) => `  ${reason}`));
  }
  return [...lines, ...describeSafetyBackups(plan, backsUpFirst)];
}

/** States whether the messages that a plan deletes can be brought back. */
export function describeSafetyBackups(plan: ConfigurationPlan, backsUpFirst: boolean): string[] {
  if (listLosingStreams(plan).length === 0) return [];
  if (!backsUpFirst) return ['No safety backup is taken, so the deleted data cannot be brought back.'];
  const unsavable = formatFirstNames(listUnsavableStreams(plan), maxListedNames);
  if (unsavable === '') return [`A safety backup of ${formatFirstNames(listLosingStreams(plan), 3)} is taken first.`];
  return [
    `This server cannot restore messages into memory streams, so the changes to ${unsavable} need --no-backup-first.`,
  ];
}

/** Returns the result of a plan that was not applied. */
export function toDryRunResult({
  items,
  problems,
  warnings,
  onlyOnServer,
  deletions,
}: ConfigurationPlan): RestoreConfigurationResult {
  const plan = items.map(({ change }) => change);
  return {
    plan,
    problems,
    ...(warnings && { warnings }),
    ...(onlyOnServer && { onlyOnServer }),
    ...(deletions && { deletions: deletions.map(({ deletion }) => deletion) }),
    applied: [],
    failed: [],
  };
}

/** Returns the step that plans the refused items again with recreations, if that can help. */
export function offerRecreation({ items }: ConfigurationPlan, source: string): NextStep[] {
  const streams = new Set(items.flatMap(({ change }) => (change.recreation === 'offered' ? change.stream : [])));
  return streams.size === 0 ? [] : [{ kind: 'recreate', source, streams: [...streams] }];
}

/** Assesses a plan that was not applied. The details are the problems and warnings of its files. */
export function assessDryRun(plan: ConfigurationPlan, source: string, backsUpFirst: boolean): RunReport {
  const { plan: changes, problems, warnings = [], deletions = [] } = toDryRunResult(plan);
  const unusable = problems.length === 0 ? '' : `, and ${countOf(problems.length, 'file')} cannot be used`;
  return {
    status:
      problems.length === 0 && [...changes, ...deletions].every(({ action }) => action !== 'refused')
        ? 'ok'
        : 'incomplete',
    details: [
      ...problems.map(({ message }) => `  cannot read: ${message}`),
      ...[...warnings, ...(plan.undo?.advice ?? [])].map(({ text }) => `  Warning: ${text}`),
    ],
    summary: `Dry run: ${countOf(countChanges(plan), 'change')} would be applied${unusable}. Nothing was changed.`,
    steps: [
      ...offerRecreation(plan, source),
      // The restore of a position is the safe alternative to confirming that messages are skipped.
      ...collectSteps(changes.filter(({ skipsMessages }) => skipsMessages)),
      ...listApplySteps(
        listNamesToConfirm(plan).length > 0 ? plan : withUpdateStreams(plan, true),
        source,
        backsUpFirst,
      ),
      ...collectSteps([...changes, ...changes.map(({ error }) => error), ...problems, ...warnings]),
    ],
  };
}

/** Returns the steps that apply a plan which needs confirmations. The streams that cannot be backed up get their own step. */
function listApplySteps(plan: ConfigurationPlan, source: string, backsUpFirst: boolean): NextStep[] {
  const losing = listLosingStreams(plan);
  const exclude = backsUpFirst ? listUnsavableStreams(plan) : [];
  const confirm = listNamesToConfirm(plan).filter((name) => !exclude.includes(name));
  const saved = [...(backsUpFirst ? losing : []), ...listNamesToConfirm(plan, ['recreates'])].filter((name) =>
    confirm.includes(name),
  );
  const atRisk = listNamesToConfirm(plan, ['skipsMessages']);
  const goal =
    (saved.length > 0 ? `back up ${formatFirstNames(saved, 3)} and apply all changes` : 'apply all changes') +
    (atRisk.length > 0 ? ` although messages of ${formatFirstNames(atRisk, 3)} can be lost` : '');
  const skipped = !plan.updateStreams && { skipsUpdates: true as const };
  const steps: NextStep[] = [];
  if (confirm.length > 0) {
    const options = {
      ...skipped,
      ...(exclude.length > 0 && { exclude }),
      ...(!backsUpFirst && { withoutBackup: true as const }),
    };
    steps.push({ kind: 'applyPlan', source, confirm, ...options, ...(saved.length > 0 && { backsUp: true }), goal });
  }
  if (exclude.length > 0) {
    const goal = `apply the changes to ${formatFirstNames(exclude, 3)} without a backup`;
    steps.push({ kind: 'applyPlan', source, confirm: exclude, ...skipped, withoutBackup: true, goal });
  }
  return steps;
}

/**
 * Assesses an applied configuration plan. The status is `drifted` if everything was applied, but existing
 * streams or consumers still differ because updates were not requested.
 */
export function assessApply(result: RestoreConfigurationResult): Assessment {
  const {
    plan,
    problems,
    warnings = [],
    applied,
    failed,
    recreated = [],
    deletions = [],
    deleted = [],
    afterUndo = [],
  } = result;
  const altered = applied.flatMap((item) =>
    item.differences.map(
      ({ field, sent, returned }) =>
        `The server stored ${JSON.stringify(returned)} instead of ${JSON.stringify(sent)} for ${field} of ${describeName(item)}.`,
    ),
  );
  // A failed recreation comes first, because a notification shows only the first error, and the stream may be gone.
  const errors = [
    ...recreated.flatMap(({ error }) => error ?? []),
    ...problems,
    ...failed.map(({ error }) => error),
    ...deleted.flatMap(({ error }) => error ?? []),
  ];
  const gaps = [...errors.map(({ message }) => message), ...altered];
  const findings = [
    ...toFindings('error', [...new Set(gaps)], stepsFieldOf(errors)),
    ...recreated.flatMap((each) => describeRecreation(each, recreated.length > 1)),
    ...toFindings(
      'warning',
      applied.map(({ warning }) => warning),
    ),
    ...toFindings('note', [describeContinuation(applied)]),
    ...describeUndo(result),
    ...deleted.flatMap(describeAppliedDeletion),
    ...[...afterUndo, ...warnings].map((advice) => ({ severity: 'warning' as const, ...advice })),
  ];
  const count = (items: readonly { action: string }[], action: string) =>
    items.filter((each) => each.action === action).length;
  const unchanged = count(plan, 'unchanged');
  const different = count(plan, 'differs');
  const removed = deleted.filter(({ error }) => error === undefined).length;
  const totals = `Created ${count(applied, 'create')} and updated ${count(applied, 'update')} of ${countOf(plan.length, 'configuration')}; ${unchanged} unchanged${removed > 0 ? `; ${removed} deleted` : ''}.`;
  if (errors.some(({ code }) => code === 'cancelled'))
    return createAssessment('cancelled', `The run was canceled. ${totals}`, findings);
  const partly = failed.filter(({ isPartlyApplied }) => isPartlyApplied).length;
  const settled = unchanged + different + count(deletions, 'absent') + afterUndo.length;
  if (applied.length + partly + recreated.length + removed + settled === 0)
    return createAssessment('failed', 'Nothing was applied.', findings);
  if (gaps.length > 0) return createAssessment('incomplete', `Not everything was applied. ${totals}`, findings);
  if (different === 0) return createAssessment('ok', totals, findings);
  return createAssessment(
    'drifted',
    `${totals} To update ${different === 1 ? 'the one that differs' : `the ${different} that differ`}, use the option ${optionName('updateStreams')}.`,
    findings,
  );
}

function describeContinuation(applied: readonly AppliedChange[]): string | undefined {
  const names = applied.flatMap(({ stream, isInProgress }) => (isInProgress ? stream : []));
  return names.length === 0
    ? undefined
    : `The server continues to create the new replicas of ${formatFirstNames(names, 5)}.`;
}

function describeRecreation(
  { stream, savedIn = '', pausedSeconds = 0, warnings, error }: RecreatedStream,
  isOneOfSeveral: boolean,
): Finding[] {
  if (error !== undefined) return [];
  const orBrief = (brief: string) => (isOneOfSeveral ? { brief } : {});
  return [
    ...toFindings(
      'warning',
      [`Recreated ${stream}, so restart the clients that consume or watch it.`],
      orBrief('Restart the clients that consume or watch the recreated streams.'),
    ),
    ...toFindings('warning', warnings),
    ...toFindings(
      'note',
      [`Its publishers were rejected for ${pausedSeconds.toFixed(1)} s. Its safety backup is ${savedIn}`],
      orBrief(`Their safety backups are in ${parentOf(savedIn)}`),
    ),
  ];
}

/** Assesses an export of configuration files. */
export function assessExport({
  directory,
  written,
  unchanged,
  gone,
  replaced,
  skipped = [],
  warnings = [],
  failed,
}: BackupConfigurationResult): Assessment {
  const errors = failed.map(({ error }) => error.message);
  const notes = [
    ...skipped.map(({ message }) => message).filter((message) => !errors.includes(message)),
    ...warnings,
    ...gone.map(
      ({ name }) =>
        `${name} was kept, although its stream or consumer is not on the server. Delete the file if that is intended.`,
    ),
    replaced && `The previous contents of the changed files are in ${replaced}`,
  ];
  const findings = [
    ...toFindings('error', errors, stepsFieldOf(failed.map(({ error }) => error))),
    ...toFindings('note', notes),
  ];
  const totals = `Wrote ${countOf(written.length, 'file')}, ${unchanged.length} unchanged: ${directory}`;
  if (failed.some(({ error }) => error.code === 'cancelled'))
    return createAssessment('cancelled', `The export was canceled. ${totals}`, findings);
  if (written.length + unchanged.length === 0) {
    return createAssessment(
      'failed',
      `${failed.length === 0 ? 'There are no streams to export.' : 'The export failed.'} No file was written.`,
      findings,
    );
  }
  return failed.length === 0
    ? createAssessment('ok', totals, findings)
    : createAssessment('incomplete', `The export is incomplete. ${totals}`, findings);
}
