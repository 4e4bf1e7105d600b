import { commands, DataTransferItem, type DataTransfer, type Disposable, type TreeDragAndDropController } from 'vscode';
import { commandId, viewIds, type CommandTarget } from '../../ids';
import type { LastBackupsChange } from '../../services/backups/lastBackups';
import type { DriftChange } from '../../services/configuration/drift';
import type { ConnectionChange } from '../../services/contexts/connections';
import type { Contexts, ContextsChange } from '../../services/contexts/contexts';
import type { LiveUpdates } from '../../services/contexts/liveUpdates';
import { Disposables } from '../../services/disposables';
import type { RefreshRequest, RefreshRequests } from '../../services/refreshRequests';
import { createCommandTarget } from '../../ui/commandTarget';
import { withViewProgress } from '../../ui/progress';
import { maxIndividualRedraws } from '../findChangedRows';
import type { Row } from '../row';
import { createRowView, RowTree } from '../rowTree';
import { ContextRow } from './contextRow';
import { createContextsBadge } from './contextsBadge';
import { registerMarkDecorations } from './decorations';
import { ExpandedRowTracker, type UpdateContext } from './expandedRowTracker';
import { previewSelectedStream } from './previewSelectedStream';
import type { ContextsViewServices } from './rowServices';

/** The tree of the Contexts view, which service events keep up to date. */
export class ContextsTree extends RowTree {
  private readonly rows = new Map<string, ContextRow>();
  private readonly listeners = new Disposables();

  constructor(
    private readonly contexts: Contexts,
    private readonly services: ContextsViewServices,
    requests: RefreshRequests,
  ) {
    super(() => this.loadContextRows());
    const { connections, drift, lastBackups, losses, operations, schedules } = services;
    if (operations) this.listeners.add(operations.onDidChangeClosedStreams((context) => this.redrawContext(context)));
    if (losses) this.listeners.add(losses.onDidChange((context) => this.redrawContext(context)));
    if (schedules) this.listeners.add(schedules.onDidChange((context) => this.redrawContext(context)));
    this.listeners.add(drift.onDidChange((change) => this.handleDriftChange(change)));
    this.listeners.add(lastBackups.onDidChange((change) => this.handleBackupsChange(change)));
    this.listeners.add(contexts.onDidChange((change) => this.handleContextsChange(change)));
    this.listeners.add(connections.guard.onDidChange(() => this.redraw()));
    this.listeners.add(connections.onDidChangeState((change) => this.handleConnectionChange(change)));
    this.listeners.add(requests.onDidRequest((request) => void this.refresh(request)));
  }

  /** Refreshes the children of a context that has been listed. */
  readonly update: UpdateContext = async (context, streams, api, hasAdvisory) =>
    await this.rows.get(context)?.update(api, hasAdvisory, streams);

  async findContextRow(context: string): Promise<Row | undefined> {
    return (await this.loadContextRows()).find((row) => row.context === context);
  }

  override async listChildren(row: Row): Promise<readonly Row[]> {
    // VS Code shows no progress while it still has the earlier rows.
    const isReloading = row instanceof ContextRow && !row.isLoaded && row.rendering.children !== undefined;
    return await (isReloading ? withViewProgress(viewIds.contexts, () => row.children()) : row.children());
  }

  override dispose(): void {
    this.listeners.dispose();
    super.dispose();
  }

  private async loadContextRows(): Promise<readonly Row[]> {
    const { entries, selected } = await this.contexts.list();
    const names = new Set(entries.map((entry) => entry.name));
    for (const name of [...this.rows.keys()].filter((known) => !names.has(known))) {
      this.forgetContext(name);
      this.rows.delete(name);
    }
    const services = { ...this.services, redraw: (row: Row) => this.redraw(row) };
    return entries.map((entry) => {
      const row = this.rows.get(entry.name) ?? new ContextRow(entry, services);
      this.rows.set(entry.name, row);
      row.entry = entry;
      row.selected = entry.name === selected;
      return row;
    });
  }

  /** Discards the cached state of a context, which may no longer refer to the same server. */
  private forgetContext(name: string): void {
    this.rows.get(name)?.clearChildren();
    this.services.drift.forget(name);
    this.services.lastBackups.forget(name);
  }

  /** Renders the rows affected by a drift change, without querying the server. */
  private handleDriftChange({ context, names, hasFolderChanged }: DriftChange): void {
    const row = this.rows.get(context);
    if (row === undefined || !row.isLoaded) return;
    const streams = new Set(names.map(({ stream }) => stream));
    if (hasFolderChanged || streams.size > maxIndividualRedraws) return this.redraw(row);
    this.redraw(row.files);
    for (const streamRow of [...streams].flatMap((stream) => row.streamRow(stream) ?? [])) this.redraw(streamRow);
  }

  private handleBackupsChange({ context, streams }: LastBackupsChange): void {
    const row = this.rows.get(context);
    if (row === undefined || !row.isLoaded) return;
    if (streams.length > maxIndividualRedraws) return this.redraw(row);
    if (streams.length > 0 && row.accountRow) this.redraw(row.accountRow);
    if (this.services.drift.reportOf(context)?.onlyInFiles.length) this.redraw(row.files);
    for (const stream of streams) {
      const changed = row.streamRow(stream);
      if (changed !== undefined) this.redraw(changed);
    }
  }

