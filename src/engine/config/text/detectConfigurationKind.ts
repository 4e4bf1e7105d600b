import { findNodeAtLocation, type Node } from 'jsonc-parser';
import { parseJsonTree } from '../../util/json/jsonc';
import { consumerConfigOrder, streamConfigOrder } from '../fields/fieldOrder';

/**
 * Detects whether a possibly incomplete text is a stream or consumer configuration. Returns undefined if it is neither.
 */
export function detectConfigurationKind(text: string): 'stream' | 'consumer' | undefined {
  const root = parseJsonTree(text);
  return root && detectKindOfTree(configurationNodeOf(root));
}

/** Returns the node that has a file's configuration: its `config` object, or else the root. */
export function configurationNodeOf(root: Node): Node {
  const wrapped = findNodeAtLocation(root, ['config']);
  return wrapped?.type === 'object' ? wrapped : root;
}

/**
 * Detects the configuration kind of a parse tree. It must have stream-only fields or consumer-only fields, but not
 * both.
 */
export function detectKindOfTree(root: Node): 'stream' | 'consumer' | undefined {
  if (root.type !== 'object') return undefined;
  const names = (root.children ?? []).map((member) => String(member.children?.[0]?.value));
  const hasExclusiveField = (fields: object, others: object) =>
    names.some((name) => Object.hasOwn(fields, name) && !Object.hasOwn(others, name));
  const isStream = hasExclusiveField(streamConfigOrder, consumerConfigOrder);
  if (isStream === hasExclusiveField(consumerConfigOrder, streamConfigOrder)) return undefined;
  return isStream ? 'stream' : 'consumer';
}
