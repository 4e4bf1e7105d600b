import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import vscode, { extensions } from 'vscode';
import { registerTools, type ToolServices } from '../../src/extension/agents/registerTools';
import type { JetStreamVerbs } from '../../src/extension/api';

describe('the extension @quick', () => {
  it('is installed with its bundled entry point and can be activated', async () => {
    const extension = extensions.getExtension('jetstream-backup.jetstream-backup');
    assert.ok(extension, 'the extension is not installed');
    assert.ok(existsSync(`${extension.extensionPath}/dist/extension.js`), `no bundle in ${extension.extensionPath}`);
    await extension.activate();
    assert.equal(extension.isActive, true);
  });

  for (const [missing, reducedApi] of Object.entries({ lm: undefined, 'lm.registerTool': {} })) {
    it(`skips its language model tools in an editor without ${missing} @full`, () => {
      const { lm } = vscode;
      Object.assign(vscode, { lm: reducedApi });
      try {
        assert.doesNotThrow(() => void registerTools({} as JetStreamVerbs, {} as ToolServices).dispose());
      } finally {
        Object.assign(vscode, { lm });
      }
    });
  }
});
