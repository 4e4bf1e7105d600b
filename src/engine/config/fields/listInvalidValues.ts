import type { ConfigurationKind } from '../../results/configurationResults';
import type { JsonObject, JsonValue } from '../../model';
import { stringifyJson } from '../../util/json/losslessJson';
import { typeNames, type Field } from './fieldTypes';
import { parseFieldQuantity } from './parseFieldQuantity';
import { findIntendedChoice, formatFieldPath, listUnreadableValues, type UnreadableValue } from './unreadableValue';

/** Maximum number of characters of a value that a message quotes. */
const maxQuotedLength = 100;

/**
 * Lists the values, at any depth, that no server can decode. An unknown enum value is accepted unless it is a
 * misspelling of a known one, because a newer server may support it.
 *
 * @returns Each value's position, and message text that follows the name of the file.
 */
export function listInvalidValues(
  kind: ConfigurationKind,
  config: JsonObject,
): { path: UnreadableValue['path']; message: string }[] {
  return listUnreadableValues(kind, config, true).map(({ path, field, value }) => {
    const name = formatFieldPath({ path });
    const correction = suggestValue(field, value, (text) => parseFieldQuantity(kind, name.split('.'), text));
    const advice =
      correction === undefined || stringifyJson(value).length > maxQuotedLength
        ? ''
        : ` Write ${correction} instead of ${stringifyJson(value)}.`;
    return { path, message: `has an invalid value for "${name}": it must be ${describeType(field)}.${advice}` };
  });
}

function describeType({ type, unit }: Field): string {
  if (typeof type === 'object') return `one of "${Object.keys(type.choice).join('", "')}"`;
  return unit === 'bytes' ? `a number of bytes, as ${typeNames[type]}` : typeNames[type];
}

/** Returns the JSON text of the value that the user probably meant. */
function suggestValue(
  field: Field,
  value: JsonValue,
  parseQuantity: (text: string) => bigint | undefined,
): string | undefined {
  const suggestNumber = (text: JsonValue) => {
    if (typeof text !== 'string') return undefined;
    return /^-?(0|[1-9]\d{0,17})$/.test(text) ? text : parseQuantity(text)?.toString();
  };
  if (field.type === 'durations' && Array.isArray(value)) {
    const elements = value.map((each) => (typeof each === 'number' ? String(each) : suggestNumber(each)));
    return value.some((each) => typeof each === 'string') && !elements.includes(undefined)
      ? `[${elements.join(', ')}]`
      : undefined;
  }
  if (typeof value !== 'string') return undefined;
  if (field.type === 'flag') return /^(true|false)$/i.exec(value)?.[0].toLowerCase();
  if (field.type === 'texts') return JSON.stringify([value]);
  if (typeof field.type !== 'object') return field.unit === undefined ? undefined : suggestNumber(value);
  const choice = findIntendedChoice(field, value);
  return choice && JSON.stringify(choice);
}
