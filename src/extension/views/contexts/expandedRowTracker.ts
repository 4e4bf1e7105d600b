import type { Disposable } from 'vscode';
import type { Connections } from '../../services/contexts/connections';
import type { Contexts } from '../../services/contexts/contexts';
import type { LiveUpdates, RefreshCallback } from '../../services/contexts/liveUpdates';
import type { Row } from '../row';
import { ContextRow } from './contextRow';
import { StreamRow } from './streamRow';

/**
 * Refreshes the children of a context.
 *
 * @param streams Names of the expanded streams.
 */
export type UpdateContext = (
  context: string,
  streams: ReadonlySet<string>,
  ...more: Parameters<RefreshCallback>
) => Promise<void>;

interface OpenContext {
  /** Names of the expanded streams. Kept while the context itself is collapsed. */
  streams: Set<string>;
  /** Subscription that refreshes the context while it is expanded. */
  following?: Disposable | undefined;
  /** Disposable that keeps the connection open while the context is expanded and the view is visible. */
  hold?: Disposable | undefined;
}

/**
 * Tracks the expanded rows by name. VS Code reports an expansion only once, even if the row object is replaced later.
 */
export class ExpandedRowTracker implements Disposable {
  private readonly contexts = new Map<string, OpenContext>();
  private readonly listener: Disposable;
  private visible = true;

  constructor(
    contexts: Contexts,
    private readonly connections: Connections,
    private readonly live: LiveUpdates,
    private readonly update: UpdateContext,
  ) {
    // VS Code fires no collapse event for a removed row.
    this.listener = contexts.onDidChange(({ removed: removedContexts }) =>
      removedContexts.forEach((context) => this.forget(context)),
    );
  }

  handleExpand(row: Row): void {
    if (row instanceof StreamRow) this.getOrCreateContext(row.context).streams.add(row.stream);
    if (!(row instanceof ContextRow)) return;
    const { context } = row;
    const open = this.getOrCreateContext(context);
    open.following ??= this.live.startRefreshing(context, (...read) => this.update(context, open.streams, ...read));
    this.updateConnectionHolds();
  }

  handleCollapse(row: Row): void {
    if (row instanceof StreamRow) this.getOrCreateContext(row.context).streams.delete(row.stream);
    if (row instanceof ContextRow) this.stopRefreshing(this.getOrCreateContext(row.context));
  }

  isExpanded(context: string): boolean {
    return this.contexts.get(context)?.following !== undefined;
  }

  setVisible(visible: boolean): void {
    this.visible = visible;
    this.live.setVisible(visible);
    this.updateConnectionHolds();
  }

  dispose(): void {
    this.listener.dispose();
    for (const context of [...this.contexts.keys()]) this.forget(context);
  }

  private forget(context: string): void {
    this.stopRefreshing(this.getOrCreateContext(context));
    this.contexts.delete(context);
  }

  private getOrCreateContext(context: string): OpenContext {
    const open = this.contexts.get(context) ?? { streams: new Set() };
    this.contexts.set(context, open);
    return open;
  }

  private stopRefreshing(open: OpenContext): void {
    open.following?.dispose();
    open.hold?.dispose();
    open.following = open.hold = undefined;
  }

  private updateConnectionHolds(): void {
    for (const [context, open] of this.contexts) {
      if (this.visible && open.following !== undefined) {
        open.hold ??= this.connections.hold(context);
      } else {
        open.hold?.dispose();
        open.hold = undefined;
      }
    }
  }
}
