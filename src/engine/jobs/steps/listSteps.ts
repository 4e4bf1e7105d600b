import { hasRestoreMark, listTemporaryFields, withApplyMark } from '../../config/fields/marks';
import type { StreamConfig } from '../../model';
import { serverRules } from '../../nats/api/serverRules';
import { listEndingSteps } from './interestSteps';
import { hasFilter, listLiftedLimits, listLimitsToLift, withRoomForSweep } from './sizeLimits';
import { awaitNewConsumers, dependsOnEarlierChange, type Step, type StreamChange } from './step';
import { UpdateSteps } from './updateSteps';

/**
 * Returns the steps that take a stream and its consumers to their wanted configuration without losing a message or a position. They
 * also finish an interrupted apply, and end an upload. `test/fixtures/steps.txt` lists the results.
 */
export function listSteps(change: StreamChange): Step[] {
  const { live, wanted, consumers } = change;
  const own: Step[] = consumers.length > 0 ? [{ kind: 'consumers' }] : [];
  if (wanted === undefined) return dependsOnEarlierChange(change) ? [{ kind: 'wait' }, ...own] : own;
  if (live === undefined) return listCreationSteps(change, wanted, own);
  if (!hasRestoreMark(live)) return new UpdateSteps(change, live, wanted).list();
  // A stream that is put back keeps the values of an earlier upload.
  const needsSweep = listLiftedLimits(live).some(({ field, relaxed }) => wanted[field] !== relaxed);
  return listEndingSteps(live, wanted, change, needsSweep);
}

/** Returns whether the steps stop the publishers of a stream that is accepting messages. */
export function pausesPublishers(live: StreamConfig, steps: readonly Step[]): boolean {
  const isPaused = (config: StreamConfig) => listTemporaryFields(config).includes('subjects');
  const hasPause = steps.some((step) => step.kind === 'stream' && step.purpose === 'limits' && isPaused(step.config));
  return hasPause && !isPaused(live);
}

/** An interest stream discards messages until its consumers exist. It is therefore created without any input, or as a mirror with limits retention. */
function listCreationSteps(change: StreamChange, wanted: StreamConfig, own: readonly Step[]): Step[] {
  const rules = serverRules(change.version);
  const finish: Step = { kind: 'stream', purpose: 'finish', config: wanted };
  const prepare = (config: StreamConfig): Step[] => [{ kind: 'stream', purpose: 'prepare', config }, ...own];
  const canUpdate = rules.supportsClosedUpload && !(change.clustered && rules.forgetsUpdatedNewStream);
  if (wanted.retention !== 'interest' || own.length === 0 || !canUpdate) return [finish, ...own];
  if (wanted.mirror) {
    const consumers = change.consumers.map((each) => each.wanted);
    const lifted = listLimitsToLift(wanted, consumers, change.isMaxBytesRequired);
    const marked = withApplyMark(wanted, ['retention', ...withRoomForSweep(lifted, wanted, change)]);
    return [...prepare(marked), ...listEndingSteps(marked, wanted, change, consumers.some(hasFilter))];
  }
  if (!change.canClose) return [finish, ...own];
  return [...prepare(withApplyMark(wanted, ['subjects', 'sources'])), ...awaitNewConsumers(wanted), finish];
}
