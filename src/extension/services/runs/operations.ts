import { dirname } from 'node:path';
import { EventEmitter, type Disposable, type Event } from 'vscode';
import {
  compareNames,
  describeOperation,
  dismissOperation,
  hasRecord,
  listClosedStreams,
  mayHaveLeftStreamClosed,
  planResolutions,
  planUnrecordedRestores,
  resolveOperations,
  toStreamResolutions,
  listStreamsToConfirm,
  type BackupError,
  type Resolution,
  type ResolutionPlan,
  type ResolutionPlans,
  type StreamListing,
  type StreamResolution,
  type UnfinishedOperation,
} from '../../../engine';
import { formatStreamNameOrCount } from '../../ui/format';
import { t } from '../../ui/l10n';
import type { Connections } from '../contexts/connections';
import type { WritePermit } from '../contexts/contextGuard';
import type { RefreshRequests } from '../refreshRequests';
import { FencedStreams } from './fencedStreams';
import type { Runner } from './runner';
import type { ResolveSettings, Transfers } from './transfers';
import type { BackupDestinations } from './undoFolders';

/** Interval in milliseconds between checks of a running operation, to detect when its process exits. */
const pollIntervalMs = 5000;

/** The operations of a context that wait for the user. */
export interface AbandonedWork {
  operations: UnfinishedOperation[];
  /** The closed streams whose operation has no record here, such as a plain restore. */
  unrecorded: string[];
}

/**
 * Tracks and resolves stream replacements and deletions that were interrupted. Their records are stored in the folder
 * for safety backups, which are taken before a stream is replaced or deleted.
 */
