import assert from 'node:assert/strict';
import { assessBackup } from '../../../../src/engine/jobs/backup/assessBackup';
import type { BackupRequest } from '../../../../src/engine/jobs/backup/backupRequest';
import { useCleanUp } from '../../../support/disk/cleanUp';
import { useTempDir } from '../../../support/disk/tempDir';
import { backupRequest, plainSettings, runBackup } from '../../../support/engine/engineRun';
import { startRelay } from '../../../support/servers/network/relay';
import { useFlakyLink } from '../../../support/servers/network/useFlakyLink';
import { newestV1Version, newestVersion } from '../../../support/servers/tools';
import { createBigStream, type BigStreamOptions } from '../../../support/streams/bigStream';

for (const version of [newestV1Version, newestVersion])
  describe(`a backup of nats-server ${version} with a small max_pending`, () => {
    const folder = useTempDir();
    const cleanUp = useCleanUp();
    const link = useFlakyLink(version);
    let url: string;
    beforeEach(async () => ({ url } = await link.startServer('max_pending: 2MB')));

    async function fill(count: number, options: Omit<BigStreamOptions, 'name'>): Promise<void> {
      for (let index = 0; index < count; index += 1) await createBigStream(url, { name: `S${index}`, ...options });
    }

    async function backUp(options: Partial<BackupRequest> = {}) {
      const relay = await startRelay({ target: new URL(url).host, bytesPerSecond: 40e6 });
      cleanUp(relay, (each) => each.cut());
      const { result, messages } = await runBackup(backupRequest(plainSettings(relay.url), folder(), options));
      assert.equal(assessBackup(result).status, 'ok', messages.join('\n'));
      return result.streams;
    }

    it('saves all of many medium streams', async () => {
      await fill(60, { megabytes: 1 });
      await backUp();
    });

    it('saves a stream that is larger than the default window', async () => {
      await fill(1, { megabytes: 24 });
      await backUp();
    });

    it('takes a large increment instead of a full backup', async () => {
      await fill(1, { megabytes: 0.1 });
      await backUp({ incremental: true });
      await fill(1, { megabytes: 24 });
      const [stream] = await backUp({ incremental: true, ignoresIncrementSize: true });
      assert.deepEqual(stream?.increment, { messages: 768 }, stream?.fullBecause);
    });

    it('saves a large memory stream @versions', async () => {
      await fill(1, { megabytes: 24, isInMemory: true });
      await backUp();
    });
  });
