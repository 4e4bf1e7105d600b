import { assertSettles, uploadWait, type WaitOptions } from './awaitSettled';
import { returnToInterest, type InterestTarget } from './returnToInterest';
import type { StepResult, StreamStep, SweepStep, WaitStep } from './step';
import { sweep } from './sweep';

/** The stream on which steps run, and the means by which its operation sends requests. */
export interface StepTarget extends InterestTarget, Pick<WaitOptions, 'read'> {
  stream: string;
  /** Names of the durable consumers that a new stream must have. */
  durable: readonly string[];
}

/** Time after which an optional wait ends without progress. A server that is down must not keep a new stream closed. */
const optionalWaitTimeoutMs = 3000;

/** Runs a step that concerns a stream itself. @throws BackupError if no later step is safe. */
export async function runStep(step: StreamStep | WaitStep | SweepStep, target: StepTarget): Promise<StepResult> {
  const { api, stream, signal, read, durable, send } = target;
  if (step.kind === 'sweep') return await sweep(api, stream, step, signal);
  if (step.kind === 'stream' && step.protectsConsumers) return await returnToInterest(step.config, target);
  if (step.kind === 'stream') await send(step.config);
  else {
    const { until, isOptional } = step;
    const goal = until && { ...uploadWait, until, consumers: durable };
    const stallTimeoutMs = isOptional && optionalWaitTimeoutMs;
    await assertSettles(api, stream, { signal, ...(read && { read }), stallTimeoutMs, ...goal });
  }
  return { warnings: [] };
}