export class Operations implements Disposable {
  interrupted: readonly UnfinishedOperation[] = [];
  /** The operations that a process is still working on, in this window or elsewhere. */
  running: readonly UnfinishedOperation[] = [];
  /** The work that waits for the user, by context. Operations that ran together are listed once all of them have ended. */
  abandoned: ReadonlyMap<string, AbandonedWork> = new Map();
  /** One error for each operation record that cannot be read. */
  problems: readonly BackupError[] = [];
  private readonly changeEmitter = new EventEmitter<void>();
  readonly onDidChange: Event<void> = this.changeEmitter.event;
  private readonly closedEmitter = new EventEmitter<string>();
  /** Fires with the name of a context whose {@link closedStreamsOf} may have changed. */
  readonly onDidChangeClosedStreams: Event<string> = this.closedEmitter.event;
  private readonly fenced: FencedStreams;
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
    connections: Connections,
  ) {
    this.fenced = new FencedStreams(connections);
    this.fenced.onDidChange((context) => {
      this.closedEmitter.fire(context);
      // The tool may have written or removed a record in this workspace.
      void this.reload();
    });
    this.subscription = requests.onDidRequest(() => void this.reload());
  }

  /** Reads the records of unfinished operations from disk again. Connects to no server and never throws. */
  reload(): Promise<void> {
    return (this.pendingRead = this.pendingRead.then(() => this.read()));
  }

  /** Returns the streams that an operation of any machine may have left missing or closed, each with its description, sorted by name. */
  closedStreamsOf(context: string): ReadonlyMap<string, string> {
    const closed = new Map([...this.fenced.of(context)].map(([name, { description }]) => [name, description]));
    for (const operation of this.interrupted)
      if (operation.context === context && mayHaveLeftStreamClosed(operation))
        closed.set(operation.stream, describeOperation(operation));
    return new Map([...closed].sort(([a], [b]) => compareNames(a, b)));
  }

  /** Returns whether a context has closed streams, and a process is known to be working on each of them. */
  isInProgress(context: string): boolean {
    const closed = [...this.closedStreamsOf(context).keys()];
    return closed.length > 0 && closed.every((stream) => this.isRunning(context, stream));
  }

  /** Returns whether a process is known to be working on a stream. */
  isRunning(context: string, stream: string): boolean {
    const isRecord = (each: UnfinishedOperation) => each.context === context && each.stream === stream;
    if (this.running.some(isRecord)) return true;
    return !this.interrupted.some(isRecord) && this.fenced.of(context).get(stream)?.state === 'running';
  }

  /** Returns the streams behind a fence whose operation has no record here, whether or not it is known to have ended. */
  listUnrecordedStreams(context: string): string[] {
    const records = [...this.interrupted, ...this.running].filter((each) => each.context === context);
    return [...this.fenced.of(context).keys()].filter((name) => !records.some(({ stream }) => stream === name));
  }

  /** Records the fences of a listing that the tree has read, unless they may belong to a run of this window. */
  recordListing(context: string, listing: StreamListing): void {
    if (listClosedStreams(listing).size === 0 || this.transfers.listPendingChanges(context).length === 0)
      this.fenced.recordListing(context, listing);
  }

  /** Forgets the fences of streams that have been reopened, because the tree does not list a collapsed context again. */
  recordReopening(context: string, streams: readonly string[]): void {
    this.fenced.forget(context, streams);
    this.closedEmitter.fire(context);
    void this.reload();
  }

  /**
   * Plans how to finish or roll back operations of one context. A run links only the records of one location, so this leaves
   * out those that are in another workspace folder than the first.
   *
   * @throws BackupError if none of them can be resolved that way.
   */
  async plan(
    context: string,
    operations: readonly UnfinishedOperation[],
    resolution: Resolution,
  ): Promise<ResolutionPlans> {
    const safetyFolder = locationOf(operations[0]!);
    const planned = operations.filter((operation) => locationOf(operation) === safetyFolder);
    const title = t('Checking {0} in {1}', formatStreamNameOrCount(planned.map(({ stream }) => stream)), context);
    return await this.transfers.run(context, { title }, (target, ctx) =>
      planResolutions({ ...target, safetyFolder, resolution }, planned, ctx),
    );
  }

  /** Plans to finish the restores of a context that have left a mark, but no record here. */
  async planUnrecorded(context: string, streams: string[] | undefined, abandoned: string[]): Promise<ResolutionPlan[]> {
    const title = t('Checking {0} for unfinished operations', context);
    return await this.transfers.run(context, { title }, (target, ctx) =>
      planUnrecordedRestores({ ...target, streams, abandoned }, ctx),
    );
  }

  /**
   * Applies plans that the user has confirmed.
   *
   * @throws BackupError if none of them can be applied.
   */
  async resolve({ context }: WritePermit, plans: readonly ResolutionPlan[]): Promise<StreamResolution[]> {
    const streams = formatStreamNameOrCount(plans.map(({ operation }) => operation.stream));
    const title = t('Resolving the operation on {0} in {1}', streams, context);
    const { operation: first } = plans[0]!;
    const location = hasRecord(first) ? { safetyFolder: locationOf(first) } : {};
    try {
      const outcomes = await this.transfers.run(context, { title }, (target, ctx) =>
        resolveOperations({ ...target, ...location, confirmed: listStreamsToConfirm(plans) }, plans, ctx),
      );
      const results = toStreamResolutions(outcomes);
      this.recordReopening(
        context,
        results.flatMap(({ stream, isResolved }) => (isResolved ? stream : [])),
      );
      return results;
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
    this.recordReopening(operation.context, [operation.stream]);
    await this.reload();
    return warnings;
  }

  dispose(): void {
    this.isDisposed = true;
    clearTimeout(this.timer);
    this.subscription.dispose();
    this.fenced.dispose();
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
    const contexts = new Set([...this.interrupted, ...this.running, ...operations].map(({ context }) => context));
    this.interrupted = operations.filter(({ isRunning }) => !isRunning);
    this.running = operations.filter(({ isRunning }) => isRunning);
    this.abandoned = this.findAbandonedWork(operations);
    this.problems = problems;
    if (this.computeFingerprint() === before) return;
    this.changeEmitter.fire();
    for (const context of contexts) this.closedEmitter.fire(context);
  }

  private findAbandonedWork(records: readonly UnfinishedOperation[]): Map<string, AbandonedWork> {
    const runningWaves = new Set(records.flatMap(({ isRunning, wave }) => (isRunning && wave) || []));
    const work = new Map<string, AbandonedWork>();
    for (const context of new Set([...records.map((each) => each.context), ...this.fenced.contexts])) {
      const own = records.filter((each) => each.context === context);
      const operations = own.filter(({ isRunning, wave = '' }) => !isRunning && !runningWaves.has(wave));
      const unrecorded = this.listUnrecordedStreams(context).filter(
        (name) => this.fenced.of(context).get(name)?.state === 'abandoned',
      );
      if (operations.length + unrecorded.length > 0) work.set(context, { operations, unrecorded });
    }
    return work;
  }

  private computeFingerprint(): string {
    return JSON.stringify([
      [this.interrupted, this.running].map((operations) => operations.map(({ folder }) => folder)),
      [...this.abandoned].map(([context, { operations, unrecorded }]) => [context, operations.length, unrecorded]),
      this.problems.map(({ message }) => message),
    ]);
  }
}

function locationOf({ folder }: UnfinishedOperation): string {
  return dirname(dirname(folder));
}
