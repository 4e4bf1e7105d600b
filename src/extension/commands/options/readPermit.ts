import type { ContextGuard, WritePermit } from '../../services/contexts/contextGuard';
import { readOptionalStrings, asRawOptions, readRequiredString } from './readOptions';

/**
 * Obtains a permit to write to the context that the options name.
 *
 * @param option The option that contains the context name.
 * @throws BackupError `readOnlyContext`, or `confirmationRequired` if the context is protected and "confirmContext"
 * does not name it.
 */
export function readPermit(guard: ContextGuard, options: object, option = 'context'): WritePermit {
  const raw = asRawOptions(options);
  return readPermitForContext(guard, options, readRequiredString(raw, option));
}

/** Obtains a permit to write to a context that comes from another option or from a setting. */
export function readPermitForContext(guard: ContextGuard, options: object, context: string): WritePermit {
  const confirmed = readOptionalStrings(asRawOptions(options), 'confirmContext') ?? [];
  return guard.permit(context, confirmed.includes(context) ? context : confirmed[0]);
}
