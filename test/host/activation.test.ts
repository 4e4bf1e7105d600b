import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { extensions } from 'vscode';

describe('the extension @quick', () => {
  it('is installed with its bundled entry point and can be activated', async () => {
    const extension = extensions.getExtension('jetstream-backup.jetstream-backup');
    assert.ok(extension, 'the extension is not installed');
    assert.ok(existsSync(`${extension.extensionPath}/dist/extension.js`), `no bundle in ${extension.extensionPath}`);
    await extension.activate();
    assert.equal(extension.isActive, true);
  });
});
