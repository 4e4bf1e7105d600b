import assert from 'node:assert/strict';
import { mkdirSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { commands, window, workspace } from 'vscode';
import { eventually } from '../support/eventually';
import { archiveBytes } from '../unit/backupSet/sampleSet';

describe('the files of a NATS CLI backup', () => {
  const folder = join(realpathSync(workspace.workspaceFolders?.[0]?.uri.fsPath ?? ''), 'jetstream-backups', 'by-cli');
  after(async () => {
    await commands.executeCommand('workbench.action.revertAndCloseActiveEditor');
    await commands.executeCommand('workbench.action.closeAllEditors');
    rmSync(folder, { recursive: true, force: true });
  });

  it('become read-only, even if they were opened before the folder became a backup', async () => {
    mkdirSync(folder, { recursive: true });
    writeFileSync(join(folder, 'notes.txt'), '');
    const document = await workspace.openTextDocument(join(folder, 'notes.txt'));
    await window.showTextDocument(document);
    // The edit is not undone, because the file may become read-only between the keystroke and the undo.
    const acceptsTyping = async () => {
      const before = document.getText();
      await commands.executeCommand('type', { text: '.' });
      return document.getText() !== before;
    };
    await eventually(async () => assert.ok(await acceptsTyping()));
    writeFileSync(join(folder, 'backup.json'), '{"config":{"name":"ORDERS"},"state":{}}\n');
    writeFileSync(join(folder, 'stream.tar.s2'), archiveBytes);
    await commands.executeCommand('jetstream.refresh', {});
    await eventually(async () => assert.ok(!(await acceptsTyping())));
  });
});
