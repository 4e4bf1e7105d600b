import type { ReplicaOutcome, StepDownResult } from '../../results/peerResults';
import type { CleanedUpStream } from '../../results/recoveryResults';
import { assessRemoval } from '../delete/assessRemoval';
import { assessRestore } from '../restore/assessRestore';
import {
  createAssessment,
  judgeByErrors,
  toFindings,
  type Assessment,
  type Finding,
  type Judgement,
} from '../run/assessment';
import type { ResolutionResult } from './interrupted/resolveOperation';

/** Assesses the finishing or rollback of an interrupted operation. Only a restore has a summary. */
export function assessResolution(
  context: string,
  { isResolved, isIncomplete, restore, removal, warnings = [] }: ResolutionResult,
): Assessment {
  const { findings } = assessRemoval(removal ?? { streams: [] });
  const assessment = restore === undefined ? createAssessment('ok', '', findings) : assessRestore(context, restore);
  return {
    ...assessment,
    status: isResolved && !isIncomplete ? assessment.status : 'incomplete',
    details: [...assessment.details, ...warnings],
    findings: [...assessment.findings, ...toFindings('warning', warnings)],
  };
}

/** Assesses the streams after the removal of a peer or a change of their replica count. */
export function assessReplicas(streams: readonly ReplicaOutcome[]): Judgement {
  const findings = streams.flatMap(({ name, outcome, why, error }): Finding[] => {
    const text = error?.message ?? `${name}: ${why}`;
    if (outcome === 'current') return [];
    return [outcome === 'empty' ? { severity: 'urgent', kind: 'loss', text } : { severity: 'error', text }];
  });
  return { status: findings.length > 0 ? 'incomplete' : 'ok', findings };
}

/** Assesses a confirmed deletion of the leftovers of failed restores. */
export function assessCleanUp(streams: readonly CleanedUpStream[]): Judgement {
  const kept = streams.filter(({ outcome }) => outcome !== 'removed');
  const reason = 'was not deleted because it has changed since it was checked.';
  return judgeByErrors(kept.map(({ name, error }) => error?.message ?? `${name} ${reason}`));
}

/** Assesses the step-down of a leader. */
export function assessStepDown({ to }: StepDownResult): Judgement {
  return judgeByErrors(to === undefined ? ['No new leader has been elected yet.'] : []);
}
