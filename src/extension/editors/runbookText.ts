import {
  findDataLosses,
  hasLostData,
  isUnavailable,
  riskOf,
  toNextSteps,
  unknownServersPlaceholder,
  type RecoveryReport,
  type RunbookPhase,
  type RunbookStep,
} from '../../engine';
import { groupDigits } from '../../engine/helpers';
import type { RunbookPage } from '../services/recovery/runbooks';
import { formatLossHeading } from '../ui/dataLoss';
import { describeTime, joinNames, withLocalTimes } from '../ui/format';
import { t } from '../ui/l10n';
import { toRunbookButton, toStepButtons } from '../ui/stepButtons';
import { groupByRecoveryStatus } from '../ui/texts/recoveryStatusLabels';
import { arrangeButtons, escapeLine, styled, type PageLine } from './page/pageLine';

/** Maximum number of names that a step includes in its own text. */
const maxNamesInStep = 3;
/** Maximum number of names listed on one line. The Recovery view shows all of them. */
const maxListedNames = 40;
/** Indentation of the lines below the title of a step. */
const stepIndent = 5;
const phases: readonly RunbookPhase[] = ['first', 'ifGone', 'afterwards'];
/** The steps whose streams have no messages left on any server that responds, so that a restore must replace them. */
const replacingStepKinds: readonly RunbookStep['kind'][] = ['restore', 'redoRestore', 'fromMirror'];

/** Renders a runbook: the lost streams, the streams that are still available, and the recovery steps in order. */
export function renderRunbook(page: RunbookPage): PageLine[] {
  const { context, runbook, offline } = page;
  const body =
    runbook === undefined && offline === undefined
      ? ['', t('Checking servers and backups…')]
      : [...renderOutage(page), ...renderAssessment(page), ...renderPhases(page), ''];
  return [styled('heading', t('Runbook for context {0}', context)), ...body].map(escapeLine);
}

function renderOutage({ offline }: RunbookPage): PageLine[] {
  if (offline === undefined) return [];
  const { since, error, notes = [] } = offline;
  return [
    styled('error', t('No response since {0}. {1}', describeTime(since.getTime()), withLocalTimes(error.message))),
    t('This runbook is based on your backups. While it is visible, the server is checked every few seconds.'),
    ...notes.map((note) => styled('warning', note)),
  ];
}

function renderAssessment({ context, runbook, offline }: RunbookPage): PageLine[] {
  if (runbook === undefined) return [];
  const { report } = runbook;
  const time = describeTime(Date.parse(report.at));
  if (offline !== undefined) {
    const lastCheckText = t('Last successful check at {0}, nats-server {1}.', time, report.serverVersion);
    return [styled('detail', lastCheckText), '', ...renderStatus(report)];
  }
  const checkText = t('Checked at {0}, nats-server {1}.', time, report.serverVersion);
  const systemContextButton = toRunbookButton({ id: 'chooseSystemContext', targets: [{}] }, context);
  return [
    styled('detail', t('{0} This runbook updates automatically while it is visible.', checkText)),
    '',
    ...renderStatus(report),
    ...report.notKnown.map((text) => styled('detail', `  ${withLocalTimes(text)}`)),
    ...(report.clustered && !report.allServers ? arrangeButtons([systemContextButton], 2) : []),
  ];
}

function renderPhases({ context, runbook, offline }: RunbookPage): PageLine[] {
  const steps = offline?.steps ?? runbook?.steps ?? [];
  const deleted = offline === undefined && runbook !== undefined ? renderDeletedStreams(runbook.report) : [];
  const unfinished = offline === undefined && runbook !== undefined ? renderUnfinishedWork(runbook.report) : [];
  if (steps.length + deleted.length + unfinished.length === 0)
    return ['', styled('success', t('No action is needed.'))];
  const stepLines = phases.flatMap((phase) => {
    const lines = steps.flatMap((step) =>
      step.phase === phase ? ['', ...renderStep(step), ...renderStepButtons(step, context, runbook?.report)] : [],
    );
    return lines.length === 0 ? [] : ['', styled('heading', formatPhaseTitle(phase, steps)), ...lines];
  });
  const completion = offline === undefined && runbook?.isComplete ? renderCompletion(steps) : [];
  return [...completion, ...unfinished, ...stepLines, ...deleted];
}

