import { createSubjectTest, type MessageTest } from './messageFilter';
import type { MessageRecord } from './messageSource';

const dot = 0x2e;
/** The key of the wildcard `*`. No hash of a token is negative. */
const anyToken = -1;

/** A node in a tree of subject tokens. */
interface FilterNode {
  /** The following tokens by their hashes, because a string for each token of each message would be slow. */
  children: Map<number, FilterNode>;
  /** The filters that end here, or continue with `>`, and the positions of their items. */
  filters: { matches: MessageTest; position: number }[];
}

/**
 * Returns a function that finds the items, such as consumers, whose filter subjects match a message. Its cost does not depend on
 * the number of other items. An item without filter subjects matches every message.
 */
export function indexByFilter<T>(
  items: readonly T[],
  subjectsOf: (item: T) => readonly string[],
): (message: MessageRecord) => readonly T[] {
  const unfiltered = items.filter((item) => subjectsOf(item).length === 0);
  if (unfiltered.length === items.length) return () => items;
  const root = createNode();
  for (const [position, item] of items.entries())
    for (const subject of subjectsOf(item))
      addPath(root, subject).filters.push({ matches: createSubjectTest(subject), position });
  // The number of the last search that found each item, because several of its filters can match.
  const foundIn = new Float64Array(items.length);
  let search = 0;
  const collect = ({ children, filters }: FilterNode, message: MessageRecord, start: number, found: T[]): void => {
    for (const { matches, position } of filters) {
      if (foundIn[position] === search || !matches(message)) continue;
      foundIn[position] = search;
      found.push(items[position]!);
    }
    const { bytes, subjectAt, subjectSize } = message;
    const subjectEnd = subjectAt + subjectSize;
    if (children.size === 0 || start > subjectEnd) return;
    let end = start;
    while (end < subjectEnd && bytes[end] !== dot) end++;
    const literal = children.get(hashToken(bytes, start, end));
    if (literal !== undefined) collect(literal, message, end + 1, found);
    const wildcard = children.get(anyToken);
    if (wildcard !== undefined) collect(wildcard, message, end + 1, found);
  };
  return (message) => {
    const found = [...unfiltered];
    search++;
    collect(root, message, message.subjectAt, found);
    return found;
  };
}

function createNode(): FilterNode {
  return { children: new Map(), filters: [] };
}

/** Creates the nodes for the tokens of a filter, and returns the last one. */
function addPath(root: FilterNode, filter: string): FilterNode {
  let node = root;
  for (const token of filter.split('.')) {
    if (token === '>') break;
    const bytes = Buffer.from(token);
    const key = token === '*' ? anyToken : hashToken(bytes, 0, bytes.length);
    const child = node.children.get(key) ?? createNode();
    node.children.set(key, child);
    node = child;
  }
  return node;
}

/** Returns 30 bits, which V8 stores without allocating. A collision only adds a filter to test. */
function hashToken(bytes: Uint8Array, start: number, end: number): number {
  let hash = 0;
  for (let at = start; at < end; at++) hash = (Math.imul(hash, 131) + bytes[at]!) & 0x3fff_ffff;
  return hash;
}
