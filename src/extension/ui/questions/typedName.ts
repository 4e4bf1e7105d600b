import { visible } from '../../../engine';
import type { TextStep } from './ask';
import { t } from '../l10n';

/** Has a person type a name, so that nobody agrees by habit. What cannot be seen cannot be typed: its visible form will do. */
export function typedName(name: string, prompt: string): TextStep {
  const seen = visible(name);
  return {
    kind: 'text',
    prompt,
    placeholder: seen,
    validate: (text) => (text === name || text === seen ? undefined : t('Type {0} to confirm, or press Escape.', seen)),
    apply: () => undefined,
  };
}

/** Whoever types more names than these types them by habit. */
const mostTyped = 3;

/**
 * The same for several: each by its name or, where they are many, all at once by their number.
 *
 * @param promptOf what becomes of one of them, and that its name is to be typed
 * @param all what becomes of all: `100 streams are replaced.`
 */
export function typedNames(names: readonly string[], promptOf: (name: string) => string, all: string): TextStep[] {
  if (names.length <= mostTyped) return names.map((name) => typedName(name, promptOf(name)));
  return [typedName(String(names.length), t('{0} Type their number, {1}, to confirm.', all, names.length))];
}
