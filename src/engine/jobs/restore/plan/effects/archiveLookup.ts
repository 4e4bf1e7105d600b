import type { SourceStream } from '../../../../backupSet/read/source';
import { isCancelled } from '../../../../errors';
import type { ArchiveSummary } from '../../../../model';
import type { MessageQuery, StoredMessage } from '../../../../results/messageResults';
import type { MessagesTask, TransferResult, VerifyTask } from '../../../../transfer/threads/transferTasks';
import type { WorkerPool } from '../../../../transfer/threads/workerPool';
import { reportProgress, type OperationContext } from '../../../run/operationContext';
import { RunMeter } from '../../../run/runMeter';
import { buildVerifyTask } from '../../../sets/verify/archiveStatistics';
import type { OpenedBackup } from '../../../source/openBackup';

/**
 * Looks up details in a backup that is in use. Each call reads a whole archive, so the calls run one at a time. A call that
 * fails returns undefined.
 */
export class ArchiveLookup {
  private previous: Promise<unknown> = Promise.resolve();

  constructor(
    private readonly backup: OpenedBackup,
    private readonly pool: WorkerPool,
    private readonly ctx: OperationContext,
  ) {}

  /** Returns the message at a position, or else the last one. */
  async readMessage(
    source: SourceStream,
    position: Pick<MessageQuery, 'since'> = {},
  ): Promise<StoredMessage | undefined> {
    const query = { ...position, limit: 1 };
    const result = await this.run<MessagesTask>(source, (archive) => ({
      kind: 'messages',
      stream: source.name,
      archive,
      query,
    }));
    return result?.page.messages[0];
  }

  /** Returns the summary of an archive, including its sequences. */
  async readSummary(source: SourceStream): Promise<ArchiveSummary | undefined> {
    return (await this.run<VerifyTask>(source, (archive) => ({ ...archive, listsSequences: true })))?.summary;
  }

  private run<Task extends MessagesTask | VerifyTask>(
    source: SourceStream,
    createTask: (archive: VerifyTask) => Task,
  ): Promise<TransferResult<Task> | undefined> {
    const { backup, pool, ctx } = this;
    const read = async () => {
      const archive = buildVerifyTask((await backup.fetch([source], ctx)).toLocal(source));
      const meter = new RunMeter('verify', [[source.name, 0]]);
      return await pool.run(createTask(archive), (progress) => reportProgress(ctx, meter.report(progress)), ctx.signal);
    };
    const result = this.previous.then(() => read().catch(treatAsUnknown));
    this.previous = result;
    return result;
  }
}

/** Ignores the failure of a lookup whose caller assumes the worst without its result. Rethrows a cancellation. */
export function treatAsUnknown(error: unknown): undefined {
  if (isCancelled(error)) throw error;
  return undefined;
}
