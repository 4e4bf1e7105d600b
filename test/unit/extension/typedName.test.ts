import assert from 'node:assert/strict';
import { createTypedConfirmationSteps } from '../../../src/extension/ui/questions/typedName';

describe('typed confirmation', () => {
  const createSteps = (count: number) => {
    const names = Array.from({ length: count }, (_, index) => `S${index}`);
    return createTypedConfirmationSteps(names, (name) => `${name} is replaced.`, `${count} streams are replaced.`);
  };

  it('requires the user to type each name if there are only a few names', () => {
    const steps = createSteps(3);
    assert.deepEqual(
      steps.map(({ prompt }) => prompt),
      ['S0 is replaced.', 'S1 is replaced.', 'S2 is replaced.'],
    );
    assert.deepEqual(
      steps.map((step, index) => step.validate?.(`S${index}`)),
      [undefined, undefined, undefined],
    );
    assert.equal(steps[0]?.validate?.('S1'), 'Type S0 to confirm, or press Escape.');
  });

  it('requires the user to type only the count if there are many names', () => {
    const [step, ...others] = createSteps(100);
    assert.deepEqual(others, []);
    assert.equal(step?.prompt, '100 streams are replaced. To confirm, type the count: 100.');
    assert.equal(step.validate?.('100'), undefined);
    assert.equal(step.validate?.('S0'), 'Type 100 to confirm, or press Escape.');
  });
});
