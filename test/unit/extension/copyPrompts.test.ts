import assert from 'node:assert/strict';
import { mock } from 'node:test';
import { CopyPrompts } from '../../../src/extension/commands/copy/copyPrompts';
import { useTempDir } from '../../support/disk/tempDir';

describe('CopyPrompts', () => {
  const temp = useTempDir();

  it('restores nothing if the backup of the stream is incomplete', async () => {
    const error = { code: 'timeout', message: 'The backup lacks consumer OFFLINE.' };
    const saved = { directory: temp('sets', '1'), streams: [{ name: 'ORDERS', outcome: 'backedUp', error }] };
    const services = {
      transfers: { backup: () => Promise.resolve(saved) },
      backupSets: { setHidden: () => undefined },
      undoFolders: { findSafetyFolder: () => Promise.resolve(temp()) },
    };
    const restoreAs = mock.fn();
    const prompts = new CopyPrompts(services as never, {} as never, {} as never, { restoreAs } as never);
    const copied = prompts.copyAs({ from: 'prod', to: 'spare', stream: 'ORDERS' }, { overrides: {}, renameTo: 'COPY' });
    await assert.rejects(copied, { code: 'timeout', message: `${error.message} Nothing was copied from prod.` });
    assert.equal(restoreAs.mock.callCount(), 0);
  });
});
