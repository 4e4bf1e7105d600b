import { dirname, relative, sep } from 'node:path';
import { backupJsonName, encryptedSuffix, manifestName } from '../../../backupSet/layout/layout';
import {
  backupSetFolderOf,
  type BackupSource,
  type ChainLink,
  type SourceStream,
} from '../../../backupSet/read/source';
import { VerificationLog } from '../../../catalog/logs/verificationLog';
import { readKeys } from '../../../encryption/keyRequests';
import { BackupError, isCancelled, toBackupError, toPlainError } from '../../../errors';
import type { ArchiveSummary } from '../../../model';
import type { TransferProgress } from '../../../progress';
import type { VerifiedArchive, VerifyProblem } from '../../../results/runResults';
import { joinPath, traitsOf } from '../../../storage/address';
import { WorkerPool } from '../../../transfer/threads/workerPool';
import { inParallel } from '../../../util/async/inParallel';
import { Semaphore } from '../../../util/async/semaphore';
import { countOf, formatBytes } from '../../../util/text/format';
import { reportProgress, type OperationContext } from '../../run/operationContext';
import { RunMeter } from '../../run/runMeter';
import { pathInSetOf, recordLinkFailure } from '../../source/combineChain';
import { describeOmittedBlock } from '../../source/describeOmittedBlock';
import { chainBytesOf } from '../../source/fetchArchives';
import { buildNotRestorableField } from '../../source/notRestorable';
import { buildVerifyTask, emptyStatistics, statisticsOfArchive, statisticsOfManifestEntry } from './archiveStatistics';
import {
  checkAgainstDeclaredState,
  checkAgainstFileName,
  checkAgainstManifest,
  checkAgainstState,
  checkMalformedMessages,
  describeEntireStream,
} from './compareArchive';
import { recordGap, warnIfDiskFull } from './recordVerification';
import { scheduleVerification } from './scheduleVerification';
import { fitToFreeSpace, VerificationDownloads } from './verificationDownloads';

/** Maximum number of one stream's ancestors that are downloaded concurrently. */
const maxConcurrentAncestors = 8;
const maxConcurrentRecords = 16;

export interface VerifyRequest {
  /** Absolute path of a set, a stream's folder, an account backup from the NATS CLI, or a standalone archive. */
  source: string;
  /** Maximum number of archives read concurrently, at least 1. */
  parallel: number;
  /**
   * Log that records the verification outcome of a set. Pass a log to keep results in memory if a read-only location
   * cannot store them.
   */
  verifications?: VerificationLog;
}

/**
 * Verifies every archive of a source and returns the results in source order. A problem in one archive does not stop
 * the others.
 */
export async function verifyArchives(
  source: BackupSource,
  { parallel, verifications = new VerificationLog() }: Omit<VerifyRequest, 'source'>,
  ctx: OperationContext,
): Promise<VerifiedArchive[]> {
  const limit = await fitToFreeSpace(source.streams, parallel);
  // Load the keys first, because a key file that cannot be read must not count as having no key.
  const isEncrypted = source.streams.some(({ archivePath }) => archivePath?.endsWith(encryptedSuffix));
  const hasKeys = isEncrypted && (await readKeys(ctx.keyring, 'identities')).keys.length > 0;
  const pool = new WorkerPool(ctx);
  const sizes = source.streams.map((stream) => [stream.name, chainBytesOf(stream)] as const);
  const ancestors = new AncestorVerifier(verifications, hasKeys);
  const meter = new RunMeter('verify', sizes);
  const verifier = new ArchivesVerifier(source, pool, ancestors, verifications, meter, hasKeys, ctx);
  try {
    return await scheduleVerification(source.streams, limit, (stream, isSmall) => verifier.verify(stream, isSmall));
  } finally {
    await pool.dispose();
    await ancestors.recordIntactArchives();
  }
}

class ArchivesVerifier {
  private readonly downloads: VerificationDownloads;

  constructor(
    private readonly source: BackupSource,
    private readonly pool: WorkerPool,
    private readonly ancestors: AncestorVerifier,
    private readonly log: VerificationLog,
    private readonly meter: RunMeter,
    private readonly hasKeys: boolean,
    private readonly ctx: OperationContext,
  ) {
    this.downloads = new VerificationDownloads(ctx.signal);
  }

