import type { Node } from 'jsonc-parser';
import type { JsonValue } from '../../model';
import { stringifyJson } from '../../util/json/losslessJson';
import { isObject } from '../../util/isObject';

/** The formatting of a JSON text, used to make inserted text match. */
export interface JsonStyle {
  lineEnd: string;
  /** Whitespace for one level of indentation. */
  unit: string;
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
  const nodes = allNodes(root);
  const [first] = root.children ?? [];
  const isOneLine = (node: Node) => !textOf(text, node).includes('\n');
  const lists = nodes.filter((node) => node.type === 'array' && hasPlainValues(node));
  const inline = nodes.filter((node) => isContainer(node) && isOneLine(node));
  const [one, two] = inline.find((node) => (node.children ?? []).length > 1)?.children ?? [];
  const object = inline.find((node) => node.type === 'object' && (node.children ?? []).length > 0);
  const [name, value] = first?.children ?? [];
  const colon = name && value ? oneLine(text.slice(endOf(name), value.offset)) : undefined;
  const compact = colon === ':';
  return {
    lineEnd: text.includes('\r\n') ? '\r\n' : '\n',
    unit: (first && !isOneLine(root) ? indentAt(text, first.offset) : '') || '  ',
    colon: colon ?? ': ',
    comma: (one && two && oneLine(text.slice(endOf(one), two.offset))) || (compact ? ',' : ', '),
    padding: object?.children?.[0]
      ? text.slice(object.offset + 1, object.children[0].offset)
      : compact || isOneLine(root)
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
  const oneLine = inline || (Array.isArray(value) && style.inlineLists && value.every(isPlain));
  const inner = indent + style.unit;
  const items = Array.isArray(value)
    ? value.map((element) => renderJson(element, inner, style, oneLine))
    : Object.entries(value).flatMap(([key, member]) =>
        member === undefined ? [] : [`${stringifyJson(key)}${style.colon}${renderJson(member, inner, style, oneLine)}`],
      );
  return encloseInBrackets(items, Array.isArray(value), indent, style, oneLine);
}

/** Joins rendered elements or properties and encloses them in brackets or braces. */
export function encloseInBrackets(
  items: string[],
  list: boolean,
  indent: string,
  style: JsonStyle,
  inline: boolean,
): string {
  const [open, close] = list ? ['[', ']'] : ['{', '}'];
  if (items.length === 0) return open + close;
  if (inline) {
    const padding = list ? '' : style.padding;
    return `${open}${padding}${items.join(style.comma)}${padding}${close}`;
  }
  const begin = style.lineEnd + indent;
  return `${open}${begin}${style.unit}${items.join(`,${begin}${style.unit}`)}${begin}${close}`;
}

export function textOf(text: string, { offset, length }: Node): string {
  return text.slice(offset, offset + length);
}

export function endOf({ offset, length }: Node): number {
  return offset + length;
}

/** Returns the indentation of the line that contains the offset. */
export function indentAt(text: string, offset: number): string {
  const begin = text.lastIndexOf('\n', offset - 1) + 1;
  return /^[ \t]*/.exec(text.slice(begin, offset))?.[0] ?? '';
}

function allNodes(node: Node): Node[] {
  return [node, ...(node.children ?? []).flatMap(allNodes)];
}

function isContainer({ type }: Node): boolean {
  return type === 'array' || type === 'object';
}

function hasPlainValues({ children = [] }: Node): boolean {
  return children.length > 0 && !children.some(isContainer);
}

function isPlain(value: JsonValue): boolean {
  return !Array.isArray(value) && !isObject(value);
}

function oneLine(between: string): string | undefined {
  return between.includes('\n') ? undefined : between;
}