  private redrawContext(context: string): void {
    const row = this.rows.get(context);
    if (row !== undefined) this.redraw(row);
  }

  private handleContextsChange({ names }: ContextsChange): void {
    for (const name of names) this.forgetContext(name);
    this.redraw();
  }

  /** Reloads a context after it connects, because its rows may be stale or may still show a connection error. */
  private handleConnectionChange({ context, state, before }: ConnectionChange): void {
    const row = this.rows.get(context);
    // Skip rendering while connecting: it would render all children again, and VS Code already shows progress.
    if (row === undefined || state.kind === 'connecting') return;
    if (state.kind === 'connected' && (before.kind === 'disconnected' || row.lacksConnection)) row.clearChildren();
    this.redraw(row);
  }

  private async refresh({ context, stream }: RefreshRequest): Promise<void> {
    if (context === undefined) return this.refreshAll();
    const row = this.rows.get(context);
    if (row === undefined) return;
    if (stream !== undefined) return this.refreshStream(row, stream);
    row.clearChildren();
    this.redraw(row);
  }

  private async refreshAll(): Promise<void> {
    for (const row of this.rows.values()) row.clearChildren();
    // Read errors are shown as a row.
    await this.contexts.reload().catch(() => undefined);
    this.redraw();
  }

  /** Refreshes a stream. The request that loads its children also updates the stream's own row. */
  private async refreshStream(parent: ContextRow, stream: string): Promise<void> {
    await parent.waitUntilListed();
    const row = parent.streamRow(stream);
    if (row === undefined) return;
    row.clearChildren();
    await row.children();
    this.redraw(row);
  }
}

/**
 * Maximum number of requests to expand a new context. Adding a context refreshes the root rows several times, and VS Code
 * drops a request that overlaps one of those refreshes.
 */
const maxRevealAttempts = 5;

/** Creates the Contexts view. */
export function createContextsView(
  contexts: Contexts,
  services: ContextsViewServices & { live: LiveUpdates },
  requests: RefreshRequests,
): Disposable & { handleStreamClick: () => Promise<void> } {
  const { connections, drift, live, losses, schedules } = services;
  const owned = new Disposables();
  const tree = owned.add(new ContextsTree(contexts, services, requests));
  const view = owned.add(createRowView(viewIds.contexts, tree, new StreamDragging()));
  const openRows = owned.add(new ExpandedRowTracker(contexts, connections, live, tree.update));
  owned.add(view.onDidExpandElement(({ element }) => openRows.handleExpand(element)));
  owned.add(view.onDidCollapseElement(({ element }) => openRows.handleCollapse(element)));
  owned.add(
    view.onDidChangeVisibility(({ visible }) => {
      openRows.setVisible(visible);
      drift.setVisible(visible);
    }),
  );
  const reveal = async (context: string) => {
    for (let attempt = 0; attempt < maxRevealAttempts && !openRows.isExpanded(context); attempt += 1) {
      // VS Code can reveal only a row that has been announced.
      await tree.reload();
      const row = await tree.findContextRow(context);
      if (row !== undefined) await view.reveal(row, { expand: true, select: false }).then(undefined, () => undefined);
    }
  };
  owned.add(contexts.onDidRequestReveal((context) => void reveal(context).catch(() => undefined)));
  const updateBadge = () => {
    const lost = new Map(losses?.listContexts().map((context) => [context, [...losses.of(context).values()]]));
    const warnings = schedules?.listContextsWithWarnings() ?? [];
    view.badge = createContextsBadge(warnings, drift.countDriftByContext(), lost);
  };
  if (losses) owned.add(losses.onDidChange(updateBadge));
  owned.add(drift.onDidChange(updateBadge));
  if (schedules) owned.add(schedules.onDidChange(updateBadge));
  updateBadge();
  owned.add(registerMarkDecorations());
  return { dispose: () => owned.dispose(), handleStreamClick: () => previewSelectedStream(tree, drift) };
}

/** MIME type that VS Code assigns to rows dragged from the Contexts view. */
const contextRowsMimeType = 'application/vnd.code.tree.jetstream.contexts';

/** Copies streams that are dragged onto another context. Nothing is copied until the user has reviewed the plan. */
class StreamDragging implements TreeDragAndDropController<Row> {
  readonly dragMimeTypes = [contextRowsMimeType];
  readonly dropMimeTypes = [contextRowsMimeType];
  private dragged: CommandTarget[] = [];

  handleDrag(rows: readonly Row[], data: DataTransfer): void {
    this.dragged = rows.flatMap(({ context, stream, consumer }) =>
      context === undefined || stream === undefined || consumer !== undefined
        ? []
        : [createCommandTarget({ context, stream })],
    );
    // VS Code requires a serializable value, and rows are not serializable.
    data.set(contextRowsMimeType, new DataTransferItem(String(this.dragged.length)));
  }

  async handleDrop(target: Row | undefined): Promise<void> {
    const [first] = this.dragged;
    if (target?.context === undefined || first === undefined || first.context === target.context) return;
    const selected = [...this.dragged, createCommandTarget({ context: target.context })];
    await commands.executeCommand(commandId('copyStream'), first, selected);
  }
}
