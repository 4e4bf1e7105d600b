import type { ReplicaOutcome } from '../../results/peerResults';
import type { CleanedUpStream } from '../../results/recoveryResults';
import type { ExtractedStream, RemoveResult, RestoreResult } from '../../results/runResults';
import { assessRestore, findPublisherOutage } from '../restore/assessRestore';
import { createAssessment, toFindings, type Assessment, type Finding, type Judgement } from '../run/assessment';

/** Assesses a deletion of streams, consumers or messages. Its warnings mean that a message may have been lost. */
export function assessRemoval({ streams }: Pick<RemoveResult, 'streams'>): Judgement {
  const errors = new Set(streams.flatMap(({ error }) => error?.message ?? []));
  const risks = new Set(streams.flatMap(({ warnings = [] }) => warnings));
  const kept = streams.filter(({ outcome }) => outcome !== 'removed');
  return judge([...errors], [...toFindings('urgent', [...risks]), ...findPublisherOutage(kept)]);
}

/** Assesses the finishing or rollback of an interrupted operation. Only a restore has a summary. */
export function assessResolution(
  context: string,
  {
    isResolved,
    restore,
    removal,
    warnings = [],
  }: { isResolved: boolean; restore?: RestoreResult; removal?: RemoveResult; warnings?: string[] },
): Assessment {
  const { findings } = assessRemoval(removal ?? { streams: [] });
  const assessment = restore === undefined ? createAssessment('ok', '', findings) : assessRestore(context, restore);
  return {
    ...assessment,
    status: isResolved ? assessment.status : 'incomplete',
    details: [...assessment.details, ...warnings],
    findings: [...assessment.findings, ...toFindings('warning', warnings)],
  };
}

/** Assesses an extraction or an export. A stream that the user canceled is no problem. */
export function assessExtraction(streams: readonly ExtractedStream[]): Judgement {
  const errors = streams.flatMap(({ outcome, error }) => (outcome === 'failed' && error?.message) || []);
  const caveats = streams.flatMap(({ name, warnings }) => warnings.map((text) => `${name}: ${text}`));
  return judge(errors, toFindings('warning', caveats));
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
  return judge(kept.map(({ name, error }) => error?.message ?? `${name} ${reason}`));
}

function judge(errors: readonly string[], others: Judgement['findings'] = []): Judgement {
  return { status: errors.length > 0 ? 'incomplete' : 'ok', findings: [...toFindings('error', errors), ...others] };
}