function renderCompletion(steps: readonly RunbookStep[]): PageLine[] {
  const text = steps.every(({ state }) => state === 'done')
    ? t('The recovery is complete.')
    : t('The recovery is complete. Only the steps under "Afterward" remain.');
  return ['', styled('success', text)];
}

/** Renders the advice for the streams that an operation has left closed or with temporary values. No step covers them. */
function renderUnfinishedWork({ context, streams, closedStreams = [] }: RecoveryReport): PageLine[] {
  const closed = new Set(closedStreams.map(({ name }) => name));
  const open = streams
    .filter(({ name }) => !closed.has(name))
    .flatMap(({ unfinishedRestore, unfinishedApply }) => unfinishedRestore ?? unfinishedApply ?? []);
  const render = (style: 'error' | 'warning', advice: typeof open) =>
    advice.flatMap(({ text, steps = [] }) => [
      '',
      styled(style, text),
      ...arrangeButtons(toStepButtons(steps, context), 2),
    ]);
  return [...render('error', closedStreams), ...render('warning', open)];
}

/** Names the missing streams that count as deleted, because some losses cannot be distinguished from a deletion. */
function renderDeletedStreams({ context, onlyInBackups = [] }: RecoveryReport): PageLine[] {
  const deleted = onlyInBackups.filter(({ lastVerifiedBackup: { reset, safety } }) => !reset && safety !== 'salvage');
  if (deleted.length === 0) return [];
  const targets = deleted.map(({ name, repair, lastVerifiedBackup }) => ({
    stream: name,
    source: (repair?.backup ?? lastVerifiedBackup).directory,
  }));
  // A repair also returns the later messages of a mirror.
  const buttons = deleted.every(({ repair }) => repair !== undefined && repair.actionIfNamed !== 'none')
    ? toStepButtons([{ kind: 'repair', streams: deleted.map(({ name }) => name) }], context)
    : [toRunbookButton({ id: 'restoreStream', targets }, context)];
  return [
    '',
    styled('heading', t('Only in backups')),
    `  ${formatNames(deleted.map(({ name }) => name))}`,
    styled('detail', `  ${t('These streams appear to have been deleted on purpose. If they were not, restore them.')}`),
    ...arrangeButtons(buttons, 2),
  ];
}

/** Renders the buttons of a step that can be performed now. */
function renderStepButtons(
  { kind, state, commands = [] }: RunbookStep,
  context: string,
  report: RecoveryReport | undefined,
): PageLine[] {
  if (state !== 'open') return [];
  const buttons = commands.flatMap((command) => {
    // A stream that cannot be merged has several alternatives.
    if (report && kind === 'replaceEmptied' && command.id === 'restoreStream' && !command.isRepair)
      return toStepButtons(toNextSteps(command, report), context);
    if (report && (command.lostConsumer || command.isUnplaced))
      return toStepButtons(toNextSteps(command, report), context);
    if (!command.isRepair)
      return toRunbookButton(command, context, replacingStepKinds.includes(kind) ? 'replace' : undefined);
    const streams = command.targets.flatMap(({ stream }) => stream ?? []);
    const lost = report === undefined ? [] : findDataLosses(report);
    const repairedByDefault = new Set(lost.flatMap(({ name, repair }) => (repair?.action === 'none' ? [] : name)));
    // The steps for emptied and for missing streams belong to one loss, which one review repairs.
    const isDefault = streams.every((name) => repairedByDefault.has(name));
    return toStepButtons([{ kind: 'repair', ...(!isDefault && { streams }) }], context);
  });
  return arrangeButtons(
    buttons.map((button, index) => ({ ...button, isPrimary: index === 0 })),
    stepIndent,
  );
}

