import { createPlaceholderSubjectError } from '../../../config/names/pausedSubject';
import { stepsFieldOf } from '../../../nextStep';
import type { RecoveryReport, SavedStream, StreamRecovery, StreamRepair } from '../../../results/recoveryResults';
import { countOf } from '../../../util/text/format';
import { listPartialLossSteps } from '../../repairPlan/listRepairSteps';
import { createAssessment, type Assessment, type Finding, type Severity } from '../../run/assessment';
import { describeReset } from './describeResetBackups';
import { formatConsumerNames, listResetConsumers } from './lostConsumers';
import { statusOf, type StreamStatus } from './streamStatus';

const severityByStatus: Readonly<Record<StreamStatus, Severity | undefined>> = {
  noWayBack: 'error',
  offlineWithoutBackup: 'error',
  behindBackup: 'error',
  backupMismatch: 'error',
  leftByRestore: 'error',
  restoreFromBackup: 'error',
  restoreFromMirror: 'error',
  offline: 'error',
  noQuorum: 'error',
  noLeader: 'error',
  shortReplica: 'warning',
  paused: 'warning',
  unfinishedRestore: 'warning',
  unfinishedApply: 'warning',
  consumerAhead: 'warning',
  positionsToRestore: 'warning',
  noFreeServer: 'warning',
  waitsForPeerRemoval: 'warning',
  unknown: 'warning',
  needsNewerServer: 'warning',
  healsByItself: 'note',
  singleCopy: 'note',
  healthy: undefined,
};

/**
 * Returns how severely a stream is at risk, or undefined if it is not. `error`: its messages are lost or unreachable.
 * `warning`: it is degraded until the user acts. `note`: it is recovering or has a single copy, and needs no action now.
 */
export function riskOf(stream: StreamRecovery | SavedStream): Severity | undefined {
  // A stream that exists only in backups and has no reset was deleted on purpose.
  if (!('verdict' in stream)) return stream.lastVerifiedBackup.reset === undefined ? undefined : 'error';
  return severityByStatus[statusOf(stream)];
}

/** Returns the names of the streams at risk that need an action. Only they make the status `degraded`. */
export function listStreamsNeedingAction({
  streams,
  onlyInBackups = [],
  closedStreams = [],
}: RecoveryReport): string[] {
  const atRisk = [...streams, ...onlyInBackups].filter((stream) => (riskOf(stream) ?? 'note') !== 'note');
  return [...new Set([...atRisk, ...closedStreams].map(({ name }) => name))];
}

/** Returns whether a stream has a loss that does not affect its verdict: a partial one, or the backlog of a fresh queue. */
export function hasQuietLoss(repair: StreamRepair | undefined): repair is StreamRepair {
  return repair !== undefined && (repair.reason === 'partialLoss' || (repair.action !== 'none' && !repair.loss));
}

/**
 * Assesses a recovery report. There is one finding for each stream at risk, and a note for each loss that raises no alarm.
 *
 * @param hasSystemContext Whether the user specified a system context, so that the report must cover all servers.
 */
export function assessRisks(report: RecoveryReport, hasSystemContext = false): Assessment {
  const { closedStreams = [] } = report;
  const findings = [...report.streams, ...(report.onlyInBackups ?? [])].flatMap((stream): Finding[] => {
    const severity = riskOf(stream);
    if (severity === undefined || closedStreams.some(({ name }) => name === stream.name)) return [];
    // Its only finding is the one about its consumers.
    if ('verdict' in stream && statusOf(stream) === 'positionsToRestore') return [];
    const why = 'verdict' in stream ? stream.why : describeReset(stream.lastVerifiedBackup, stream.repair);
    const pause = 'verdict' in stream && stream.isPaused ? createPlaceholderSubjectError(stream.name) : undefined;
    return [
      {
        severity,
        stream: stream.name,
        text: `${stream.name}: ${why}`,
        ...stepsFieldOf([pause, 'verdict' in stream ? stream.unfinishedRestore : undefined]),
      },
    ];
  });
  for (const { name: stream, ...advice } of closedStreams) findings.push({ severity: 'error', stream, ...advice });
  for (const { name: stream, repair } of report.streams)
    if (hasQuietLoss(repair))
      findings.push({
        severity: 'note',
        stream,
        text: `${stream}: ${repair.why}`,
        ...(repair.reason === 'partialLoss' && { steps: listPartialLossSteps([stream]) }),
      });
  for (const stream of report.streams.filter(({ resetConsumers }) => resetConsumers !== undefined)) {
    const names = formatConsumerNames(listResetConsumers([stream]));
    const text = `${stream.name}: The loss of a server may have reset ${names}, which can repeat or skip messages.`;
    findings.push({ severity: 'warning', stream: stream.name, text });
  }
  const { limitsInReach } = report;
  if (limitsInReach)
    findings.push({
      severity: 'warning',
      text: "The account is near its storage limit, because a lost server's bytes still count.",
    });
  const needingAction = listStreamsNeedingAction(report);
  const lacksQuorum = report.quorumOfMeta?.held === false;
  if (needingAction.length > 0 || lacksQuorum) {
    const quorumNote = lacksQuorum ? 'The cluster has no quorum. ' : '';
    return createAssessment('degraded', `${quorumNote}Streams that need attention: ${needingAction.length}.`, findings);
  }
  if (limitsInReach) return createAssessment('degraded', "The account's storage limit needs attention.", findings);
  const summary = summarizeSoundAccount(report);
  return hasSystemContext && !report.allServers
    ? createAssessment('incomplete', `The system context could not be used. ${summary}`, findings)
    : createAssessment('ok', summary, findings);
}

/** Does not deny a loss if a stream is missing, because some losses cannot be distinguished from a deletion. */
function summarizeSoundAccount({ streams, onlyInBackups: { length: missing } = [] }: RecoveryReport): string {
  if (missing === 0) return `Assessed ${countOf(streams.length, 'stream')}: none is lost or waiting for an action.`;
  return `No existing stream needs an action. ${countOf(missing, 'stream')} ${missing === 1 ? 'exists' : 'exist'} only in backups.`;
}
