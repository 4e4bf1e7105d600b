import {
  assessRecovery,
  assessRisks,
  describeAccountAtRisk,
  dismissResetConsumers,
  findOtherAccountsAtRisk,
  followRunbook,
  lossStatusOf,
  messageOf,
  readCatalog,
  restorableBackupOf,
  riskOf,
  statusOf,
  toNextSteps,
  type ConnectionSettings,
  type OperationContext,
  type RecoveryReport,
  type RunbookStep,
  type StreamRecovery,
  type StreamStatus,
  type VerifiedBackup,
} from '../../engine';
import { summarizeRisks } from '../brief/summarizeRisks';
import { findContextArgument } from '../findContext';
import { hasConnectionFlags } from '../formatFlags';
import { formatNextSteps, type FormattedStep } from '../formatNextStep';
import { formatTable, indentLine, type Line, isBrief, type Outcome } from '../output';
import { usageError, type Invocation } from '../readArguments';
import { resolveOtherContext, resolveReadOnlySettings } from '../resolveConnection';

const statusLabels: Readonly<Record<StreamStatus, string>> = {
  noWayBack: 'unrecoverable',
  offlineWithoutBackup: 'offline, no backup',
  behindBackup: 'data loss',
  backupMismatch: 'backup mismatch',
  leftByRestore: 'possibly left by a failed restore',
  restoreFromBackup: 'restore from backup',
  restoreFromMirror: 'restore from a mirror',
  offline: 'offline',
  noQuorum: 'unavailable, no quorum',
  noLeader: 'unavailable, no leader',
  shortReplica: 'short replica',
  paused: 'rejects publishers',
  unfinishedRestore: 'unfinished restore',
  unfinishedApply: 'unfinished apply',
  consumerAhead: 'consumer skips messages',
  positionsToRestore: 'positions to restore',
  noFreeServer: 'available, no spare server',
  waitsForPeerRemoval: 'available, waiting for peer removal',
  unknown: 'not checked',
  needsNewerServer: 'needs a newer server',
  healsByItself: 'recovering',
  singleCopy: 'single copy',
  healthy: 'healthy',
};

export async function runAssess(invocation: Invocation, ctx: OperationContext): Promise<Outcome> {
  const settings = await resolveReadOnlySettings(invocation, ctx.signal);
  const systemContext = invocation.flags['system-context'];
  const system =
    systemContext === undefined
      ? {}
      : { systemSettings: await resolveOtherContext(systemContext, invocation, ctx.signal) };
  const catalog = await readCatalog(invocation.directory, settings.context, { signal: ctx.signal });
  const records = { context: settings.context, locations: [invocation.directory] };
  const dismissed = invocation.flags['dismiss-consumer']?.map(parseConsumerPath);
  if (dismissed !== undefined) await dismissResetConsumers(records, dismissed);
  const report = await assessRecovery({ settings, catalog, recordLocations: records.locations, ...system }, ctx);
  // Command lines for the NATS CLI must name the real context, which `--name` and the connection flags override.
  const context = hasConnectionFlags(invocation.flags) ? undefined : await findContextArgument(invocation);
  const { steps } = await followRunbook({ ...report, context: context ?? '' }, records);
  const assessment = assessRisks(report, system.systemSettings !== undefined);
  const { otherAccounts, lines } = await checkOtherAccounts(invocation, system.systemSettings, report, ctx.signal);
  const result = { ...report, steps, ...(otherAccounts.length > 0 && { otherAccounts }) };
  const brief = isBrief(invocation) ? summarizeRisks(report, steps, assessment) : undefined;
  if (brief !== undefined) return { ...brief, details: [...brief.details, ...lines], result };

  const commands = await Promise.all(
    steps.map((step) =>
      formatNextSteps(invocation, step.commands?.flatMap((each) => toNextSteps(each, report)) ?? [], ctx.signal),
    ),
  );
  const details = [
    ...formatStreamTable(report),
    '',
    ...assessment.details,
    ...describeServers(report),
    ...lines,
    ...report.notKnown,
    ...describeSteps(steps, commands),
  ];
  return {
    ...assessment,
    details,
    steps: [...commands.flat(), ...(assessment.steps ?? [])],
    result,
  };
}

