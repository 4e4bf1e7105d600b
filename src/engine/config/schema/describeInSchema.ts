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
  const description = special[missing];
  const others = Object.entries(special).filter(([value]) => value !== String(missing));
  const same = others.filter(([, meaning]) => meaning === description).map(([value]) => `; ${value} is equivalent`);
  const rest = others
    .filter(([, meaning]) => meaning !== description)
    .map(([value, meaning]) => `; ${value} means ${meaning}`);
  // For a server-chosen default, use only its description and format field names as Markdown code.
  const first =
    usual === undefined
      ? `${missing}${description === undefined ? '' : ` (${description})`}`
      : String(description?.replace(/^the server's default: /, '').replace(/[a-z]+_[a-z]+/, '`$&`'));
  return [first, ...same, ...rest].join('');
}

function versionsOf({ since, until }: Field): string {
  if (until !== undefined) return `Supported up to server 2.${minors[minors.indexOf(until) - 1]}.`;
  return since === 0 ? `Supported by server 2.${minors[0]} and later.` : sinceServer(since);
}

export function sinceServer(minor: number): string {
  return `Requires server 2.${minor} or later.`;
}

/** Warning for a field that is not in the field table. */
export const unknownField =
  `This field is unknown to nats-server 2.${newest} and earlier. Servers 2.12 and later reject unknown fields, ` +
  `and older servers silently ignore them. A server newer than 2.${newest} may support this field.`;
