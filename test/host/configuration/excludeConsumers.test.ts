import assert from 'node:assert/strict';
import { commands } from 'vscode';
import type { BackupConfigurationResult } from '../../../src/extension/api';
import { useSampleContext } from '../../support/vscode/sampleContext';

describe('the option excludeConsumers', () => {
  useSampleContext('excluding');

  it('omits consumers from a save, a comparison and a plan', async () => {
    const options = { context: 'excluding', excludeConsumers: '*' };
    const saved = await commands.executeCommand<BackupConfigurationResult>('jetstream.backupConfiguration', options);
    const request = { ...options, source: saved.directory };
    const compared = await commands.executeCommand('jetstream.compareWithLive', { ...request, openDiffs: false });
    const planned = await commands.executeCommand('jetstream.restoreConfiguration', { ...request, dryRun: true });
    assert.doesNotMatch(JSON.stringify([saved, compared, planned]), /DISPATCH/);
    const all = await commands.executeCommand('jetstream.backupConfiguration', { context: 'excluding' });
    assert.match(JSON.stringify(all), /DISPATCH/);
  });
});
