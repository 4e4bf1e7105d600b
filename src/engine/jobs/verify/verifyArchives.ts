import { join } from 'node:path';
import { backupJsonName, manifestName } from '../../backupSet/layout/layout';
import { setFolderOf, type BackupSource, type SourceStream } from '../../backupSet/read/source';
import { BackupError, isCancelled, toBackupError } from '../../errors';
import type { ArchiveSummary } from '../../model';
import type { RunEvent } from '../../progress';
import type { VerifiedArchive, VerifyProblem, VerifyResult } from '../../results/runResults';
import { formatBytes } from '../../util/formatBytes';
import {
  checkAgainstDeclared,
  checkAgainstFileName,
  checkAgainstManifest,
  checkAgainstState,
  checkOddMessages,
} from './compareArchive';
import { notRestorableField } from '../run/notRestorable';
import { problemAt } from '../run/problemAt';
import { RunMeter } from '../run/runMeter';
import { WorkerPool } from '../../transfer/threads/workerPool';
import { scheduleVerification } from './scheduleVerification';
import type { VerifyRequest } from './verifyRequest';
import { statisticsOf, emptyStatistics, verifyTaskOf } from './archiveFigures';
import { countOf } from '../../util/countOf';

type Emit = (event: RunEvent<VerifyResult>) => void;

/**
 * Verifies every archive of a source and returns the results in source order. A problem in one archive does not stop
 * the others.
 */
export async function verifyArchives(
  source: BackupSource,
  { parallel, workerFile }: Pick<VerifyRequest, 'parallel' | 'workerFile'>,
  emit: Emit,
  signal: AbortSignal,
): Promise<VerifiedArchive[]> {
  const pool = new WorkerPool(workerFile);
  const sizes = source.streams.map((stream) => [stream.name, stream.archiveBytes] as const);
  const verifier = new ArchivesVerifier(source, pool, new RunMeter('verify', sizes), emit, signal);
  try {
    return await scheduleVerification(source.streams, parallel, (stream, isSmall) => verifier.verify(stream, isSmall));
  } finally {
    await pool.dispose();
  }
}

class ArchivesVerifier {
  constructor(
    private readonly source: BackupSource,
    private readonly pool: WorkerPool,
    private readonly meter: RunMeter,
    private readonly emit: Emit,
    private readonly signal: AbortSignal,
  ) {}

  async verify(stream: SourceStream, isSmall: boolean): Promise<VerifiedArchive> {
    const at = stream.archivePath ?? stream.folder;
    const base = { stream: stream.name, path: at };
    try {
      const summary = await this.read(stream, isSmall);
      const { messages, bytes, firstSeq, lastSeq } = statisticsOf(summary);
      const problems = this.compare(stream, summary);
      const consumers = summary.consumers.length;
      if (problems.length === 0) this.reportIntact(stream, summary);
      const statistics = { format: summary.format, messages, bytes, firstSeq, lastSeq, consumers };
      return { ...base, ...statistics, ...notRestorableField(stream.name, summary), problems };
    } catch (thrown) {
      const error = isCancelled(thrown) ? notRead(stream.name) : toBackupError(thrown);
      const problems = [problemAt(this.source.path, stream.problemPath ?? at, error)];
      return { ...base, ...emptyStatistics, problems };
    } finally {
      this.emit({ kind: 'progress', progress: this.meter.end(stream.name) });
    }
  }

  private async read(stream: SourceStream, isSmall: boolean): Promise<ArchiveSummary> {
    const report = (progress: Parameters<RunMeter['report']>[0]) =>
      this.emit({ kind: 'progress', progress: this.meter.report(progress) });
    return (await this.pool.run({ ...verifyTaskOf(stream), isSmall }, report, this.signal)).summary;
  }

  /** Checks that an intact archive matches its manifest entry and `backup.json`. */
  private compare(stream: SourceStream, summary: ArchiveSummary): VerifyProblem[] {
    const { manifestEntry, state, name, folder } = stream;
    const checks: [file: string, check: () => void][] = [
      [stream.archivePath ?? folder, () => checkAgainstFileName(stream, summary)],
      [stream.archivePath ?? folder, () => checkOddMessages(stream, summary)],
    ];
    if (state !== undefined) {
      const check = () => {
        checkAgainstDeclared(name, state, summary);
        checkAgainstState(name, state, summary);
      };
      checks.push([join(folder, backupJsonName), check]);
    }
    if (manifestEntry !== undefined) {
      checks.push([join(setFolderOf(this.source), manifestName), () => checkAgainstManifest(manifestEntry, summary)]);
    }
    return checks.flatMap(([file, check]) => {
      try {
        check();
        return [];
      } catch (error) {
        return [problemAt(this.source.path, file, toBackupError(error))];
      }
    });
  }

  private reportIntact({ name, state, manifestEntry }: SourceStream, summary: ArchiveSummary): void {
    const { messages, bytes, firstSeq, lastSeq, consumers } = summary;
    const statistics = `${countOf(messages, 'message')}, ${formatBytes(bytes)}, sequences ${firstSeq} to ${lastSeq}`;
    const text = `Stream ${name} is intact: ${statistics}, ${countOf(consumers.length, 'consumer')}`;
    this.emit({ kind: 'message', level: 'info', text });
    const { notRestorable } = notRestorableField(name, summary);
    if (notRestorable !== undefined) this.emit({ kind: 'message', level: 'warning', text: notRestorable });
    const announced = state?.['messages'];
    // A backup with a manifest was already compared with the live stream. Backups from other tools were not.
    if (manifestEntry !== undefined || announced === messages || typeof announced !== 'number') return;
    const warning =
      `Stream ${name}: backup.json lists ${countOf(announced, 'message')}, but the archive contains ${messages}. ` +
      'Either the stream changed during the backup, or messages were removed from the backup.';
    this.emit({ kind: 'message', level: 'warning', text: warning });
  }
}

function notRead(stream: string): BackupError {
  return new BackupError(
    'cancelled',
    `The archive of stream ${stream} was not verified because the verification was canceled.`,
  );
}