  async verify(stream: SourceStream, isSmall: boolean): Promise<VerifiedArchive> {
    const archiveLocation = stream.archivePath ?? stream.folder;
    const base = { stream: stream.name, path: archiveLocation };
    const total = chainBytesOf(stream);
    // Only the downloads of a chain overlap, so that a stream occupies one thread at most.
    const thread = new Semaphore(1);
    let chainBytes = 0;
    const verifyFile = (file: SourceStream) => {
      let fileBytes = 0;
      const onProgress = (progress: TransferProgress) => {
        chainBytes += progress.bytes - fileBytes;
        fileBytes = progress.bytes;
        reportProgress(this.ctx, this.meter.report({ ...progress, bytes: chainBytes, total }));
      };
      const read = this.downloads.read(file, onProgress, (local, report) =>
        thread.run(() =>
          this.pool.run({ ...buildVerifyTask(local), isIncrement: false, isSmall }, report, this.ctx.signal),
        ),
      );
      return read.finally(() => (chainBytes += file.archiveBytes - fileBytes));
    };
    let inherited: VerifyProblem[] = [];
    try {
      inherited = (await this.ancestors.verify(stream, verifyFile)).map(({ link, error }) =>
        toVerifyProblem(this.source.path, link.archivePath, error),
      );
      const { summary: archive } = await verifyFile(stream);
      const summary = describeEntireStream(stream, archive);
      const { messages, bytes, firstSeq, lastSeq, consumers } = statisticsOfArchive(summary);
      const problems = [...inherited, ...this.compareWithMetadata(stream, summary)];
      if (problems.length === 0) {
        this.reportIntact(stream, summary);
        warnIfDiskFull(await recordGap(stream, summary, this.log), this.ctx.emit);
      }
      const statistics = { format: summary.format, messages, bytes, firstSeq, lastSeq, consumers };
      const [omitted] = describeOmittedBlock(archive);
      return {
        ...base,
        ...statistics,
        ...buildNotRestorableField(stream.name, summary),
        ...(omitted && { omitted }),
        problems,
      };
    } catch (thrown) {
      const error = isCancelled(thrown) ? verificationCanceledError(stream.name) : toBackupError(thrown);
      if (error.code === 'changedMeanwhile') throw error;
      // The worker reports a missing key only after it has compared the file with the SHA-256 in the manifest.
      if (error.code === 'keyRequired' && !this.hasKeys && stream.manifestEntry !== undefined) {
        const text = `Stream ${stream.name} was not decrypted. Its archive has the size and SHA-256 that the manifest lists.`;
        this.ctx.emit({ kind: 'message', level: 'info', text, brief: `Checked the hash of ${stream.name}` });
        return { ...base, ...statisticsOfManifestEntry(stream.manifestEntry), notDecrypted: true, problems: inherited };
      }
      const problems = [...inherited, toVerifyProblem(this.source.path, stream.problemPath ?? archiveLocation, error)];
      return { ...base, ...emptyStatistics, problems };
    } finally {
      reportProgress(this.ctx, this.meter.end(stream.name));
    }
  }

  /** Checks that an intact archive matches its manifest entry and `backup.json`. */
  private compareWithMetadata(stream: SourceStream, summary: ArchiveSummary): VerifyProblem[] {
    const { manifestEntry, state, name, folder } = stream;
    const checks: [file: string, check: () => void][] = [
      [stream.archivePath ?? folder, () => checkAgainstFileName(stream, summary)],
      [stream.archivePath ?? folder, () => checkMalformedMessages(stream, summary)],
    ];
    if (state !== undefined) {
      const check = () => {
        checkAgainstDeclaredState(name, state, summary);
        checkAgainstState(name, state, summary);
      };
      checks.push([joinPath(folder, backupJsonName), check]);
    }
    if (manifestEntry !== undefined) {
      checks.push([
        joinPath(backupSetFolderOf(this.source), manifestName),
        () => checkAgainstManifest(manifestEntry, summary),
      ]);
    }
    return checks.flatMap(([file, check]) => {
      try {
        check();
        return [];
      } catch (error) {
        return [toVerifyProblem(this.source.path, file, toBackupError(error))];
      }
    });
  }

