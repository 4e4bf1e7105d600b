import { isSecretFieldName, redact, redactName } from '../../redact';
import { isObject } from '../isObject';

/**
 * Serializes a result as JSON with secrets redacted. Each value is redacted separately, because redacting the final
 * text could remove quotes and brackets.
 *
 * @param shortenArray Called for each array, and may return a replacement.
 */
export function stringifyRedacted(result: unknown, shortenArray = (list: unknown[]) => list): string {
  return JSON.stringify(result, (_, value: unknown) => {
    if (typeof value === 'string') return redact(value);
    if (typeof value === 'bigint') return String(value);
    if (Array.isArray(value)) return shortenArray(value);
    return isObject(value) ? withoutNamedSecrets(value) : value;
  });
}

/**
 * Redacts properties whose name indicates a secret, including `from` and `to` in a `{field, from, to}` change to a
 * secret field.
 */
function withoutNamedSecrets(object: Record<string, unknown>): object {
  const changesSecret = typeof object['field'] === 'string' && isSecretFieldName(object['field']);
  const isSecret = (name: string) => isSecretFieldName(name) || (changesSecret && (name === 'from' || name === 'to'));
  return Object.fromEntries(
    Object.entries(object).map(([name, value]) => [redactName(name), isSecret(name) ? '…' : value]),
  );
}