async function checkOtherAccounts(
  { directory: location }: Invocation,
  systemSettings: ConnectionSettings | undefined,
  report: RecoveryReport,
  signal: AbortSignal,
): Promise<{ otherAccounts: object[]; lines: string[] }> {
  try {
    const otherAccounts = systemSettings
      ? await findOtherAccountsAtRisk({ location, systemSettings }, report, signal)
      : [];
    return { otherAccounts, lines: otherAccounts.map(describeAccountAtRisk) };
  } catch (error) {
    if (signal.aborted) throw error;
    return { otherAccounts: [], lines: [`Could not check the other accounts. ${messageOf(error)}`] };
  }
}

function parseConsumerPath(path: string): { stream: string; name: string } {
  const [, stream, name] = /^([^/]+)\/(.+)$/.exec(path) ?? [];
  if (stream === undefined || name === undefined)
    throw usageError('--dismiss-consumer needs a stream and a consumer, such as ORDERS/billing.');
  return { stream, name };
}

function formatStreamTable({ streams, onlyInBackups = [], closedStreams = [] }: RecoveryReport): string[] {
  const closed = new Set(closedStreams.map(({ name }) => name));
  const formatTime = (backup: VerifiedBackup | undefined) =>
    restorableBackupOf(backup)?.startedAt.replace(/\.\d+Z$/, 'Z') ?? 'none';
  const toRow = (stream: StreamRecovery) => [
    stream.name,
    statusLabels[closed.has(stream.name) && riskOf(stream) === undefined ? 'paused' : statusOf(stream)],
    `${stream.current} of ${stream.replicas}`,
    formatTime((stream.repair?.loss && stream.repair.backup) ?? stream.lastVerifiedBackup),
  ];
  const savedRows = onlyInBackups.map((stream) => [
    stream.name,
    riskOf(stream) === undefined ? 'only in backups' : statusLabels[lossStatusOf(stream.repair)],
    '0',
    formatTime(stream.repair?.backup ?? stream.lastVerifiedBackup),
  ]);
  return formatTable([['STREAM', 'STATUS', 'REPLICAS', 'LAST GOOD BACKUP'], ...streams.map(toRow), ...savedRows]);
}

function describeServers({ servers }: RecoveryReport): string[] {
  const offline = servers.flatMap(({ name, online }) => (online ? [] : name));
  return offline.length === 0 ? [] : [`Servers that do not respond: ${offline.join(', ')}.`];
}

function describeSteps(steps: readonly RunbookStep[], commands: readonly FormattedStep[][]): Line[] {
  const ifGone = steps.some(({ kind, state }) => kind === 'startServers' && state !== 'done')
    ? 'If the servers cannot be restarted:'
    : 'If the servers or their data cannot be recovered:';
  const headings = { first: 'First:', ifGone, afterwards: 'Afterward:' };
  const marks = { open: '', waits: '', underWay: '[in progress] ', done: '[done] ' };
  return steps.flatMap(({ number, state, phase, text, why, typed = [] }, index) => [
    ...(steps[index - 1]?.phase === phase ? [] : ['', headings[phase]]),
    `${number}. ${marks[state]}${text}`,
    ...(why === undefined ? [] : [`   ${why}`]),
    ...[...labelAlternatives(commands[index] ?? []), ...typed].map((line) => indentLine(line, 5)),
    ...(index === steps.length - 1 ? [''] : []),
  ]);
}

/** Puts its goal above each of several commands, so that alternatives do not look like one script. */
function labelAlternatives(steps: readonly FormattedStep[]): Line[] {
  const hasAlternatives =
    steps.length > 1 &&
    steps.some(({ kind }) => ['acceptLoss', 'dismissConsumers', 'restore', 'repair'].includes(kind));
  return steps.flatMap(({ goal, command }) => (hasAlternatives ? [`To ${goal}:`, command.indented(2)] : [command]));
}
