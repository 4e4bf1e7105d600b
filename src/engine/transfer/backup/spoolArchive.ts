import type { MessagePort } from 'node:worker_threads';
import { loadWasm } from '../../archive/bytes/wasm';
import { createArchiveVerifier } from '../../archive/open';
import { openArchiveFile, type ArchiveSink } from '../../backupSet/write/openArchiveFile';
import { writeBackupJson } from '../../backupSet/read/backupJson';
import { toPlainError } from '../../errors';
import type { ArchiveSummary } from '../../model';
import type { SnapshotAnnouncement } from '../../nats/stream/snapshot';
import { RateLimiter } from '../../progress';
import { ByteRing } from '../threads/byteRing';
import { FlushThread } from './flushThread';
import type { FromSpoolMessage, SpooledArchive, SpoolRequest, SpoolProgress, ToSpoolMessage } from './spoolProtocol';
import { progressIntervalMs } from '../threads/workerProtocol';

/**
 * Entry point of the spool thread, which verifies, encrypts and writes the large archives that the transfer thread
 * receives, one at a time. All blocking disk I/O happens here, so no other thread waits for it and a hanging write can be
 * abandoned.
 */
export function serveSpool(port: MessagePort, workerFile: string): void {
  loadWasm();
  const flushThread = new FlushThread(workerFile);
  const send = (message: FromSpoolMessage) => port.postMessage(message);
  const fail = (error: unknown) => send({ type: 'failed', error: toPlainError(error) });
  let spool: ArchiveSpool | undefined;
  let finished: Promise<void> = Promise.resolve();
  port.on('message', (message: ToSpoolMessage) => {
    switch (message.type) {
      case 'begin':
        spool = new ArchiveSpool(message.order, flushThread, (progress) => send({ type: 'progress', progress }));
        spool.received.catch(fail);
        break;
      case 'finish':
        finished = finish(message.announced, message.sha256);
        break;
      case 'abort':
        // `aborted` is the last message about this archive. Any later message belongs to the next one.
        void finished.then(() => spool?.abort()).then(() => send({ type: 'aborted' }));
        break;
    }
  });

  async function finish(announcement: SnapshotAnnouncement, sha256: string | undefined): Promise<void> {
    try {
      if (spool !== undefined) send({ type: 'done', archive: await spool.finish(announcement, sha256) });
    } catch (error) {
      fail(error);
    }
  }
}

class ArchiveSpool {
  /** A promise that resolves when every byte has been verified and written. */
  readonly received: Promise<ArchiveSummary>;
  private file: ArchiveSink | undefined;

  constructor(
    private readonly request: SpoolRequest,
    private readonly flushThread: FlushThread,
    private readonly emit: (progress: SpoolProgress) => void,
  ) {
    this.received = this.receive(new ByteRing(request.memory));
  }

  async finish(announcement: SnapshotAnnouncement, sha256: string | undefined): Promise<SpooledArchive> {
    const summary = await this.received;
    if (this.file === undefined) throw new Error('the archive was aborted');
    const archive = await this.file.finish(summary.format, sha256);
    return {
      summary,
      files: [archive, writeBackupJson(this.request.folder, announcement, { sequences: summary.sequences })],
    };
  }

  async abort(): Promise<void> {
    await this.received.catch(() => undefined);
    this.file?.abort();
  }

  private async receive(ring: ByteRing): Promise<ArchiveSummary> {
    const { stream, folder, expectedBytes, key, shouldFlush, recordsSequences } = this.request;
    const limiter = new RateLimiter(this.emit, progressIntervalMs);
    const verifier = createArchiveVerifier({ stream, recordsSequences, isNewSnapshot: true });
    try {
      // The transfer thread computes the hash of an unencrypted archive only, because it has no ciphertext.
      const file = await openArchiveFile(folder, { key, shouldHash: key !== undefined, shouldFlush });
      this.file = file;
      for (let bytes = ring.next(); bytes !== undefined; bytes = ring.next()) {
        verifier.write(bytes);
        file.write(bytes);
        if (shouldFlush) this.flushThread.recordWrite(file.path, file.bytes);
        const { uncompressedBytes, archiveBytes } = verifier;
        limiter.push({
          stream,
          phase: 'backup',
          bytes: uncompressedBytes,
          total: expectedBytes,
          archiveBytes,
        });
      }
      const summary = verifier.end();
      file.end();
      const failure = this.flushThread.end();
      if (failure !== undefined) throw failure;
      return summary;
    } catch (error) {
      ring.drop();
      this.flushThread.end();
      this.file?.abort();
      throw error;
    } finally {
      limiter.flush();
    }
  }
}
