import type { ConfigurationKind } from '../../results/configurationResults';
import { checkFieldType, type Field } from './fieldTypes';
import { fieldAt } from './knownFields';

const second = 1_000_000_000n;
const day = 86_400n * second;

/**
 * Nanoseconds per unit, as in the NATS CLI, where `m` is a minute and `M` is 30 days. `min` is the spelling that plans
 * and hovers use.
 */
const durationUnits: ReadonlyMap<string, bigint> = new Map(
  Object.entries({
    ns: 1n,
    us: 1000n,
    µs: 1000n,
    ms: 1_000_000n,
    s: second,
    m: 60n * second,
    min: 60n * second,
    h: 3600n * second,
    d: day,
    D: day,
    w: 7n * day,
    W: 7n * day,
    M: 30n * day,
    y: 365n * day,
    Y: 365n * day,
  }),
);

/** Longest text that can be a quantity. */
const maxTextLength = 64;

/**
 * Converts text such as `7d`, `1h30m`, `1GB`, `100` or `unlimited` to the number that a field requires. Units have the
 * same meaning as in the NATS CLI, so `1GB` and `1GiB` are both 2^30 bytes.
 *
 * @param path Property names starting from the root, without array indexes.
 * @returns Undefined if the field is not a quantity, the text is not one, or the field cannot hold the result.
 */
export function parseFieldQuantity(kind: ConfigurationKind, path: readonly string[], text: string): bigint | undefined {
  const field = fieldAt(kind, path.join('.'));
  if (field?.unit === undefined || text.length > maxTextLength) return undefined;
  const value = parseQuantity(field, text.trim());
  if (value === undefined) return undefined;
  const elementType = field.type === 'durations' ? 'duration' : field.type;
  return checkFieldType(elementType, value, '') === undefined ? value : undefined;
}

function parseQuantity({ unit, special = {} }: Field, text: string): bigint | undefined {
  if (text.toLowerCase() === 'unlimited') {
    const digits = ['-1', '0'].find((each) => special[each] === 'unlimited');
    return digits === undefined ? undefined : BigInt(digits);
  }
  // Any other duration needs a unit, because "3600" is more likely to mean seconds than nanoseconds.
  if (unit === 'nanoseconds') return text === '0' ? 0n : parseDuration(text);
  if (/^(\d+|-1)$/.test(text)) return BigInt(text);
  return unit === 'bytes' ? parseSize(text) : undefined;
}

/** Converts text such as `26h` or `1h30m` to nanoseconds. Returns undefined if it is not a duration. */
export function parseDuration(text: string): bigint | undefined {
  const parts = [...text.matchAll(/(\d+(?:\.\d+)?) ?([a-zA-Z\u00b5]+) ?/gy)];
  if (parts.length === 0 || parts.map(([part]) => part).join('') !== text) return undefined;
  let total = 0n;
  for (const [, number = '', unit = ''] of parts) {
    const length = durationUnits.get(unit);
    const nanoseconds = length === undefined ? undefined : multiply(number, length);
    if (nanoseconds === undefined) return undefined;
    total += nanoseconds;
  }
  return total;
}

/** Converts text such as `256KiB` to bytes. Returns undefined if it is not a number with a unit. */
export function parseSize(text: string): bigint | undefined {
  const [, number, prefix] = /^(\d+(?:\.\d+)?) ?(?:B|([KMGT])(?:I?B)?)$/.exec(text.toUpperCase()) ?? [];
  if (number === undefined) return undefined;
  return multiply(number, 1024n ** BigInt(prefix === undefined ? 0 : 'KMGT'.indexOf(prefix) + 1));
}

/**
 * Multiplies a decimal number and rounds down. Returns undefined if that would turn it into 0, which means unlimited in
 * most fields.
 */
function multiply(decimal: string, factor: bigint): bigint | undefined {
  const [whole = '', fraction = ''] = decimal.split('.');
  const digits = BigInt(whole + fraction);
  const product = (digits * factor) / 10n ** BigInt(fraction.length);
  return product === 0n && digits !== 0n ? undefined : product;
}
