import { parseTree, type Node } from 'jsonc-parser';
import type { JsonObject, JsonValue } from '../../model';
import { parseJson } from '../../util/json/losslessJson';
import { inFieldOrder } from './canonicalJson';
import { sameValue, unorderedFields } from '../fields/differences';
import type { Shape } from '../fields/fieldOrder';
import { encloseInBrackets, endOf, indentAt, renderJson, detectJsonStyle, textOf, type JsonStyle } from './jsonStyle';
import { isObject } from '../../util/isObject';

/**
 * Edits JSON text so that one property matches the same property in `from`, by replacing, adding or removing it. The
 * rest of the text is unchanged.
 *
 * @param path Property names and array indexes.
 * @param order Determines where a new property is inserted.
 */
export function copyMemberIntoText(
  text: string,
  path: readonly (string | number)[],
  from: JsonObject,
  order: Shape,
): string {
  const root = parseTree(text);
  if (root?.type !== 'object') return text;
  const edit = new Edit(text, detectJsonStyle(text, root));
  let [node, value, shape]: [Node, JsonValue, Shape] = [root, from, order];
  for (const [index, key] of path.entries()) {
    const member = memberOf(node, key);
    const desired = memberValue(value, key);
    if (desired === undefined) return member === undefined ? text : edit.remove(node, member);
    if (member === undefined) return edit.insert(node, String(key), desired, shape);
    const present = member.type === 'property' ? member.children?.[1] : member;
    if (present === undefined) return text;
    // An array's shape describes its elements, so an index does not change the shape.
    shape = typeof key === 'string' ? (shape[key] ?? {}) : shape;
    const shouldDescend = index + 1 < path.length && isContainerOf(present, desired);
    if (!shouldDescend) return edit.replace(present, String(key), desired, shape);
    [node, value] = [present, desired];
  }
  return text;
}

/** A single edit to a JSON text. */
class Edit {
  constructor(
    private readonly text: string,
    private readonly style: JsonStyle,
  ) {}

  replace(node: Node, name: string, value: JsonValue, shape: Shape): string {
    const indent = indentAt(this.text, node.offset);
    const inline = (node.children ?? []).length > 0 && !textOf(this.text, node).includes('\n');
    const written =
      Array.isArray(value) && node.type === 'array' && (node.children ?? []).length > 0
        ? this.list(node, value, shape, unorderedFields.has(name), indent, inline)
        : renderJson(inFieldOrder(value, shape), indent, this.style, inline);
    return this.splice(node.offset, endOf(node), written);
  }

  remove(parent: Node, member: Node): string {
    const members = parent.children ?? [];
    const index = members.indexOf(member);
    const [before, after] = [members[index - 1], members[index + 1]];
    if (after !== undefined) return this.splice(member.offset, after.offset, '');
    if (before !== undefined) return this.splice(endOf(before), endOf(member), '');
    return this.splice(parent.offset, endOf(parent), parent.type === 'array' ? '[]' : '{}');
  }

  insert(parent: Node, name: string, value: JsonValue, shape: Shape): string {
    const members = parent.children ?? [];
    const desired = inFieldOrder(value, shape[name] ?? {});
    const [first] = members;
    if (first === undefined) {
      const written = renderJson({ [name]: desired }, indentAt(this.text, parent.offset), this.style, false);
      return this.splice(parent.offset, endOf(parent), written);
    }
    const before = members.findLast((each) => comesBefore(nameOf(each), name, shape));
    const between = this.separator(parent, members, before ?? first);
    const inline = !between.includes('\n');
    const indent = /[ \t]*$/.exec(between)?.[0] ?? '';
    const written = `${JSON.stringify(name)}${this.style.colon}${renderJson(desired, indent, this.style, inline)}`;
    if (before === undefined) return this.splice(first.offset, first.offset, written + between);
    return this.splice(endOf(before), endOf(before), between + written);
  }

  /**
   * Returns the separator between the property and a neighbor. If there is no neighbor, infers it from the text after
   * the opening brace.
   */
  private separator(parent: Node, members: Node[], member: Node): string {
    const index = Math.max(1, members.indexOf(member));
    const [one, two] = [members[index - 1], members[index]];
    if (one !== undefined && two !== undefined) return this.text.slice(endOf(one), two.offset);
    const inline = !this.text.slice(parent.offset, member.offset).includes('\n');
    return inline ? this.style.comma : `,${this.style.lineEnd}${indentAt(this.text, member.offset)}`;
  }

  /** Renders an array. Existing elements keep their original text, and also their position if order does not matter. */
  private list(
    node: Node,
    values: JsonValue[],
    shape: Shape,
    anyOrder: boolean,
    indent: string,
    inline: boolean,
  ): string {
    const present = (node.children ?? []).map((child) => {
      const written = textOf(this.text, child);
      return { written, value: parseJson(written) };
    });
    const inner = indent + this.style.unit;
    const inlineElements = inline || present.every(({ written }) => !written.includes('\n'));
    const write = (value: JsonValue) =>
      present.find((each) => sameValue('', each.value, value))?.written ??
      renderJson(inFieldOrder(value, shape), inner, this.style, inlineElements);
    const has = (list: JsonValue[], value: JsonValue) => list.some((each) => sameValue('', each, value));
    const old = present.map(({ value }) => value);
    const ordered = anyOrder
      ? [...old.filter((value) => has(values, value)), ...values.filter((value) => !has(old, value))]
      : values;
    return encloseInBrackets(ordered.map(write), true, indent, this.style, inline);
  }

  private splice(begin: number, end: number, written: string): string {
    return this.text.slice(0, begin) + written + this.text.slice(end);
  }
}

/**
 * Returns whether an existing property sorts before a new one. Known properties come first in their defined order,
 * followed by unknown ones in alphabetical order.
 */
function comesBefore(present: string, desired: string, shape: Shape): boolean {
  const order = Object.keys(shape);
  const [a, b] = [order.indexOf(present), order.indexOf(desired)];
  if (b < 0) return a >= 0 || present < desired;
  return a >= 0 && a < b;
}

function memberOf({ type, children = [] }: Node, key: string | number): Node | undefined {
  if (typeof key === 'number') return type === 'array' ? children[key] : undefined;
  // If a name is duplicated, the last occurrence wins.
  return type === 'object' ? children.findLast((member) => nameOf(member) === key) : undefined;
}

function nameOf(member: Node): string {
  return String(member.children?.[0]?.value);
}

function memberValue(value: JsonValue, key: string | number): JsonValue | undefined {
  if (typeof key === 'number') return Array.isArray(value) ? value[key] : undefined;
  return isObject(value) ? value[key] : undefined;
}

function isContainerOf({ type }: Node, value: JsonValue): boolean {
  return (type === 'object' && isObject(value)) || (type === 'array' && Array.isArray(value));
}
