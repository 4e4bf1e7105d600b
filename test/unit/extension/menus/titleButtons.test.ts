import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { commandNames, commandSpecs } from '../../../../src/extension/commandSpecs';
import { repositoryRoot } from '../../../support/servers/tools';

interface Manifest {
  contributes: { menus: Record<string, { command: string; when?: string }[]> };
}

describe('view title buttons', () => {
  const { menus } = (JSON.parse(readFileSync(join(repositoryRoot, 'package.json'), 'utf8')) as Manifest).contributes;
  const titleCommands = commandNames
    .filter((name) => commandSpecs[name].hasTitleCommand)
    .map((name) => `jetstream.${name}.inTitle`)
    .sort();

  it('use dedicated commands, because VS Code passes them the focused row', () => {
    const commands = new Set(menus['view/title']?.map(({ command }) => command));
    const commandsThatIgnoreRows = commandNames
      .filter((name) => commandSpecs[name].selection === 'ignored')
      .map((name) => `jetstream.${name}`);
    assert.deepEqual([...commands].sort(), [...titleCommands, ...commandsThatIgnoreRows].sort());
  });

  it('hide their dedicated commands from the Command Palette', () => {
    const hidden = menus['commandPalette']?.filter(({ when }) => when === 'false').map(({ command }) => command);
    assert.deepEqual(hidden?.filter((command) => command.endsWith('.inTitle')).sort(), titleCommands);
  });
});
