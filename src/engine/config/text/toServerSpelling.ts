import { applyEdits, type Edit, type Node } from 'jsonc-parser';
import { parseJsonTree } from '../../util/json/jsonc';
import { foldName } from '../../util/json/repeatedName';
import { fieldsOf, memberFields } from '../fields/knownFields';

/**
 * Respells the valid JSON of a configuration file as the NATS CLI would send it. That program reads field names in any letter
 * case, and an empty `compression` as `none`. Every value stays on its line.
 */
export function toServerSpelling(text: string): string {
  const root = parseJsonTree(text);
  const fields = { ...fieldsOf('stream'), ...fieldsOf('consumer') };
  return root === undefined ? text : applyEdits(text, listEdits(root, fields));
}

function listEdits({ type, children = [] }: Node, fields: object): Edit[] {
  if (type === 'array') return children.flatMap((element) => listEdits(element, fields));
  return children.flatMap(({ children: [key, value] = [] }) => {
    if (key === undefined || value === undefined) return [];
    if (key.value === 'config') return listEdits(value, fields);
    const name = foldName(String(key.value));
    if (!Object.hasOwn(fields, name)) return [];
    const members = memberFields[name];
    return [
      ...(name === key.value ? [] : [replaceWith(key, name)]),
      ...(name === 'compression' && value.value === '' ? [replaceWith(value, 'none')] : []),
      ...(members === undefined ? [] : listEdits(value, members)),
    ];
  });
}

function replaceWith({ offset, length }: Node, word: string): Edit {
  return { offset, length, content: `"${word}"` };
}
