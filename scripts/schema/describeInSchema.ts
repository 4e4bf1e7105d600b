import { serversRead } from '../../src/engine/config/fields/declaredFields';
import type { Field } from '../../src/engine/config/fields/fieldTypes';
import { minorVersionOf } from '../../src/engine/util/serverVersion';
import type { EnumDocumentation, FieldDocumentation } from './fieldTexts';

const knownMinorVersions = serversRead.map(minorVersionOf);
const newestMinorVersion = knownMinorVersions.at(-1);

/** Returns the Markdown documentation of a field: its description, unit, default and supported server versions. */
export function describeInSchema(field: Field, text: FieldDocumentation | EnumDocumentation): string {
  const unit = field.type === 'time' ? 'RFC 3339' : field.unit;
  const facts = [
    ...(unit === undefined ? [] : [`Unit: ${unit}.`]),
    ...('required' in text ? [] : [`Default: ${('default' in text && text.default) || describeDefault(field)}.`]),
    describeSupportedVersions(field),
  ];
  return `${text.text}\n\n${facts.join(' ')}`;
}

/** Describes the field's default and the meanings of its other special values. */
function describeDefault({ type, default: defaultValue, special = {}, usual }: Field): string {
  if (typeof type === 'object') return `\`${Object.keys(type.choice)[0]}\``;
  if (typeof defaultValue === 'boolean') return String(defaultValue);
  if (typeof defaultValue !== 'number') return 'none';
  const description = special[defaultValue];
  const others = Object.entries(special).filter(([value]) => value !== String(defaultValue));
  const equivalentNotes = others
    .filter(([, meaning]) => meaning === description)
    .map(([value]) => `; ${value} is equivalent`);
  const specialValueNotes = others
    .filter(([, meaning]) => meaning !== description)
    .map(([value, meaning]) => `; ${value} means ${meaning}`);
  // For a server-chosen default, use only its description and format field names as Markdown code.
  const defaultText =
    usual === undefined
      ? `${defaultValue}${description === undefined ? '' : ` (${description})`}`
      : String(description?.replace(/^the server's default: /, '').replace(/[a-z]+_[a-z]+/, '`$&`'));
  return [defaultText, ...equivalentNotes, ...specialValueNotes].join('');
}

function describeSupportedVersions({ since, until }: Field): string {
  if (until !== undefined)
    return `Supported up to server 2.${knownMinorVersions[knownMinorVersions.indexOf(until) - 1]}.`;
  return since === 0 ? `Supported by server 2.${knownMinorVersions[0]} and later.` : describeMinServerVersion(since);
}

export function describeMinServerVersion(minor: number): string {
  return `Requires server 2.${minor} or later.`;
}

/** Warning for a field that is not in the field table. */
export const unknownFieldWarning =
  `This field is unknown to nats-server 2.${newestMinorVersion} and earlier. Servers 2.12 and later reject unknown fields, ` +
  `and older servers silently ignore them. A server newer than 2.${newestMinorVersion} may support this field.`;