function formatPhaseTitle(phase: RunbookPhase, steps: readonly RunbookStep[]): string {
  if (phase !== 'ifGone') return phase === 'first' ? t('First') : t('Afterward');
  const servers = steps.find(({ kind }) => kind === 'startServers')?.open ?? [];
  if (servers.length === 0 || servers.includes(unknownServersPlaceholder))
    return t('If the servers or their data cannot be recovered');
  return t('If {0} cannot be restarted', formatNames(servers));
}

function renderStatus(report: RecoveryReport): PageLine[] {
  const { servers, quorumOfMeta: meta } = report;
  const lost = findDataLosses(report);
  const streams = report.streams.filter((stream) => !hasLostData(stream));
  const renderGroup = (title: string, isLost: boolean) => {
    const groups = groupByRecoveryStatus(
      streams.filter((each) => (isUnavailable(each) || riskOf(each) === 'error') === isLost),
    );
    const lines = [...groups].map(([label, group]) => `  ${label}: ${formatNames(group.map(({ name }) => name))}`);
    return lines.length === 0
      ? []
      : [styled('heading', title), ...lines.map((line) => styled(isLost ? 'error' : undefined, line))];
  };
  const offlineServers = servers.filter(({ online }) => !online);
  const describeOffline = (name: string, since: string | undefined) =>
    since === undefined
      ? t('{0} is not responding', name)
      : t('{0} has not responded since {1}', name, describeTime(Date.parse(since)));
  return [
    ...(lost.length === 0
      ? []
      : [
          styled('heading', formatLossHeading(lost)),
          styled('error', `  ${formatNames(lost.map(({ name }) => name))}`),
        ]),
    ...renderGroup(t('Lost or unavailable'), true),
    ...renderGroup(t('Other streams'), false),
    styled('heading', t('Servers')),
    ...offlineServers.map(({ name, offlineSince }) => styled('warning', `  ${describeOffline(name, offlineSince)}`)),
    ...(offlineServers.length === 0 ? [`  ${t('all known servers are responding')}`] : []),
    ...(meta?.held === false
      ? [styled('error', `  ${t('the cluster has no quorum: streams cannot be created, moved or restored')}`)]
      : []),
  ];
}

function renderStep(step: RunbookStep): PageLine[] {
  const { number, text, why, state, after, open, underWay, done, typed = [] } = step;
  const mark = state === 'done' ? '✓' : state === 'underWay' ? '…' : ' ';
  const head = `${mark} ${number}. ${withLocalTimes(text)}`;
  if (state === 'done') return [styled('success', head)];
  const indent = (line: string) => `${' '.repeat(stepIndent)}${line}`;
  const areNamesInText = open.length <= maxNamesInStep || open.every((name) => text.includes(name));
  const steps = formatNames(after.map(String));
  const prerequisiteText =
    after.length === 1 ? t('Complete step {0} first.', steps) : t('Complete steps {0} first.', steps);
  return [
    styled('heading', head),
    ...(state === 'waits' ? [styled('detail', indent(prerequisiteText))] : []),
    ...(why === undefined ? [] : [indent(withLocalTimes(why))]),
    ...(areNamesInText ? [] : [indent(formatNames(open))]),
    ...(done.length === 0 ? [] : [indent(t('Done: {0}', formatNames(done)))]),
    ...(underWay.length === 0 ? [] : [indent(t('In progress: {0}', formatNames(underWay)))]),
    ...typed.map((command) => command.indented(stepIndent + 4)),
  ];
}

/** Formats names as `A, B and C`, followed by the number of omitted names. */
function formatNames(names: readonly string[]): string {
  const omittedCount = names.length - maxListedNames;
  return joinNames(
    omittedCount > 0 ? [...names.slice(0, maxListedNames), t('{0} more', groupDigits(omittedCount))] : names,
  );
}
