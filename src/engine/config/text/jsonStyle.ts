import type { Node } from 'jsonc-parser';
import type { JsonValue } from '../../model';
import { stringifyJson } from '../../util/json/losslessJson';
import { isObject } from '../../util/isObject';

/** The formatting of a JSON text, used to make inserted text match. */
export interface JsonStyle {
  lineEnd: string;
  /** Whitespace for one level of indentation. */
  indentUnit: string;
  /** Separator between a name and its value, such as `: `. */
  colon: string;
  /** Separator between elements on the same line, such as `, `. */
  comma: string;
  /** Whitespace between the braces and the properties of a single-line object. */
  padding: string;
  /** Whether arrays of primitive values are written on one line. */
  inlineLists: boolean;
}

/** Detects the formatting of a JSON text. `root` is its parse tree. */
export function detectJsonStyle(text: string, root: Node): JsonStyle {
  const nodes = flattenNodes(root);
  const [first] = root.children ?? [];
  const isOneLine = (node: Node) => !nodeTextOf(text, node).includes('\n');
  const lists = nodes.filter((node) => node.type === 'array' && hasOnlyPrimitives(node));
  const inline = nodes.filter((node) => isContainer(node) && isOneLine(node));
  const [firstItem, secondItem] = inline.find((node) => (node.children ?? []).length > 1)?.children ?? [];
  const object = inline.find((node) => node.type === 'object' && (node.children ?? []).length > 0);
  const [name, value] = first?.children ?? [];
  const colon = name && value ? singleLine(text.slice(endOffsetOf(name), value.offset)) : undefined;
  const isCompact = colon === ':';
  return {
    lineEnd: text.includes('\r\n') ? '\r\n' : '\n',
    indentUnit: (first && !isOneLine(root) ? indentAt(text, first.offset) : '') || '  ',
    colon: colon ?? ': ',
    comma:
      (firstItem && secondItem && singleLine(text.slice(endOffsetOf(firstItem), secondItem.offset))) ||
      (isCompact ? ',' : ', '),
    padding: object?.children?.[0]
      ? text.slice(object.offset + 1, object.children[0].offset)
      : isCompact || isOneLine(root)
        ? ''
        : ' ',
    inlineLists: lists[0] === undefined ? isOneLine(root) : isOneLine(lists[0]),
  };
}

/**
 * Renders a value in the given style.
 *
 * @param indent Indentation of the line on which the value starts.
 * @param inline Whether to keep the value on that line.
 */
export function renderJson(value: JsonValue, indent: string, style: JsonStyle, inline: boolean): string {
  if (!Array.isArray(value) && !isObject(value)) return stringifyJson(value);
  const singleLine = inline || (Array.isArray(value) && style.inlineLists && value.every(isPrimitive));
  const innerIndent = indent + style.indentUnit;
  const items = Array.isArray(value)
    ? value.map((element) => renderJson(element, innerIndent, style, singleLine))
    : Object.entries(value).flatMap(([key, member]) =>
        member === undefined
          ? []
          : [`${stringifyJson(key)}${style.colon}${renderJson(member, innerIndent, style, singleLine)}`],
      );
  return encloseInBrackets(items, Array.isArray(value), indent, style, singleLine);
}

/** Joins rendered elements or properties and encloses them in brackets or braces. */
export function encloseInBrackets(
  items: string[],
  isArray: boolean,
  indent: string,
  style: JsonStyle,
  inline: boolean,
): string {
  const [open, close] = isArray ? ['[', ']'] : ['{', '}'];
  if (items.length === 0) return open + close;
  if (inline) {
    const padding = isArray ? '' : style.padding;
    return `${open}${padding}${items.join(style.comma)}${padding}${close}`;
  }
  const begin = style.lineEnd + indent;
  return `${open}${begin}${style.indentUnit}${items.join(`,${begin}${style.indentUnit}`)}${begin}${close}`;
}

export function nodeTextOf(text: string, { offset, length }: Node): string {
  return text.slice(offset, offset + length);
}

export function endOffsetOf({ offset, length }: Node): number {
  return offset + length;
}

/** Returns the indentation of the line that contains the offset. */
export function indentAt(text: string, offset: number): string {
  const begin = text.lastIndexOf('\n', offset - 1) + 1;
  return /^[ \t]*/.exec(text.slice(begin, offset))?.[0] ?? '';
}

function flattenNodes(node: Node): Node[] {
  return [node, ...(node.children ?? []).flatMap(flattenNodes)];
}

function isContainer({ type }: Node): boolean {
  return type === 'array' || type === 'object';
}

function hasOnlyPrimitives({ children = [] }: Node): boolean {
  return children.length > 0 && !children.some(isContainer);
}

function isPrimitive(value: JsonValue): boolean {
  return !Array.isArray(value) && !isObject(value);
}

function singleLine(between: string): string | undefined {
  return between.includes('\n') ? undefined : between;
}
