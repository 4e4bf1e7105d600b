import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { JsonObject } from '../../../../src/engine/model';
import { serverRules } from '../../../../src/engine/nats/api/serverRules';
import { connectServer } from '../../../../src/engine/nats/connection/connect';
import { restoreStream, type UploadSource } from '../../../../src/engine/nats/stream/restoreStream';
import { backupRequest, plainSettings, runBackup } from '../../../support/engine/engineRun';
import { eachServer } from '../../../support/servers/eachServer';
import { createBigStream } from '../../../support/streams/bigStream';
import { deleteStream } from '../../../support/streams/sampleStreams';
import { useTempDir } from '../../../support/disk/tempDir';
import { hasArchiveV2 } from '../../../support/servers/tools';

const chunkSize = 64 * 1024;

/**
 * Tests the upload of a corrupt archive. The plan rejects such an archive, but the file can still be corrupted on disk
 * after planning.
 */
eachServer('an archive that a server cannot read', (server, version) => {
  const temp = useTempDir();

  it("fails with the server's error even if its chunks are acknowledged @versions", async () => {
    const settings = plainSettings(server().url);
    await createBigStream(server().url, { name: 'BIG', megabytes: 4 });
    const { result } = await runBackup(backupRequest(settings, temp()));
    await deleteStream(server().url, 'BIG');
    const data = join(result.directory ?? '', 'data', 'BIG');
    const archive = readFileSync(join(data, readdirSync(data).find((name) => name.startsWith('stream.')) ?? ''));
    const { config, state } = JSON.parse(readFileSync(join(data, 'backup.json'), 'utf8')) as Record<string, JsonObject>;
    // Corrupt the middle of a chunk of random bytes, which invalidates its checksum.
    const middle = Math.floor(archive.length / 2);
    archive[middle] = (archive[middle] ?? 0) ^ 0xff;

    const chunkCount = Math.ceil(archive.length / chunkSize);
    const archiveChunks = Array.from({ length: chunkCount }, (_, at) =>
      archive.subarray(at * chunkSize, (at + 1) * chunkSize),
    );
    const source: UploadSource = { next: () => Promise.resolve(archiveChunks.shift()), checkSent: () => undefined };
    let acknowledgedChunks = 0;
    const connection = await connectServer(settings, { purpose: 'transfer' });
    try {
      const upload = { stream: 'BIG', config: config ?? {}, state: state ?? {} };
      const listener = {
        reached: () => undefined,
        uploaded: (_: number, chunks: number) => (acknowledgedChunks = chunks),
        refused: () => undefined,
      };
      await assert.rejects(restoreStream(connection, serverRules(version), upload, source, listener), {
        code: 'serverError',
        serverCode: 10062,
      });
    } finally {
      await connection.close();
    }
    // Since 2.15, the server keeps acknowledging chunks that it no longer reads.
    if (hasArchiveV2(version)) assert.equal(acknowledgedChunks, chunkCount);
  });
});
