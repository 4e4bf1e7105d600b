import { findNodeAtLocation, type Node } from 'jsonc-parser';
import { parseJsonTree } from '../../util/json/jsonc';
import { streamFields } from '../fields/fieldOrder';
import { configurationNodeOf } from './detectConfigurationKind';
import { lineAtOffset } from './jsonText';
import { toServerSpelling } from './toServerSpelling';

/**
 * Returns the 1-based lines of the fields that a configuration file has, sorted and without duplicates.
 *
 * @param fields Dotted paths without array indexes, such as `sources.name`.
 */
export function findFieldLines(text: string, fields: readonly string[]): number[] {
  const respelled = toServerSpelling(text);
  const root = parseJsonTree(respelled);
  if (root === undefined) return [];
  // Saved consumer info names its stream outside its configuration.
  const parents = (field: string) => [configurationNodeOf(root), ...(streamFields.includes(field) ? [root] : [])];
  const nodes = fields.flatMap((field) => parents(field).flatMap((node) => findNodes(node, field.split('.'))));
  return [...new Set(nodes.map(({ offset }) => lineAtOffset(respelled, offset)))].sort((a, b) => a - b);
}

function findNodes(node: Node, path: readonly string[]): Node[] {
  const [name, ...rest] = path;
  if (name === undefined) return [node];
  if (node.type === 'array') return (node.children ?? []).flatMap((element) => findNodes(element, path));
  const member = findNodeAtLocation(node, [name]);
  return member === undefined ? [] : findNodes(member, rest);
}
