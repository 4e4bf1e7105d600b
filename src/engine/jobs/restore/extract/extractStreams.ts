import { lstat } from 'node:fs/promises';
import { dirname } from 'node:path';
import { removeWithEmptyParents } from '../../../backupSet/write/moveIntoPlace';
import { assertFieldSpelling } from '../../../config/fields/overrides';
import { withFileErrors } from '../../../disk/fileError';
import { flush } from '../../../disk/privateFile';
import { ifExists } from '../../../disk/readJson';
import { createTemporaryPath } from '../../../disk/replaceFile';
import { renameWithRetry } from '../../../disk/retryWhileFileBusy';
import { BackupError, isCancelled, toPlainError, type PlainError } from '../../../errors';
import type { ArchiveSummary, StreamConfig } from '../../../model';
import type { TransferProgress } from '../../../progress';
import type { ExportTgzResult, ExtractedStream } from '../../../results/runResults';
import type { StoreOwner } from '../../../serverStore/findStore';
import type { ExtractTask } from '../../../transfer/threads/transferTasks';
import { withWorkers, type WorkerPool } from '../../../transfer/threads/workerPool';
import { inParallel } from '../../../util/async/inParallel';
import { assertExportAllowed } from '../../run/assertStaysEncrypted';
import { reportProgress, withoutMessages, type OperationContext } from '../../run/operationContext';
import { RunMeter } from '../../run/runMeter';
import { openBackup, type OpenedBackup } from '../../source/openBackup';
import { chooseStreams } from '../plan/chooseStreams';
import { verifySources, type FindChanges, type SourceVerification, type VerifiedSource } from '../plan/verifySources';
import type { ExtractRequest } from './extractRequest';
import { buildStoredForm } from './storedForm';

/** The destination of the extracted streams. */
interface ExtractionTarget {
  as: ExtractTask['outputFormat'];
  owner?: StoreOwner;
  /** The topmost folder to remove if an extraction fails and leaves it empty. */
  topmost?: string;
  /**
   * Returns the absolute destination path of a stream. Called for one stream at a time.
   *
   * @throws BackupError if the stream cannot be extracted to this destination
   */
  pathOf(config: StreamConfig, summary: ArchiveSummary): Promise<string> | string;
  /**
   * Checks the destination again after a stream is written, just before the final rename.
   *
   * @throws BackupError if the destination can no longer be used
   */
  assertStillFree?(): Promise<void>;
}

type ExtractionResult = Pick<ExportTgzResult, 'streams' | 'gaps'>;

interface Extraction {
  name: string;
  warnings: string[];
  task: ExtractTask;
}

/**
 * Fully verifies streams of a backup and extracts each one: writes its files next to the destination, flushes them,
 * then renames them into place. A failure of one stream does not affect the others. Existing files are never replaced.
 * A V2 archive is first converted to a temporary V1 archive, which contains the files that a server loads.
 *
 * @throws BackupError if the source is not a backup
 */
export async function extractStreams(
  request: ExtractRequest,
  destination: ExtractionTarget,
  ctx: OperationContext,
): Promise<ExtractionResult> {
  assertFieldSpelling('config', request.config);
  const backup = openBackup(request.source);
  const extract = (pool: WorkerPool) => verifyAndExtract(request, destination, { backup, pool }, ctx);
  return await backup.read(() => withWorkers(ctx, 'verify', extract), ctx.signal).finally(() => backup.close());
}

const findConversion: FindChanges = ({ manifestEntry }, summary) =>
  (summary ?? manifestEntry)?.format === 'v2' ? { format: 'v1' } : undefined;

