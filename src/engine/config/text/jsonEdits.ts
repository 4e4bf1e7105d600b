import { parseTree, type Node } from 'jsonc-parser';
import type { JsonObject, JsonValue } from '../../model';
import { parseJson } from '../../util/json/losslessJson';
import { keepAnnotations } from '../fields/annotations';
import { sortByFieldOrder } from './canonicalJson';
import { isSameValue, unorderedFields } from '../fields/differences';
import type { FieldOrder } from '../fields/fieldOrder';
import {
  encloseInBrackets,
  endOffsetOf,
  indentAt,
  renderJson,
  detectJsonStyle,
  nodeTextOf,
  type JsonStyle,
} from './jsonStyle';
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
  order: FieldOrder,
): string {
  const root = parseTree(text);
  if (root?.type !== 'object') return text;
  const edit = new JsonTextEdit(text, detectJsonStyle(text, root));
  let node: Node = root;
  let value: JsonValue = from;
  let fieldOrder: FieldOrder = order;
  for (const [index, key] of path.entries()) {
    const member = findMemberNode(node, key);
    const desired = memberValue(value, key);
    if (desired === undefined) return member === undefined ? text : edit.remove(node, member);
    if (member === undefined) return edit.insert(node, String(key), desired, fieldOrder);
    const existing = member.type === 'property' ? member.children?.[1] : member;
    if (existing === undefined) return text;
    // An array's field order applies to its elements, so an array index leaves the field order unchanged.
    fieldOrder = typeof key === 'string' ? (fieldOrder[key] ?? {}) : fieldOrder;
    const shouldDescend = index + 1 < path.length && isMatchingContainer(existing, desired);
    if (!shouldDescend) return edit.replace(existing, String(key), desired, fieldOrder);
    [node, value] = [existing, desired];
  }
  return text;
}

/** Replaces, removes or inserts one property of a JSON text. Each method returns the edited text. */
class JsonTextEdit {
  constructor(
    private readonly text: string,
    private readonly style: JsonStyle,
  ) {}

  replace(node: Node, name: string, value: JsonValue, fieldOrder: FieldOrder): string {
    const indent = indentAt(this.text, node.offset);
    const inline = (node.children ?? []).length > 0 && !nodeTextOf(this.text, node).includes('\n');
    const jsonText =
      Array.isArray(value) && node.type === 'array' && (node.children ?? []).length > 0
        ? this.renderArray(node, value, fieldOrder, unorderedFields.has(name), indent, inline)
        : renderJson(sortByFieldOrder(value, fieldOrder), indent, this.style, inline);
    return this.splice(node.offset, endOffsetOf(node), jsonText);
  }

  remove(parent: Node, member: Node): string {
    const members = parent.children ?? [];
    const index = members.indexOf(member);
    const before = members[index - 1];
    const after = members[index + 1];
    if (after !== undefined) return this.splice(member.offset, after.offset, '');
    if (before !== undefined) return this.splice(endOffsetOf(before), endOffsetOf(member), '');
    return this.splice(parent.offset, endOffsetOf(parent), parent.type === 'array' ? '[]' : '{}');
  }

  insert(parent: Node, name: string, value: JsonValue, fieldOrder: FieldOrder): string {
    const members = parent.children ?? [];
    const desired = sortByFieldOrder(value, fieldOrder[name] ?? {});
    const [first] = members;
    if (first === undefined) {
      const jsonText = renderJson({ [name]: desired }, indentAt(this.text, parent.offset), this.style, false);
      return this.splice(parent.offset, endOffsetOf(parent), jsonText);
    }
    const before = members.findLast((each) => comesBefore(propertyNameOf(each), name, fieldOrder));
    const separatorText = this.detectSeparator(parent, members, before ?? first);
    const inline = !separatorText.includes('\n');
    const indent = /[ \t]*$/.exec(separatorText)?.[0] ?? '';
    const jsonText = `${JSON.stringify(name)}${this.style.colon}${renderJson(desired, indent, this.style, inline)}`;
    if (before === undefined) return this.splice(first.offset, first.offset, jsonText + separatorText);
    return this.splice(endOffsetOf(before), endOffsetOf(before), separatorText + jsonText);
  }

  /**
   * Returns the separator between the property and a neighbor. If there is no neighbor, infers it from the text after
   * the opening brace.
   */
  private detectSeparator(parent: Node, members: Node[], member: Node): string {
    const index = Math.max(1, members.indexOf(member));
    const leftMember = members[index - 1];
    const rightMember = members[index];
    if (leftMember !== undefined && rightMember !== undefined)
      return this.text.slice(endOffsetOf(leftMember), rightMember.offset);
    const inline = !this.text.slice(parent.offset, member.offset).includes('\n');
    return inline ? this.style.comma : `,${this.style.lineEnd}${indentAt(this.text, member.offset)}`;
  }

  /** Renders an array. Existing elements keep their original text, and also their position if order does not matter. */
  private renderArray(
    node: Node,
    values: JsonValue[],
    fieldOrder: FieldOrder,
    isUnordered: boolean,
    indent: string,
    inline: boolean,
  ): string {
    const existing = (node.children ?? []).map((child) => {
      const jsonText = nodeTextOf(this.text, child);
      return { written: jsonText, value: parseJson(jsonText) };
    });
    const old = existing.map(({ value }) => value);
    const innerIndent = indent + this.style.indentUnit;
    const inlineElements = inline || existing.every(({ written: jsonText }) => !jsonText.includes('\n'));
    const renderElement = (value: JsonValue) =>
      existing.find((each) => isSameValue('', each.value, value))?.written ??
      renderJson(sortByFieldOrder(value, fieldOrder), innerIndent, this.style, inlineElements);
    const containsValue = (list: JsonValue[], value: JsonValue) => list.some((each) => isSameValue('', each, value));
    const ordered = isUnordered
      ? [
          ...old.filter((value) => containsValue(values, value)),
          ...values.filter((value) => !containsValue(old, value)),
        ]
      : keepAnnotations(values, old);
    return encloseInBrackets(ordered.map(renderElement), true, indent, this.style, inline);
  }

  private splice(begin: number, end: number, jsonText: string): string {
    return this.text.slice(0, begin) + jsonText + this.text.slice(end);
  }
}

/**
 * Returns whether an existing property sorts before a new one. Known properties come first in their defined order,
 * followed by unknown ones in alphabetical order.
 */
function comesBefore(existing: string, desired: string, fieldOrder: FieldOrder): boolean {
  const order = Object.keys(fieldOrder);
  const a = order.indexOf(existing);
  const b = order.indexOf(desired);
  if (b < 0) return a >= 0 || existing < desired;
  return a >= 0 && a < b;
}

function findMemberNode({ type, children = [] }: Node, key: string | number): Node | undefined {
  if (typeof key === 'number') return type === 'array' ? children[key] : undefined;
  // If a name is duplicated, the last occurrence wins.
  return type === 'object' ? children.findLast((member) => propertyNameOf(member) === key) : undefined;
}

function propertyNameOf(member: Node): string {
  return String(member.children?.[0]?.value);
}

function memberValue(value: JsonValue, key: string | number): JsonValue | undefined {
  if (typeof key === 'number') return Array.isArray(value) ? value[key] : undefined;
  return isObject(value) ? value[key] : undefined;
}

function isMatchingContainer({ type }: Node, value: JsonValue): boolean {
  return (type === 'object' && isObject(value)) || (type === 'array' && Array.isArray(value));
}
