/** The steps with which a stream returns from its temporary limits retention. */
import { hasRestoreMark, isMarkedField } from '../../config/fields/marks';
import type { StreamConfig } from '../../model';
import { listLiftedLimits } from './sizeLimits';
import { endangersEphemeralConsumers, replicasOf } from './step';
import type { Step, StreamFacts, StreamStep, SweepStep } from './step';

/** Returns whether a marked stream still has to return to interest retention, or was interrupted while it did. */
export function needsInterestStep(marked: StreamConfig, facts: StreamFacts): boolean {
  const mayBeHeld = facts.hasEphemeralConsumers && endangersEphemeralConsumers(marked, facts);
  return isMarkedField(marked, 'retention') && (marked.retention === 'limits' || mayBeHeld);
}

/** Returns the request for interest retention. The stream keeps its mark, so that a later run can complete the step. */
export function createInterestStep(marked: StreamConfig, facts: StreamFacts): StreamStep {
  const protection = endangersEphemeralConsumers(marked, facts) && { protectsConsumers: true as const };
  return { kind: 'stream', purpose: 'interest', config: { ...marked, retention: 'interest' }, ...protection };
}

export function createSweepStep(marked: StreamConfig): SweepStep {
  return { kind: 'sweep', lifted: listLiftedLimits(marked), mustFit: hasRestoreMark(marked) };
}

/**
 * Returns the steps that end the temporary values of an upload or a new mirror, once its consumers exist.
 *
 * @param needsSweep Whether the stream may hold unneeded messages between its backlog. A sweep also removes the failed jobs of an upload.
 */
export function listEndingSteps(
  marked: StreamConfig,
  wanted: StreamConfig,
  facts: StreamFacts,
  needsSweep: boolean,
): Step[] {
  const finish: Step = { kind: 'stream', purpose: 'finish', config: wanted };
  if (wanted.retention !== 'interest') return [finish];
  // A cluster can defer the change of the retention.
  const wait: Step[] = facts.clustered ? [{ kind: 'wait', until: 'replicas' }] : [];
  const sweep = needsSweep ? [...wait, createSweepStep(marked)] : [];
  if (!needsInterestStep(marked, facts)) return [...sweep, finish];
  // A replica that lacks a consumer would remove its backlog.
  const replication: Step[] = replicasOf(marked) > 1 ? [{ kind: 'wait', until: 'consumers' }] : [];
  const interest = createInterestStep(marked, facts);
  return needsSweep || interest.protectsConsumers
    ? [...replication, interest, ...sweep, finish]
    : [...replication, { ...interest, config: wanted }];
}
