import { isSecretFieldName, redact, redactName } from '../../redact';
import { isObject } from '../isObject';
import { ComputedList, type LazyList } from '../lazyList';
import { ShellCommand } from '../text/shellCommand';

/** Maximum number of a list's items in one part of a text. */
const itemsPerPart = 256;

/**
 * Serializes a result as JSON with secrets redacted. Each value is redacted separately, because redacting the final
 * text could remove quotes and brackets.
 *
 * @param adapt Called for each array and object, with the name of its property, and may return a replacement.
 */
export function stringifyRedacted(
  result: unknown,
  adapt: (value: object, name: string) => unknown = (value) => value,
): string {
  return JSON.stringify(result, (name, value: unknown) => {
    if (typeof value === 'string') return redact(value);
    if (typeof value === 'bigint' || value instanceof ShellCommand) return String(value);
    if (Array.isArray(value)) return adapt(value, name);
    return isObject(value) ? adapt(withoutNamedSecrets(value), name) : value;
  });
}

/** Yields the text of {@link stringifyRedacted} in parts, because a million keys would need a string of 400 MB. */
export function* stringifyRedactedInParts(value: unknown): Generator<string, void> {
  if (isLongList(value)) {
    for (let start = 0; start < value.length; start += itemsPerPart) {
      const length = Math.min(itemsPerPart, value.length - start);
      const items = Array.from({ length }, (_, offset) => value.at(start + offset));
      yield (start === 0 ? '[' : ',') + stringifyRedacted(items).slice(1, -1);
    }
    yield ']';
  } else if (isObject(value) && hasLongList(value)) {
    const properties = Object.entries(withoutNamedSecrets(value)).filter(([, each]) => each !== undefined);
    for (const [index, [name, each]] of properties.entries()) {
      yield `${index === 0 ? '{' : ','}${JSON.stringify(name)}:`;
      yield* stringifyRedactedInParts(each);
    }
    yield '}';
  } else yield stringifyRedacted(value);
}

function isLongList(value: unknown): value is LazyList<unknown> {
  return (Array.isArray(value) || value instanceof ComputedList) && value.length > itemsPerPart;
}

function hasLongList(value: unknown): boolean {
  return isLongList(value) || (isObject(value) && Object.values(value).some(hasLongList));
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
