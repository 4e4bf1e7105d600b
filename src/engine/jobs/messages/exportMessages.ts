import { isPartial } from '../../backupSet/manifest/manifest';
import { saveToFile } from '../../disk/saveToFile';
import { BackupError } from '../../errors';
import type { MessageFilter } from '../../model';
import type { TransferProgress } from '../../progress';
import type { MessageExport } from '../../results/messageResults';
import type { MessageLinesTask } from '../../transfer/threads/transferTasks';
import { WorkerPool, type WriteOutput } from '../../transfer/threads/workerPool';
import { joinFirstNames } from '../../util/text/format';
import { assertExportAllowed } from '../run/assertStaysEncrypted';
import { reportProgress, type OperationContext } from '../run/operationContext';
import { RunMeter } from '../run/runMeter';
import { buildVerifyTask } from '../sets/verify/archiveStatistics';
import { openBackup, type OpenedBackup } from '../source/openBackup';
import type { BackedUpStream } from './backupMessageReader';

export interface MessageExportRequest extends BackedUpStream {
  /** Default: all messages. */
  filter?: MessageFilter | undefined;
  /** Absolute path of a file, which is replaced only once the export is complete, or a function that receives the lines. */
  output: string | WriteOutput;
  /** Whether the messages of an encrypted backup need the consent of the plaintext policy. Default: false. */
  needsConsent?: boolean;
}

/**
 * Writes the messages of a backed-up stream as JSON Lines. Writes nothing if the archive is damaged.
 *
 * @throws BackupError `streamNotFound`, `cancelled`, `fileAccess`, `diskFull`, or the verification error of the backup
 */
export async function exportMessages(
  { source, stream, filter, output, needsConsent }: MessageExportRequest,
  ctx: OperationContext,
): Promise<MessageExport & { warnings: string[] }> {
  const backup = openBackup(source);
  const pool = new WorkerPool(ctx);
  const meter = new RunMeter(['verify', 'read'], [[stream, 0]]);
  const report = (progress: TransferProgress) => reportProgress(ctx, meter.report(progress));
  const warnings: string[] = [];
  const warn = (text: string) => {
    warnings.push(text);
    ctx.emit({ kind: 'message', level: 'warning', text, affectsResult: true });
  };
  try {
    return await backup.read(async () => {
      const found = (await backup.inspect([stream], ctx.signal)).streams.find(({ name }) => name === stream);
      if (found === undefined) throw await createNotFoundError(backup, stream, ctx.signal);
      if (needsConsent) await assertExportAllowed(backup.path, [found], ctx);
      if (found.manifestEntry !== undefined && isPartial(found.manifestEntry))
        warn(`The backup of stream ${stream} is incomplete, so messages may be missing from it.`);
      const archive = buildVerifyTask((await backup.fetch([found], ctx)).toLocal(found));
      const task: MessageLinesTask = { kind: 'messageLines', stream, archive, filter };
      // This thread owns the temporary file, because a cancellation terminates a worker that is busy with a huge message.
      const result = await (typeof output === 'string'
        ? saveToFile(output, (file) => pool.run({ ...task, file }, report, ctx.signal))
        : pool.run(task, report, ctx.signal, undefined, output));
      if (result.mayHaveRemoved)
        warn('The backup has no up-to-date index, so the output may include messages that the server had deleted.');
      return { ...result, warnings };
    }, ctx.signal);
  } finally {
    await pool.dispose();
    await backup.close();
  }
}

async function createNotFoundError(backup: OpenedBackup, stream: string, signal: AbortSignal): Promise<BackupError> {
  const names = (await backup.inspect(undefined, signal)).streams.map(({ name }) => name);
  const advice = names.length === 0 ? 'Choose another backup.' : `Its streams: ${joinFirstNames(names, 10)}.`;
  return new BackupError('streamNotFound', `${backup.path} contains no messages for stream ${stream}. ${advice}`);
}
