import { findNodeAtLocation, findNodeAtOffset, getNodePath, type Node } from 'jsonc-parser';
import type { ConfigurationKind } from '../../results/configurationResults';
import { parseJsonTree } from '../../util/json/jsonc';
import { formatBytes } from '../../util/text/format';
import { describeField } from '../fields/describeField';
import { fieldAt } from '../fields/knownFields';
import { parseFieldQuantity } from '../fields/parseFieldQuantity';
import { configurationNodeOf, detectKindOfTree } from './detectConfigurationKind';

/** A duration, size or count in a configuration's text. */
export interface WrittenQuantity {
  /** Offset of the value in UTF-16 code units, including any quotes. */
  offset: number;
  length: number;
  /** Short human-readable value, such as `7 d` or `1.0 GiB`. Undefined if the number needs no explanation. */
  label: string | undefined;
  /** Number to write instead, if the value is text such as `"7d"`, which a server rejects. */
  replacement?: string;
}

/** Length of the longest text that is inspected. A configuration file cannot be larger. */
const maxTextLength = 1024 * 1024;

/** Fields that identify a configuration, because they are rare in unrelated JSON. */
const identifyingFields = ['subjects', 'num_replicas', 'max_msgs', 'durable_name', 'ack_policy', 'deliver_policy'];

/**
 * Lists the quantities in a possibly incomplete configuration text, including nested fields and array elements. The
 * configuration can be wrapped in `config`, as in `backup.json`.
 *
 * @param isConfiguration Whether the document is known to be a configuration, for example by its name. Otherwise it
 * needs an identifying field, because other programs use fields such as `max_age` with other units.
 */
export function listQuantities(text: string, isConfiguration: boolean): WrittenQuantity[] {
  const root = text.length > maxTextLength ? undefined : parseJsonTree(text);
  if (root?.type !== 'object') return [];
  const config = configurationNodeOf(root);
  if (!isConfiguration && !identifyingFields.some((field) => findNodeAtLocation(config, [field]))) return [];
  // A text that has only shared fields, such as `max_bytes`, is a stream or a change to streams.
  return listInNode(detectKindOfTree(config) ?? 'stream', [], config, text);
}

function listInNode(kind: ConfigurationKind, path: string[], node: Node, text: string): WrittenQuantity[] {
  const { type, children = [] } = node;
  if (type === 'array')
    return children.flatMap((child) => (child.type === 'array' ? [] : listInNode(kind, path, child, text)));
  if (type !== 'object') return readQuantity(kind, path, node, text) ?? [];
  return children.flatMap(({ children: [name, value] = [] }) => {
    const childPath = [...path, String(name?.value)];
    const isKnown = fieldAt(kind, childPath.join('.')) !== undefined;
    return isKnown && value !== undefined ? listInNode(kind, childPath, value, text) : [];
  });
}

function readQuantity(
  kind: ConfigurationKind,
  path: string[],
  node: Node,
  text: string,
): [WrittenQuantity] | undefined {
  const { type, offset } = node;
  if (type !== 'number' && type !== 'string') return undefined;
  // The parser ends a number before its unit, so read an unquoted `7d` or `1 GB` from the text.
  const unquoted = /^-?\d[\w.\u00b5+]*(?: [a-z\u00b5][\w.]*)?/i.exec(text.slice(offset, offset + 80))?.[0];
  const length = unquoted?.length ?? node.length;
  if (unquoted !== undefined && /^-?\d+$/.test(unquoted))
    return [{ offset, length, label: formatLabel(kind, path, BigInt(unquoted)) }];
  const value = parseFieldQuantity(kind, path, unquoted ?? String(node.value));
  if (value === undefined) return undefined;
  return [{ offset, length, label: formatLabel(kind, path, value), replacement: String(value) }];
}

function formatLabel(kind: ConfigurationKind, path: string[], value: bigint): string | undefined {
  const { unit, special = {} } = fieldAt(kind, path.join('.')) ?? {};
  // The other special values need a sentence, which the hover shows.
  if (Object.hasOwn(special, String(value))) return special[String(value)] === 'unlimited' ? 'unlimited' : undefined;
  if (unit === 'bytes') return value >= 1024n ? formatBytes(Number(value)) : undefined;
  if (unit === 'bits per second') return value > 0n ? `${formatBytes(Number(value) / 8)}/s` : undefined;
  // The label of a count or a sequence would only repeat its number.
  return unit === 'nanoseconds' ? describeField(kind, path, value) : undefined;
}

/** The meaning and position of a quantity in a configuration's text. */
interface LocatedQuantity {
  /** Human-readable value, such as `24 h`, or `1 s, 5 s` for an array. */
  meaning: string;
  /** Offset in UTF-16 code units of the value, or of the property name if the position is inside the name. */
  offset: number;
  length: number;
}

/**
 * Returns the quantity at a position in a possibly incomplete configuration text.
 *
 * @param offset Position in UTF-16 code units.
 * @returns Undefined if there is no quantity at the position, or if the text is not a stream or consumer configuration.
 */
export function findQuantityAt(text: string, offset: number): LocatedQuantity | undefined {
  const root = parseJsonTree(text);
  const config = root && configurationNodeOf(root);
  const node = config && findNodeAtOffset(config, offset);
  if (config === undefined || node === undefined) return undefined;
  const kind = detectKindOfTree(config);
  if (kind === undefined) return undefined;
  const value = isPropertyNameNode(node) ? node.parent?.children?.[1] : node;
  if (value === undefined) return undefined;
  const path = getNodePath(value)
    .slice(getNodePath(config).length)
    .filter((part) => typeof part === 'string');
  const numbers = value.type === 'array' ? (value.children ?? []) : [value];
  const meanings = numbers.map((number) => {
    const integer = parseIntegerNode(number, text);
    return integer === undefined ? undefined : describeField(kind, path, integer);
  });
  if (meanings.length === 0 || meanings.includes(undefined)) return undefined;
  return { meaning: meanings.join(', '), offset: node.offset, length: node.length };
}

function isPropertyNameNode(node: Node): boolean {
  return node.parent?.type === 'property' && node.parent.children?.[0] === node;
}

/** Reads an integer from the source text, because the parser's number loses precision beyond 2^53. */
function parseIntegerNode(node: Node, text: string): bigint | undefined {
  const digits = text.slice(node.offset, node.offset + node.length);
  return node.type === 'number' && /^-?\d{1,20}$/.test(digits) ? BigInt(digits) : undefined;
}
