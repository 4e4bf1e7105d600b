import assert from 'node:assert/strict';
import type { BackupRequest } from '../../../../src/engine/jobs/backup/backupRequest';
import { reportPreflight } from '../../../../src/engine/jobs/backup/reportPreflight';
import type { StreamInfo } from '../../../../src/engine/model';
import type { JetStreamApi } from '../../../../src/engine/nats/api/jetstreamApi';
import { useTempDir } from '../../../support/disk/tempDir';
import { finishRun } from '../../../support/engine/engineRun';

describe('the warning that a backup may not fit', () => {
  const temp = useTempDir();

  async function readWarning(backupFolder: string): Promise<string> {
    const api = { rules: { version: '2.15.2', snapshotRestrictions: '' } } as JetStreamApi;
    const streams = [{ state: { bytes: 2 ** 52 } }] as StreamInfo[];
    const request = { backupFolder, parallel: 1 } as BackupRequest;
    const { messages } = await finishRun((ctx) => reportPreflight(api, streams, request, ctx.emit));
    return messages.find((text) => text.startsWith('The backup may not fit')) ?? assert.fail('There is no warning.');
  }

  it('names the variable of the temporary folder for a backup to a bucket', async () => {
    assert.match(await readWarning('s3://bucket/nats'), /temporary folder.*To use another disk, set (TMPDIR|TEMP)\.$/);
  });

  it('names only the backup folder for a local backup', async () => {
    const warning = await readWarning(temp());
    assert.ok(warning.includes(`${temp()} has `), warning);
    assert.doesNotMatch(warning, /To use another disk/);
  });
});
