import { listTemporaryFields, withApplyMark } from '../../../config/fields/applyMark';
import type { StreamConfig } from '../../../model';
import { serverRules } from '../../../nats/api/serverRules';
import { awaitNewConsumers, dependsOnEarlierChange, type Step, type StreamChange } from './step';
import { UpdateSteps } from './updateSteps';

/**
 * Returns the steps that take a stream and its consumers to their wanted configuration without losing a message or a
 * position. They also finish the steps of an interrupted apply. {@link UpdateSteps} has the reason for each step.
 */
export function listSteps(change: StreamChange): Step[] {
  const { live, wanted, consumers } = change;
  const own: Step[] = consumers.length > 0 ? [{ kind: 'consumers' }] : [];
  if (wanted === undefined) return dependsOnEarlierChange(change) ? [{ kind: 'wait' }, ...own] : own;
  if (live !== undefined) return new UpdateSteps(change, live, wanted).list();
  const finish: Step = { kind: 'stream', purpose: 'finish', config: wanted };
  if (!needsClosedCreation(change, wanted)) return [finish, ...own];
  const closed = withApplyMark(wanted, ['subjects', 'sources']);
  return [{ kind: 'stream', purpose: 'prepare', config: closed }, ...own, ...awaitNewConsumers(wanted), finish];
}

/** Returns whether the steps stop the publishers of a stream that is accepting messages. */
export function pausesPublishers(live: StreamConfig, steps: readonly Step[]): boolean {
  const isPaused = (config: StreamConfig) => listTemporaryFields(config).includes('subjects');
  const hasPause = steps.some((step) => step.kind === 'stream' && step.purpose === 'limits' && isPaused(step.config));
  return hasPause && !isPaused(live);
}

/** Returns whether a stream would discard messages until its consumers exist, and can be created without any input. */
function needsClosedCreation({ consumers, version, clustered, canClose }: StreamChange, wanted: StreamConfig): boolean {
  const rules = serverRules(version);
  const isPossible = canClose && rules.supportsClosedUpload && !(clustered && rules.forgetsUpdatedNewStream);
  return isPossible && wanted.retention === 'interest' && !wanted.mirror && consumers.length > 0;
}
