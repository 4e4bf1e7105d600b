import { serversRead } from '../fields/declaredFields';
import type { Field } from '../fields/fieldTypes';
import { minorOf } from '../../util/serverVersion';
import type { ChoiceText, FieldText } from './fieldTexts';

const minors = serversRead.map(minorOf);
const newest = minors.at(-1);

/** Returns the Markdown documentation of a field: its description, unit, default and supported server versions. */
export function describeInSchema(field: Field, text: FieldText | ChoiceText): string {
  const unit = field.type === 'time' ? 'RFC 3339' : field.unit;
  const facts = [
    ...(unit === undefined ? [] : [`Unit: ${unit}.`]),
    ...('required' in text ? [] : [`Default: ${('default' in text && text.default) || defaultOf(field)}.`]),
    versionsOf(field),
  ];
  return `${text.text}\n\n${facts.join(' ')}`;
}

/** Describes the field's default and the meanings of its other special values. */
function defaultOf({ type, default: missing, special = {}, usual }: Field): string {
  if (typeof type === 'object') return `\`${Object.keys(type.choice)[0]}\``;
  if (typeof missing === 'boolean') return String(missing);
  if (typeof missing !== 'number') return 'none';
  const words = special[missing];
  const others = Object.entries(special).filter(([value]) => value !== String(missing));
  const same = others.filter(([, meaning]) => meaning === words).map(([value]) => ` (${value} means the same)`);
  const rest = others.filter(([, meaning]) => meaning !== words).map(([value, meaning]) => `; ${value} is ${meaning}`);
  // For a server-chosen default, use only its description and format field names as Markdown code.
  const first =
    usual === undefined
      ? [missing, words].join(', ')
      : String(words?.replace(/^the server's default: /, '').replace(/[a-z]+_[a-z]+/, '`$&`'));
  return [first, ...same, ...rest].join('');
}

function versionsOf({ since, until }: Field): string {
  if (until !== undefined) return `Servers up to 2.${minors[minors.indexOf(until) - 1]}.`;
  return since === 0 ? `Every server from 2.${minors[0]} on.` : sinceServer(since);
}

export function sinceServer(minor: number): string {
  return `Server 2.${minor} and later.`;
}

/** Warning for a field that is not in the field table. */
export const unknownField =
  `No nats-server up to 2.${newest} knows this field. Servers from 2.12 on refuse a configuration with a field that ` +
  `they do not know; older ones drop it in silence. A server newer than 2.${newest} may know it.`;
