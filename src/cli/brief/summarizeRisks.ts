import {
  groupRisks,
  listImmediateSteps,
  type RecoveryReport,
  type RiskGroups,
  type RunbookStep,
  type RunReport,
} from '../../engine';
import { countOf } from '../../engine/helpers';
import {
  describeBackups,
  describeByKind,
  describeGroup,
  describeLosses,
  formatAgeOf,
  formatNames,
  shortenStep,
} from './describeStreams';

/** The steps whose instructions only repeat the streams' status and the goals of their commands. */
const selfEvidentSteps: readonly RunbookStep['kind'][] = ['replaceEmptied', 'restoreAnew', 'saveFirst', 'backUp'];

/**
 * Returns the short form of a recovery assessment. Returns undefined during a rescue, which leaves only five minutes for the
 * steps that the short form omits.
 */
export function summarizeRisks(
  report: RecoveryReport,
  runbook: readonly RunbookStep[],
  assessment: RunReport,
): RunReport | undefined {
  if (report.quorumOfMeta?.isRescued) return undefined;
  const groups = groupRisks(report);
  const { instructions, steps, awaitsServers } = listImmediateSteps(report, runbook);
  const servers = report.servers.flatMap(({ name, online }) => (online ? [] : name));
  // The step that recovers a single stream from its mirror repeats that stream's note.
  const [promoted, ...others] = instructions.flatMap(({ kind, open }) => (kind === 'fromMirror' ? open : []));
  const repeated = others.length === 0 ? groups.notes.find(({ stream }) => stream === promoted) : undefined;
  const lines = [
    ...describeLosses(groups.losses),
    ...(servers.length === 0
      ? []
      : [servers.length === 1 ? `Server ${servers[0]} is offline.` : `Servers ${formatNames(servers)} are offline.`]),
    ...(report.quorumOfMeta?.held === false ? ['The cluster has no quorum.'] : []),
    ...describeAvailability(groups),
    ...describeByKind(groups.notes.filter((note) => note !== repeated)),
    ...describeHealthy(groups, report),
    ...report.notKnown,
    ...describeCautions(groups),
    ...instructions
      .filter(({ kind }) => !selfEvidentSteps.includes(kind))
      .map(({ kind, text, why }) => (kind === 'startServers' || why === undefined ? text : `${text} ${why}`)),
    ...(awaitsServers ? ['If a server cannot be restarted, add --verbose for the steps that recover it.'] : []),
  ];
  const { status } = assessment;
  const summary = (status === 'incomplete' ? undefined : lines.pop()) ?? assessment.summary;
  const allSteps = [...steps, ...(assessment.steps ?? [])];
  return { status, details: lines, summary, steps: allSteps.map(shortenStep) };
}

function describeAvailability({ offline, withoutQuorum, degraded }: RiskGroups): string[] {
  const saved = offline.filter(({ backup }) => backup !== undefined);
  const unsaved = offline.flatMap(({ stream, backup }) => (backup === undefined ? stream : []));
  return [
    ...describeGroup(unsaved, 'is offline, and has no backup', 'are offline, and have no backup'),
    ...describeGroup(
      saved.map(({ stream }) => stream),
      'is offline',
      'are offline',
    ),
    ...describeBackups(saved),
    ...describeGroup(withoutQuorum, 'has no quorum, and accepts no messages', 'have no quorum, and accept no messages'),
    ...describeGroup(degraded, 'is available with fewer replicas', 'are available with fewer replicas'),
  ];
}

function describeHealthy(
  { healthy, unsaved, singleCopies, deleted }: RiskGroups,
  { streams, onlyInBackups = [] }: RecoveryReport,
): string[] {
  const count = countOf(
    healthy.length,
    healthy.length < streams.length + onlyInBackups.length ? 'other stream' : 'stream',
  );
  const age = formatAgeOf(healthy.map(({ takenAt }) => takenAt));
  return [
    ...describeGroup(singleCopies, 'has one replica and no backup', 'have one replica and no backup'),
    ...describeGroup(unsaved, 'has no backup', 'have no backup'),
    ...describeGroup(deleted, 'exists only in backups', 'exist only in backups'),
    ...(healthy.length === 0
      ? []
      : [`${count} ${healthy.length === 1 ? 'is' : 'are'} healthy and backed up (at most ${age} ago).`]),
  ];
}

function describeCautions({ cautions, losses }: RiskGroups): string[] {
  return cautions.map(({ streams, text }) =>
    streams.length === losses.length ? text : `${formatNames(streams)}: ${text}`,
  );
}
