import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { repositoryRoot } from '../../support/servers/tools';

interface MenuEntry {
  command: string;
  when: string;
  group: string;
}

describe('the context menus of rows', () => {
  const manifest = JSON.parse(readFileSync(join(repositoryRoot, 'package.json'), 'utf8')) as {
    contributes: { menus: { 'view/item/context': MenuEntry[] } };
  };
  const entries = manifest.contributes.menus['view/item/context'];
  const menuKeyOf = ({ command, when }: MenuEntry) => `${command} in ${/view == (\S+)/.exec(when)?.[1]}`;
  const isButton = ({ group }: MenuEntry) => group.startsWith('inline');

  it('include every inline action, so that each is reachable by keyboard', () => {
    const inMenus = new Set(entries.filter((entry) => !isButton(entry)).map(menuKeyOf));
    const onlyButtons = entries.filter(isButton).map(menuKeyOf);
    assert.deepEqual(
      onlyButtons.filter((key) => !inMenus.has(key)),
      [],
    );
  });
});