  private reportIntact({ name, state, manifestEntry }: SourceStream, summary: ArchiveSummary): void {
    const { messages, bytes, firstSeq, lastSeq, consumers } = summary;
    const statistics = `${countOf(messages, 'message')}, ${formatBytes(bytes)}, sequences ${firstSeq} to ${lastSeq}`;
    const text = `Stream ${name} is intact: ${statistics}, ${countOf(consumers.length, 'consumer')}`;
    const brief = `Verified ${name}: ${countOf(messages, 'message')}, ${formatBytes(bytes)}`;
    this.ctx.emit({ kind: 'message', level: 'info', text, brief });
    const { notRestorable } = buildNotRestorableField(name, summary);
    if (notRestorable !== undefined) this.ctx.emit({ kind: 'message', level: 'warning', text: notRestorable });
    const announced = state?.['messages'];
    // A backup with a manifest was already compared with the live stream. Backups from other tools were not.
    if (manifestEntry !== undefined || announced === messages || typeof announced !== 'number') return;
    const warning =
      `Stream ${name}: backup.json lists ${countOf(announced, 'message')}, but the archive contains ${messages}. ` +
      'Either the stream changed during the backup, or messages were removed from the backup.';
    this.ctx.emit({ kind: 'message', level: 'warning', text: warning });
  }
}

function verificationCanceledError(stream: string): BackupError {
  return new BackupError(
    'cancelled',
    `The archive of stream ${stream} was not verified because the verification was canceled.`,
  );
}

/**
 * Converts an error into a verification problem with a path relative to the backup.
 *
 * @param source Absolute path of the backup folder.
 * @param path Absolute path of the affected file or folder inside it.
 */
export function toVerifyProblem(source: string, path: string, error: BackupError): VerifyProblem {
  const { code, message } = toPlainError(error);
  return { file: relative(source, path).replaceAll(sep, '/') || '.', code, message };
}

interface AncestorProblem {
  link: ChainLink;
  error: BackupError;
}

/** Verifies the archives that increments need, and records the results in the sets that have those archives. */
class AncestorVerifier {
  private readonly intact: { link: ChainLink; isDecrypted: boolean }[] = [];

  /** @param hasKeys Whether a private key is available. Without one, a matching hash is enough. */
  constructor(
    private readonly log: VerificationLog,
    private readonly hasKeys: boolean,
  ) {}

  /**
   * Returns the problems of a stream's ancestors.
   *
   * @param verify Verifies one archive.
   * @throws BackupError `cancelled`, `changedMeanwhile`
   */
  async verify(
    { name, folder, config, ancestors = [] }: SourceStream,
    verify: (archive: SourceStream) => Promise<unknown>,
  ): Promise<AncestorProblem[]> {
    // The temporary folder has space for the largest archive of the chain.
    const space = new Semaphore(Math.max(1, ...ancestors.map(({ archiveBytes }) => archiveBytes)));
    const limit = traitsOf(folder).isMetered ? maxConcurrentAncestors : 1;
    const problems = await inParallel(ancestors, limit, async (link): Promise<AncestorProblem[]> => {
      const { archivePath, archiveBytes, sha256 } = link;
      const archive = { name, folder: dirname(archivePath), archivePath, archiveBytes, sha256, missingConsumers: [] };
      try {
        await space.run(() => verify({ ...archive, ...(config && { config }) }), archiveBytes);
        this.intact.push({ link, isDecrypted: true });
      } catch (thrown) {
        const error = toBackupError(thrown);
        if (isCancelled(error) || error.code === 'changedMeanwhile') throw error;
        if (error.code === 'keyRequired' && !this.hasKeys) this.intact.push({ link, isDecrypted: false });
        else return [{ link, error: await recordLinkFailure(link, error, this.log) }];
      }
      return [];
    });
    return problems.flat();
  }

  /** Records the archives that were intact, with one write for each set. Never throws. */
  async recordIntactArchives(): Promise<void> {
    await inParallel(
      [...Map.groupBy(this.intact, ({ link }) => link.set)],
      maxConcurrentRecords,
      async ([set, archives]) => {
        // A matching hash does not rule out the damage that a verification with the private key found.
        const areDecrypted = archives.every(({ isDecrypted }) => isDecrypted);
        const failures = areDecrypted ? [] : await this.log.read(set, 'failures').catch(() => undefined);
        const hasFailed = (file: string) => failures?.some((each) => each.file === file && !each.isOutdated) ?? true;
        const confirmed = archives.filter(({ link, isDecrypted }) => isDecrypted || !hasFailed(pathInSetOf(link)));
        await this.log.record(
          set,
          confirmed.map(({ link }) => ({ file: pathInSetOf(link) })),
        );
      },
    );
  }
}
