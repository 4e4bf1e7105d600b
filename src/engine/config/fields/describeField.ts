import type { ConfigurationKind, ComparedField, FieldValue, PlainValue } from '../../results/configurationResults';
import type { Integer } from '../../model';
import { isSecretFieldName } from '../../redact';
import { formatBytes, formatDuration, groupDigits } from '../../util/text/format';
import { describeMark } from './marks';
import type { FieldUnit } from './fieldTypes';
import { fieldAt } from './knownFields';
import { listSourceEdits } from './listSourceEdits';

/** The unit and special values of an integer field. */
interface IntegerMeaning {
  unit: FieldUnit;
  special: Readonly<Record<string, string>>;
}

/**
 * Returns a human-readable form of an integer field: `24 h`, `1.0 GiB`, `unlimited`, `1,000,000 messages`.
 *
 * @param path Property names starting from the root, without array indexes.
 * @returns Undefined if the number needs no explanation or the field is not a quantity.
 */
export function describeField(kind: ConfigurationKind, path: readonly string[], value: Integer): string | undefined {
  const meaning = findIntegerMeaning(kind, path.join('.'));
  if (meaning === undefined) return undefined;
  const special = meaning.special[value.toString()];
  return special ?? formatQuantity(BigInt(value), meaning.unit);
}

/**
 * Returns a human-readable form of a change: `unlimited → 24 h`, `1.0 GiB → 100 B`.
 *
 * @returns Undefined if the numbers need no explanation or would be rounded to the same text, or if the field is not a quantity.
 */
export function describeChange(kind: ConfigurationKind, change: ComparedField): string | undefined {
  return describeQuantities(kind, change)?.join(' → ') ?? describeMark(change);
}

/** Returns the two values that {@link describeChange} shows for a quantity. */
export function describeQuantities(
  kind: ConfigurationKind,
  { field, from, to }: ComparedField,
): [from: string, to: string] | undefined {
  const meaning = findIntegerMeaning(kind, field);
  const isInformative = [from, to].flatMap(integersOf).some((value) => describeField(kind, [field], value));
  if (meaning === undefined || !isInformative) return undefined;
  const format = (value: PlainValue) =>
    integersOf(value)
      .map((each) => formatValue(each, meaning))
      .join(', ') || 'not set';
  return format(from) === format(to) ? undefined : [format(from), format(to)];
}

/** Formats the old and new value of a field. Hides the values of a secret field. */
export function formatChangedValues(kind: ConfigurationKind, change: ComparedField): string {
  if (isSecretFieldName(change.field)) return '…';
  const edits = listSourceEdits(change);
  if (edits.length > 0) return edits.map(({ action, text }) => `${action} ${text}`).join(', ');
  const values = [change.from, change.to].map((value) => (value === null ? 'not set' : JSON.stringify(value)));
  return describeChange(kind, change) ?? values.join(' → ');
}

/** Formats the value of a field, with its unit if it has one. Hides the value of a secret field. */
export function describeValue(kind: ConfigurationKind, { field, value }: FieldValue): string {
  if (isSecretFieldName(field)) return '…';
  const meaning = findIntegerMeaning(kind, field);
  const quantities = meaning ? integersOf(value).map((each) => formatValue(each, meaning)) : [];
  return quantities.join(', ') || JSON.stringify(value);
}

function findIntegerMeaning(kind: ConfigurationKind, path: string): IntegerMeaning | undefined {
  const { unit, special = {} } = fieldAt(kind, path) ?? {};
  return unit && { unit, special };
}

function formatQuantity(value: bigint, unit: FieldUnit): string | undefined {
  const groupedDigits = groupDigits(value);
  switch (unit) {
    case 'nanoseconds':
      return formatDuration(value);
    case 'bytes':
      return value >= 1024n ? `${formatBytes(Number(value))} (${groupedDigits} bytes)` : undefined;
    case 'bits per second':
      return `${groupedDigits} bits per second, ${formatBytes(Number(value) / 8)} per second`;
    case 'sequence':
      return value > 999n ? `sequence ${groupedDigits}` : undefined;
    default:
      return value > 999n ? `${groupedDigits} ${unit}` : undefined;
  }
}

/** Formats a value with its unit, even if the value is small. Omits the exact byte count. */
function formatValue(value: bigint, { unit, special }: IntegerMeaning): string {
  const specialText = special[value.toString()];
  if (specialText !== undefined) return specialText;
  const groupedDigits = groupDigits(value);
  switch (unit) {
    case 'nanoseconds':
      return formatDuration(value);
    case 'bytes':
      return formatBytes(Number(value));
    case 'bits per second':
      return `${formatBytes(Number(value) / 8)} per second`;
    case 'sequence':
      return `sequence ${groupedDigits}`;
    default:
      return `${groupedDigits} ${value === 1n ? unit.replace(/ies$/, 'y').replace(/s$/, '') : unit}`;
  }
}

/** Returns the integers in a value or array. Ignores anything that is not an integer. */
function integersOf(value: PlainValue): bigint[] {
  return (Array.isArray(value) ? value : [value]).flatMap((each) => {
    const digits = typeof each === 'number' || typeof each === 'string' ? String(each) : '';
    return /^-?\d+$/.test(digits) ? [BigInt(digits)] : [];
  });
}