async function verifyAndExtract(
  request: ExtractRequest,
  destination: ExtractionTarget,
  { backup, pool }: { backup: OpenedBackup; pool: WorkerPool },
  ctx: OperationContext,
): Promise<ExtractionResult> {
  const { chosen, absent, gaps, warnings } = await chooseStreams(backup, request.streams, ctx.signal);
  // Unlike a server's data directory, an archive looks like a backup, and is passed on like one.
  if (destination.as === 'tgz') await assertExportAllowed(backup.path, chosen, ctx);
  const results = absent.map(({ name, error }) => toFailedResult(name, error));
  const overrides = request.config === undefined ? {} : { config: request.config };
  let verified: SourceVerification[];
  try {
    const verification = { ...request, overrides, backup, pool, findChanges: findConversion };
    verified = await verifySources(chosen, verification, withoutMessages(ctx));
  } catch (error) {
    if (!isCancelled(error)) throw error;
    return { streams: [...chosen.map(({ name }) => toFailedResult(name, toPlainError(error))), ...results] };
  }
  const extractions: Extraction[] = [];
  for (const each of verified) {
    const name = 'error' in each ? each.name : each.source.name;
    try {
      if ('error' in each) throw each.error;
      extractions.push(await prepareExtraction(each, request, destination, warnings));
    } catch (error) {
      results.push(toFailedResult(name, toPlainError(error)));
    }
  }
  results.push(...(await new Extractor(pool, extractions, request, destination, ctx).run()));
  for (const { name, path, warnings: notes, error } of results) {
    if (error === undefined)
      ctx.emit({ kind: 'message', level: 'info', text: `Stream ${name} was extracted to ${path}` });
    else ctx.emit({ kind: 'message', level: 'error', text: error.message });
    for (const note of notes) ctx.emit({ kind: 'message', level: 'warning', text: `Stream ${name}: ${note}` });
  }
  const order = new Map(chosen.map(({ name }, index) => [name, index]));
  results.sort((a, b) => (order.get(a.name) ?? order.size) - (order.get(b.name) ?? order.size));
  return { streams: results, ...(gaps.length > 0 && { gaps }) };
}

async function prepareExtraction(
  verified: VerifiedSource,
  request: ExtractRequest,
  destination: ExtractionTarget,
  sourceWarnings: string[],
): Promise<Extraction> {
  const { source, found, download, rewritten } = verified;
  const { summary, sha256, identity } = found;
  const { form, warnings, indexVersion } = buildStoredForm(verified, request);
  const { index, ahead } = summary;
  const { config } = form;
  const path = await destination.pathOf(config, summary);
  await assertPathAbsent(path);
  const task: ExtractTask = {
    kind: 'extract',
    archivePath: rewritten?.path ?? download?.path ?? source.archivePath,
    stream: config.name,
    streamChanges: form,
    sha256,
    identity,
    indexVersion,
    changes: { ...(index === undefined ? {} : { index }), ...(ahead === undefined ? {} : { ahead }) },
    outputFormat: destination.as,
    path,
    ...(destination.owner === undefined ? {} : { owner: destination.owner }),
  };
  return { name: config.name, warnings: [...sourceWarnings, ...warnings], task };
}

class Extractor {
  private readonly meter: RunMeter;

  constructor(
    private readonly pool: WorkerPool,
    private readonly extractions: readonly Extraction[],
    private readonly request: ExtractRequest,
    private readonly destination: ExtractionTarget,
    private readonly ctx: OperationContext,
  ) {
    this.meter = new RunMeter(
      'extract',
      extractions.map(({ name, task }) => [name, task.identity.size]),
    );
  }

  async run(): Promise<ExtractedStream[]> {
    return await inParallel(this.extractions, this.request.parallel, (each) => this.extract(each));
  }

  private async extract({ name, warnings, task }: Extraction): Promise<ExtractedStream> {
    const { path } = task;
    // The server removes or ignores entries whose names start with a dot.
    const tempPath = createTemporaryPath(path);
    try {
      const onProgress = (progress: TransferProgress) => reportProgress(this.ctx, this.meter.report(progress));
      await this.pool.run({ ...task, path: tempPath }, onProgress, this.ctx.signal);
      await this.destination.assertStillFree?.();
      await assertPathAbsent(path);
      await withFileErrors('move the extracted stream into place', path, () => renameWithRetry(tempPath, path));
      await flush(dirname(path), 'folder').catch(() => undefined);
      return { name, outcome: 'extracted', path, warnings };
    } catch (error) {
      await removeWithEmptyParents(tempPath, this.destination.topmost ?? tempPath);
      return toFailedResult(name, toPlainError(error));
    } finally {
      reportProgress(this.ctx, this.meter.end(name));
    }
  }
}

async function assertPathAbsent(path: string): Promise<void> {
  if ((await withFileErrors('check the destination', path, () => ifExists(lstat(path)))) === undefined) return;
  throw new BackupError(
    'fileAccess',
    `${path} already exists and was not replaced. Move it elsewhere, then try again.`,
  );
}

function toFailedResult(name: string, error: PlainError | undefined): ExtractedStream {
  const outcome = error?.code === 'cancelled' ? 'cancelled' : 'failed';
  return { name, outcome, warnings: [], ...(error === undefined ? {} : { error }) };
}
