import assert from 'node:assert/strict';
import { mkdirSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { resolveUserPath } from '../../../src/engine/disk/userPath';
import { useTempDir } from '../../support/disk/tempDir';

describe('resolveUserPath', () => {
  const tempPath = useTempDir();
  // VS Code spells Windows drive letters in lowercase.
  const toFsPath = (path: string) => path.replace(/^[A-Z]:/, (drive) => drive.toLowerCase());
  const temp = (...names: string[]) => toFsPath(tempPath(...names));
  const home = toFsPath(homedir());
  const resolveInWorkspace = (path: string) =>
    resolveUserPath(path, { folder: temp(), isWorkspace: true }, 'directory');

  it('expands a leading ~, ${userHome} or ${workspaceFolder}', () => {
    assert.equal(resolveInWorkspace('~'), home);
    assert.equal(resolveInWorkspace('~/b'), join(home, 'b'));
    assert.equal(resolveInWorkspace('${userHome}/b'), join(home, 'b'));
    assert.equal(resolveInWorkspace('${workspaceFolder}/b'), temp('b'));
    assert.equal(resolveInWorkspace('${workspaceFolder}-backups'), `${temp()}-backups`);
  });

  it('keeps ~ and $ in ordinary names', () => {
    for (const path of ['~b', 'a/~/b', './~/b', 'data/$MQTT_sess', '$b', '100%/x%'])
      assert.equal(resolveInWorkspace(path), temp(path));
  });

  it('does not take the name of the workspace folder for a variable', () => {
    const base = { folder: temp('${odd}'), isWorkspace: true };
    assert.equal(resolveUserPath('${workspaceFolder}/b', base, 'directory'), temp('${odd}', 'b'));
  });

  it('returns undefined for a path that needs a folder if none is open', () => {
    for (const path of ['b', '${workspaceFolder}/b'])
      assert.equal(resolveUserPath(path, { folder: undefined, isWorkspace: true }, 'directory'), undefined);
  });

  it('rejects any other variable, and names it', () => {
    const variables = {
      '${env:DIR}/b': '${env:DIR}',
      '~/b/${user}-x/c': '${user}',
      [temp('${workspacefolder}')]: '${workspacefolder}',
      'a/${workspaceFolder}': '${workspaceFolder}',
      '$HOME/b': '$HOME',
      '%USERPROFILE%\\b': '%USERPROFILE%',
    };
    for (const [path, variable] of Object.entries(variables)) {
      const message = `Cannot expand ${variable} in the path "${path}" of "directory". Start the path with ~, \${userHome} or \${workspaceFolder}, or write it without variables.`;
      assert.throws(() => resolveInWorkspace(path), { code: 'invalidOption', option: 'directory', message });
    }
  });

  it('keeps using an existing folder that is named after an unsupported variable', () => {
    mkdirSync(temp('${old}'));
    assert.equal(resolveInWorkspace('${old}/new'), temp('${old}', 'new'));
  });
});
