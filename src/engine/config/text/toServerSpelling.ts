import { applyEdits, type Edit, type Node } from 'jsonc-parser';
import { parseJsonTree } from '../../util/json/jsonc';
import { foldName } from '../../util/json/repeatedName';
import { allFields, memberFields, type FieldTable } from '../fields/knownFields';

/** Matches the date, the time and the zone of an RFC 3339 timestamp, which may have a space or lowercase letters. */
const looseTimePattern = /^(\d{4}-\d\d-\d\d)[T ](\d\d:\d\d:\d\d(?:\.\d+)?)(Z|[+-]\d\d:\d\d)$/i;

/**
 * Respells the valid JSON of a configuration file as the NATS CLI would send it. That program reads field names in any letter
 * case, and an empty `compression` as `none`. A time gets the only form of RFC 3339 that the server reads. Every value stays on its line.
 */
export function toServerSpelling(text: string): string {
  const root = parseJsonTree(text);
  return root === undefined ? text : applyEdits(text, listEdits(root, allFields));
}

function listEdits({ type, children = [] }: Node, fields: FieldTable): Edit[] {
  if (type === 'array') return children.flatMap((element) => listEdits(element, fields));
  return children.flatMap(({ children: [key, value] = [] }) => {
    if (key === undefined || value === undefined) return [];
    if (key.value === 'config') return listEdits(value, fields);
    const name = foldName(String(key.value));
    if (!Object.hasOwn(fields, name)) return [];
    const members = memberFields[name];
    const time = fields[name]?.type === 'time' ? looseTimePattern.exec(String(value.value)) : null;
    return [
      ...(name === key.value ? [] : [replaceWith(key, name)]),
      ...(name === 'compression' && value.value === '' ? [replaceWith(value, 'none')] : []),
      ...(time ? [replaceWith(value, `${time[1]}T${time[2]}${time[3]?.toUpperCase()}`)] : []),
      ...(members === undefined ? [] : listEdits(value, members)),
    ];
  });
}

function replaceWith({ offset, length }: Node, word: string): Edit {
  return { offset, length, content: `"${word}"` };
}
