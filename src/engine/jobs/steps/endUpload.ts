import type { StreamConfig } from '../../model';
import { listSteps } from './listSteps';
import { runStep, type StepTarget } from './runStep';
import type { StepResult } from './step';

/**
 * Runs the steps from the marked configuration of an upload to its wanted one. Call it once the upload's consumers exist.
 *
 * @throws BackupError if the stream keeps a temporary value.
 */
export async function endUpload(
  live: StreamConfig,
  wanted: StreamConfig,
  target: Omit<StepTarget, 'canHold'>,
): Promise<StepResult> {
  const { api, ephemeral = [] } = target;
  const facts = { version: api.rules.version, clustered: api.clustered, hasEphemeralConsumers: ephemeral.length > 0 };
  const steps = listSteps({
    ...facts,
    live,
    wanted,
    consumers: [],
    liveConsumers: [],
    hasDownServer: false,
    canClose: false,
  });
  const results: StepResult[] = [];
  for (const step of steps)
    if (step.kind === 'stream' || step.kind === 'wait' || step.kind === 'sweep')
      results.push(await runStep(step, { ...target, canHold: true }));
  return {
    warnings: results.flatMap(({ warnings }) => warnings),
    keepsHolder: results.some((each) => each.keepsHolder),
  };
}
