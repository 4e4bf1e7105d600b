import { EventEmitter, type Disposable, type Event } from 'vscode';
import {
  autoNextSequence,
  describeOperation,
  dismissOperation,
  listClosedStreams,
  mayHaveLeftStreamClosed,
  planResolution,
  resolveOperation,
  type BackupError,
  type Resolution,
  type ResolutionPlan,
  type ResolutionResult,
  type StreamListing,
  type UnfinishedOperation,
} from '../../../engine';
import { t } from '../../ui/l10n';
import type { WritePermit } from '../contexts/contextGuard';
import type { RefreshRequests } from '../refreshRequests';
import type { Runner } from './runner';
import type { ResolveSettings, Transfers } from './transfers';
import type { BackupDestinations } from './undoFolders';

/** Interval in milliseconds between checks of a running operation, to detect when its process exits. */
const pollIntervalMs = 5000;

/**
 * Tracks and resolves stream replacements and deletions that were interrupted. Their records are stored in the folder
 * for safety backups, which are taken before a stream is replaced or deleted.
 */
export class Operations implements Disposable {
  interrupted: readonly UnfinishedOperation[] = [];
  /** One error for each operation record that cannot be read. */
  problems: readonly BackupError[] = [];
  private readonly changeEmitter = new EventEmitter<void>();
  readonly onDidChange: Event<void> = this.changeEmitter.event;
  private readonly closedEmitter = new EventEmitter<string>();
  /** Fires with the name of a context whose {@link closedStreamsOf} may have changed. */
  readonly onDidChangeClosedStreams: Event<string> = this.closedEmitter.event;
  /** The descriptions of the streams behind a fence, by context and then by stream. */
  private readonly fenced = new Map<string, ReadonlyMap<string, string>>();
  private readonly subscription: Disposable;
  private timer: NodeJS.Timeout | undefined;
  private pendingRead: Promise<void> = Promise.resolve();
  private isDisposed = false;

  constructor(
    private readonly transfers: Transfers,
    private readonly runner: Runner,
    private readonly requests: RefreshRequests,
    private readonly resolveContext: ResolveSettings,
    private readonly undoFolders: BackupDestinations,
  ) {
    this.subscription = requests.onDidRequest(() => void this.reload());
  }

  /** Reads the records of unfinished operations from disk again. Connects to no server and never throws. */
  reload(): Promise<void> {
    return (this.pendingRead = this.pendingRead.then(() => this.read()));
  }

  /** Returns the streams that an operation of any machine may have left missing or closed, each with its description. */
  closedStreamsOf(context: string): ReadonlyMap<string, string> {
    const closed = new Map(this.fenced.get(context));
    for (const operation of this.interrupted)
      if (operation.context === context && mayHaveLeftStreamClosed(operation))
        closed.set(operation.stream, describeOperation(operation));
    return closed;
  }

  /** Records the fences of a listing that the tree has read, unless they may belong to a run of this window. */
  recordListing(context: string, listing: StreamListing): void {
    const closed = new Map([...listClosedStreams(listing)].map(([name, { message }]) => [name, message]));
    if (closed.size > 0 && this.transfers.listPendingChanges(context).length > 0) return;
    if ([...closed].join() === [...(this.fenced.get(context) ?? [])].join()) return;
    this.fenced.set(context, closed);
    this.closedEmitter.fire(context);
    // The tool may have written or removed a record in this workspace.
    void this.reload();
  }

  /**
   * Plans how to finish or roll back an operation.
   *
   * @throws BackupError if the operation cannot be resolved that way.
   */
  async plan({ context, stream, folder }: UnfinishedOperation, resolution: Resolution): Promise<ResolutionPlan> {
    const title = t('Checking stream {0} in {1}', stream, context);
    return await this.transfers.run(context, { title }, (target, ctx) =>
      planResolution({ ...target, folder, resolution, nextSequence: autoNextSequence }, ctx),
    );
  }

  /**
   * Applies a resolution plan.
   *
   * @param confirmed The stream names that the user typed.
   */
  async resolve({ context }: WritePermit, plan: ResolutionPlan, confirmed: string[]): Promise<ResolutionResult> {
    const title = t('Resolving the operation on stream {0} in {1}', plan.operation.stream, context);
    try {
      return await this.transfers.run(context, { title }, (target, ctx) =>
        resolveOperation({ ...target, confirmed }, plan, ctx),
      );
    } finally {
      this.requests.request({ context, hasChangedMessages: true });
    }
  }

  /**
   * Removes the record of an unfinished operation without changing its stream, and returns any warnings.
   *
   * @throws BackupError if the stream's subjects are still replaced by a placeholder subject.
   */
  async dismiss(operation: UnfinishedOperation): Promise<string[]> {
    // The context may have been removed since the operation was interrupted.
    const settings = await this.resolveContext(operation.context).catch(() => undefined);
    const title = t('Checking stream {0} in {1}', operation.stream, operation.context);
    const warnings = await this.runner.run(title, (ctx) =>
      dismissOperation({ folder: operation.folder, settings }, ctx),
    );
    await this.reload();
    return warnings;
  }

  dispose(): void {
    this.isDisposed = true;
    clearTimeout(this.timer);
    this.subscription.dispose();
    this.changeEmitter.dispose();
    this.closedEmitter.dispose();
  }

  private async read(): Promise<void> {
    const { operations, problems } = await this.undoFolders.findOperations();
    if (this.isDisposed) return;
    clearTimeout(this.timer);
    if (operations.some(({ isRunning }) => isRunning))
      this.timer = setTimeout(() => void this.reload(), pollIntervalMs);
    const before = this.computeFingerprint();
    const contexts = new Set([...this.interrupted, ...operations].map(({ context }) => context));
    this.interrupted = operations.filter(({ isRunning }) => !isRunning);
    this.problems = problems;
    if (this.computeFingerprint() === before) return;
    this.changeEmitter.fire();
    for (const context of contexts) this.closedEmitter.fire(context);
  }

  private computeFingerprint(): string {
    return [...this.interrupted.map(({ folder }) => folder), ...this.problems.map(({ message }) => message)].join('\n');
  }
}
