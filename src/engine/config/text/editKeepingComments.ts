import type { Node } from 'jsonc-parser';
import { parseJsonTree } from '../../util/json/jsonc';
import { endOffsetOf } from './jsonStyle';

const blockComment = String.raw`/\*(?:(?!\*/)[^])*\*/`;

/** Matches a string, a comment that has its lines to itself, or another comment. */
const tokenPattern = new RegExp(
  String.raw`"(?:\\.|[^"\\\n])*"|(^[ \t]*(?:(?:#|\x60{3}|//).*|${blockComment}[ \t]*$)\r?\n?)|([ \t]*(?://.*|${blockComment}))`,
  'gm',
);

interface Comment {
  text: string;
  /** Position in the text without comments. */
  offset: number;
  hasOwnLines: boolean;
}

/**
 * Edits JSON that has the comments of `withoutComments`. The edit gets the text without them. Each comment then returns to the
 * line of the value that it was next to, or of a neighbor if that value was removed.
 */
export function editKeepingComments(text: string, edit: (json: string) => string): string {
  const comments: Comment[] = [];
  let removed = 0;
  const json = text.replace(tokenPattern, (match, own: string | undefined, other: string | undefined, at: number) => {
    if (own === undefined && other === undefined) return match;
    // At the end of a line, a comment of several lines could land inside a `//` comment.
    const lineEnd = /\r?\n/.exec(other ?? '')?.[0] ?? '';
    comments.push({ text: match + lineEnd, offset: at - removed, hasOwnLines: own !== undefined || lineEnd !== '' });
    removed += match.length;
    return '';
  });
  const edited = edit(json);
  if (edited === json) return text;
  const newOffsets = new Map(listAnchors(parseJsonTree(edited)));
  const anchors = listAnchors(parseJsonTree(json)).flatMap(([key, from]) => {
    const to = newOffsets.get(key);
    return to === undefined ? [] : { from, to };
  });
  const findPosition = ({ offset, hasOwnLines }: Comment) => {
    if (hasOwnLines) return edited.lastIndexOf('\n', anchors.find(({ from }) => from >= offset)?.to) + 1;
    const previous = anchors.findLast(({ from }) => from < offset)?.to ?? 0;
    return previous + edited.slice(previous).search(/\r?\n|$/);
  };
  return comments
    .map((comment) => ({ ...comment, offset: findPosition(comment) }))
    .sort((a, b) => a.offset - b.offset)
    .reduceRight((result, { text, offset }) => result.slice(0, offset) + text + result.slice(offset), edited);
}

/** Lists the offset of each name, value and bracket, with a key that identifies it in an edited text too. */
function listAnchors(node: Node | undefined, path = ''): [key: string, offset: number][] {
  if (node === undefined) return [];
  const { type, offset, children } = node;
  if (children === undefined) return [[path, offset]];
  if (type === 'property') {
    const property = `${path}/${String(children[0]?.value)}`;
    return [[`${property}:`, offset], ...listAnchors(children[1], property)];
  }
  const inner = children.flatMap((child, index) =>
    listAnchors(child, type === 'array' ? `${path}/${String(child.value ?? index)}` : path),
  );
  return [[`${path}(`, offset], ...inner, [`${path})`, endOffsetOf(node) - 1]];
}
