import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { selectionFreeCommandNames, titleCommandId, titleCommandNames } from '../../../../src/extension/ids';
import { repositoryRoot } from '../../../support/servers/tools';

interface Manifest {
  contributes: { menus: Record<string, { command: string; when?: string }[]> };
}

describe('view title buttons', () => {
  const { menus } = (JSON.parse(readFileSync(join(repositoryRoot, 'package.json'), 'utf8')) as Manifest).contributes;
  const titleCommands = titleCommandNames.map(titleCommandId).sort();

  it('use dedicated commands, because VS Code passes them the focused row', () => {
    const commands = new Set(menus['view/title']?.map(({ command }) => command));
    const commandsThatIgnoreRows = selectionFreeCommandNames.map((name) => `jetstream.${name}`);
    assert.deepEqual([...commands].sort(), [...titleCommands, ...commandsThatIgnoreRows].sort());
  });

  it('hide their dedicated commands from the Command Palette', () => {
    const hidden = menus['commandPalette']?.filter(({ when }) => when === 'false').map(({ command }) => command);
    assert.deepEqual(hidden?.filter((command) => command.endsWith('.inTitle')).sort(), titleCommands);
  });
});
