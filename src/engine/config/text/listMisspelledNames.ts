import { findNodeAtLocation, getNodeValue } from 'jsonc-parser';
import type { JsonObject } from '../../model';
import { parseJsonTree } from '../../util/json/jsonc';
import { listMisspelledFields } from '../fields/findIntendedField';
import { allFields, fieldsOf } from '../fields/knownFields';
import { configurationNodeOf, detectKindOfTree } from './detectConfigurationKind';

/** The name of a misspelled field in a text, with its quotes. The offset is in UTF-16 code units. */
interface MisspelledName {
  offset: number;
  length: number;
  intended: string;
}

/** Lists the misspelled field names in a possibly incomplete configuration text. */
export function listMisspelledNames(text: string): MisspelledName[] {
  const root = parseJsonTree(text);
  if (root?.type !== 'object') return [];
  const config = configurationNodeOf(root);
  const kind = detectKindOfTree(config);
  const misspelled = listMisspelledFields(getNodeValue(config) as JsonObject, kind ? fieldsOf(kind) : allFields);
  return misspelled.flatMap(({ path, intended }) => {
    const name = findNodeAtLocation(config, path)?.parent?.children?.[0];
    return name === undefined ? [] : { offset: name.offset, length: name.length, intended };
  });
}
