import { escapeInvisible } from '../../../engine/helpers';
import type { TextStep } from './ask';
import { t } from '../l10n';

/**
 * Creates a step in which the user types a name, to prevent confirming out of habit. Invisible characters cannot be
 * typed, so the escaped form of the name is also accepted.
 */
export function createTypedConfirmationStep(name: string, prompt: string): TextStep {
  const escapedName = escapeInvisible(name);
  return {
    kind: 'text',
    prompt,
    placeholder: escapedName,
    validate: (text) =>
      text === name || text === escapedName ? undefined : t('Type {0} to confirm, or press Escape.', escapedName),
    apply: () => undefined,
  };
}

/**
 * Maximum number of names that the user must type individually to confirm. For more names, the user types their count,
 * because repeated typing becomes mechanical.
 */
const maxTypedNames = 3;

/**
 * Creates the confirmation steps for several names. The user types each name or, if there are many, their count.
 *
 * @param formatPrompt Returns the prompt for one name, which states what will happen and asks the user to type the name.
 * @param summary Description of what will happen to all of them, such as `100 streams are replaced.`
 */
export function createTypedConfirmationSteps(
  names: readonly string[],
  formatPrompt: (name: string) => string,
  summary: string,
): TextStep[] {
  if (names.length <= maxTypedNames) return names.map((name) => createTypedConfirmationStep(name, formatPrompt(name)));
  return [
    createTypedConfirmationStep(String(names.length), t('{0} To confirm, type the count: {1}.', summary, names.length)),
  ];
}
