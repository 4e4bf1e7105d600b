import { createScanner } from 'jsonc-parser';
import { consumerConfigOrder, streamConfigOrder, streamFields } from '../fields/fieldOrder';
import { findIntendedName } from '../fields/findIntendedField';
import { allFields } from '../fields/knownFields';

/** Returns the name of the stream or consumer that an invalid configuration was meant to define, if it has one. */
export function guessEntityName(text: string): { stream: string } | { stream?: string; consumer: string } | undefined {
  const outer = scanTopLevelFields(text);
  // Saved info and wrapped files have the configuration in `config`.
  const isWrapped = outer.has('config') && !outer.has('subjects') && !outer.has('durable_name');
  const fields = isWrapped ? scanTopLevelFields(text.replace(/^[^]*?"config"\s*:/, ''), true) : outer;
  const name = fields.get('durable_name') ?? fields.get('name');
  if (name === undefined) return undefined;
  const intended = [...fields.keys()].map((field) => findIntendedName(field, allFields) ?? field);
  const hasFieldOnlyIn = (order: object, other: object) =>
    intended.some((field) => Object.hasOwn(order, field) && !Object.hasOwn(other, field));
  const isStream = hasFieldOnlyIn(streamConfigOrder, consumerConfigOrder);
  const isConsumer = hasFieldOnlyIn(consumerConfigOrder, streamConfigOrder);
  if (isStream === isConsumer) return undefined;
  if (isStream) return { stream: name };
  const [stream] = streamFields.flatMap((field) => outer.get(field) ?? fields.get(field) ?? []);
  return { ...(stream !== undefined && { stream }), consumer: name };
}

/** Returns the lowercase names of the top-level properties, each with its value if that is a non-empty string. */
function scanTopLevelFields(text: string, isNested = false): Map<string, string | undefined> {
  const fields = new Map<string, string | undefined>();
  const scanner = createScanner(text, true);
  let depth = 0;
  let lastString = '';
  let field: string | undefined;
  while (scanner.getPosition() < text.length) {
    scanner.scan();
    const first = text[scanner.getTokenOffset()];
    if (first === '{' || first === '[') depth += 1;
    else if (first === '}' || first === ']') depth -= 1;
    // A string without its closing quote includes the rest of its line.
    else if (first === '"') lastString = text[scanner.getPosition() - 1] === '"' ? scanner.getTokenValue() : '';
    if (depth === 0 && first === '}' && isNested) break;
    if (field !== undefined) fields.set(field, first === '"' && lastString !== '' ? lastString : undefined);
    field = first === ':' && depth === 1 ? lastString.toLowerCase() : undefined;
  }
  return fields;
}
