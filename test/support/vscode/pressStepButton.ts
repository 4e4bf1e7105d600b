import assert from 'node:assert/strict';
import type { NextStep } from '../../../src/engine';
import { runStepButton } from '../../../src/extension/ui/notify';
import { toStepButtons } from '../../../src/extension/ui/stepButtons';

/** Presses the button of a step, and resolves when its command has ended. */
export async function pressStepButton(step: NextStep, context: string): Promise<void> {
  await runStepButton(toStepButtons([step], context)[0] ?? assert.fail('the step has no button'));
}
