import { namesSecret, redact, redactName } from '../../redact';
import { isObject } from '../isObject';

/**
 * A result as JSON without secrets. Each value is redacted by itself: done to the whole text, that would take quotes and
 * brackets with it.
 *
 * @param shorten may put another list in the place of each one
 */
export function redactedJson(result: unknown, shorten = (list: unknown[]) => list): string {
  return JSON.stringify(result, (_, value: unknown) => {
    if (typeof value === 'string') return redact(value);
    if (typeof value === 'bigint') return String(value);
    if (Array.isArray(value)) return shorten(value);
    return isObject(value) ? withoutNamedSecrets(value) : value;
  });
}

/** A change names its field beside its values: `{field, from, to}`. */
function withoutNamedSecrets(object: Record<string, unknown>): object {
  const changesSecret = typeof object['field'] === 'string' && namesSecret(object['field']);
  const isSecret = (name: string) => namesSecret(name) || (changesSecret && (name === 'from' || name === 'to'));
  return Object.fromEntries(
    Object.entries(object).map(([name, value]) => [redactName(name), isSecret(name) ? '…' : value]),
  );
}
