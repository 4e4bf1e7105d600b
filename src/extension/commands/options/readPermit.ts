import type { ContextGuard, WritePermit } from '../../services/contexts/contextGuard';
import { optionalTexts, rawOptions, requiredText } from './readOptions';

/**
 * Obtains a permit to write to the context that the options name.
 *
 * @param option The option that contains the context name.
 * @throws BackupError `readOnlyContext`, or `confirmationRequired` if the context is protected and "confirmContext"
 * does not name it.
 */
export function readPermit(guard: ContextGuard, options: object, option = 'context'): WritePermit {
  const raw = rawOptions(options);
  return permitOf(guard, options, requiredText(raw, option));
}

/** Obtains a permit to write to a context that comes from another option or from a setting. */
export function permitOf(guard: ContextGuard, options: object, context: string): WritePermit {
  const confirmed = optionalTexts(rawOptions(options), 'confirmContext') ?? [];
  return guard.permit(context, confirmed.includes(context) ? context : confirmed[0]);
}
