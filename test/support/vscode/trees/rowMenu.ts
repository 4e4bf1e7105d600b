import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { repositoryRoot } from '../../servers/tools';

interface Contribution {
  command?: string;
  submenu?: string;
  when?: string;
  group: string;
}

/** Values of the context keys in a `when` clause. */
type ContextKeys = Readonly<Record<string, string | boolean>>;

/** The menu of a row. Commands and submenus are named without the prefix `jetstream.`. */
export interface RowMenu {
  buttons: string[];
  /** Commands of the top-level menu. */
  commands: string[];
  /** Commands of each submenu. */
  submenus: Map<string, string[]>;
}

const { menus } = (
  JSON.parse(readFileSync(join(repositoryRoot, 'package.json'), 'utf8')) as {
    contributes: { menus: Record<string, Contribution[]> };
  }
).contributes;

/** Every command that `package.json` contributes to a row or to one of its submenus. */
export const allRowCommands = (menus['view/item/context'] ?? [])
  .flatMap((each) => (each.submenu === undefined ? each : (menus[each.submenu] ?? [])))
  .map(nameOf);

/** Evaluates the contributions in `package.json` for a row, as VS Code does. */
export function buildRowMenu(view: string, viewItem: string, { isWeb = false } = {}): RowMenu {
  const keys = { view, viewItem, isWeb, remoteName: '' };
  const entriesOf = (id: string) => (menus[id] ?? []).filter(({ when }) => when === undefined || matches(when, keys));
  const entries = entriesOf('view/item/context');
  const isButton = ({ group }: Contribution) => group.startsWith('inline');
  return {
    buttons: entries.filter(isButton).map(nameOf),
    commands: entries.filter((each) => each.command !== undefined && !isButton(each)).map(nameOf),
    submenus: new Map(
      entries.flatMap((each) => (each.submenu ? [[nameOf(each), entriesOf(each.submenu).map(nameOf)] as const] : [])),
    ),
  };
}

/** Returns the commands of a menu and its submenus. */
export function listCommands({ commands, submenus }: RowMenu): string[] {
  return [...commands, ...[...submenus.values()].flat()];
}

function nameOf({ command, submenu = '' }: Contribution): string {
  return (command ?? submenu).replace('jetstream.', '');
}

/** Evaluates a `when` clause of the form `a == b && c =~ /d/ && !e && !(f =~ /g/)`. Fails on any other syntax. */
function matches(when: string, keys: ContextKeys): boolean {
  return when.split(' && ').every((term) => {
    if (term.startsWith('!')) return !matches(term.slice(1).replace(/^\((.*)\)$/, '$1'), keys);
    const [, key = '', operator, operand = ''] = /^(\w+)(?: (==|=~) ('[^']*'|\/.*\/|[\w.]+))?$/.exec(term) ?? [];
    const value = keys[key] ?? assert.fail(`unsupported condition: ${term}`);
    if (operator === undefined) return Boolean(value);
    return operator === '==' ? value === operand.replaceAll("'", '') : RegExp(operand.slice(1, -1)).test(String(value));
  });
}
