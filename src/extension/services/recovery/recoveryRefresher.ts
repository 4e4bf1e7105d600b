import type { Disposable } from 'vscode';
import type { BackupError } from '../../../engine';
import type { Contexts } from '../contexts/contexts';
import type { LiveUpdates } from '../contexts/liveUpdates';
import type { ContextRecovery } from './contextRecovery';
import type { Recoveries } from './recoveries';

/**
 * Largest number of streams for which an account is assessed at every refresh interval. A larger account is assessed
 * proportionally less often.
 */
const streamsPerInterval = 256;

/**
 * Periodically reassesses the contexts that are visible in the Recovery view or in a Recovery map, so that a stream
 * whose server is lost does not stay marked as healthy. Skips contexts that are protected or run credential programs,
 * because each assessment opens a connection.
 */
export class RecoveryRefresher implements Disposable {
  private readonly listener: Disposable;
  private readonly pollers = new Map<string, Disposable>();
  private readonly visibleMaps = new Set<string>();
  private readonly intervalsSinceAssessment = new WeakMap<ContextRecovery, number>();
  private isViewVisible = false;

  /** @param live Refresh scheduler. It must not be shared, because it is paused while no context is visible. */
  constructor(
    private readonly recoveries: Recoveries,
    private readonly contexts: Contexts,
    private readonly live: LiveUpdates,
  ) {
    this.listener = recoveries.onDidChange(() => this.trackVisibleContexts());
  }

  setViewVisible(isVisible: boolean): void {
    this.isViewVisible = isVisible;
    this.trackVisibleContexts();
  }

  setMapVisible(context: string, isVisible: boolean): void {
    if (isVisible) this.visibleMaps.add(context);
    else this.visibleMaps.delete(context);
    this.trackVisibleContexts();
  }

  dispose(): void {
    this.listener.dispose();
    for (const poller of this.pollers.values()) poller.dispose();
  }

  private trackVisibleContexts(): void {
    const { shown } = this.recoveries;
    const visible = new Set([...this.visibleMaps, ...(this.isViewVisible && shown ? [shown.context] : [])]);
    for (const [context, poller] of this.pollers) {
      if (visible.has(context)) continue;
      poller.dispose();
      this.pollers.delete(context);
    }
    for (const context of visible) if (!this.pollers.has(context)) this.pollers.set(context, this.poll(context));
    this.live.setVisible(this.isViewVisible || visible.size > 0);
  }

  private poll(context: string): Disposable {
    const showError = (error: BackupError) => void this.recoveries.find(context)?.showError(error);
    return this.live.startRefreshing(context, () => this.reassess(context), showError);
  }

  private async reassess(context: string): Promise<void> {
    const recovery = this.recoveries.find(context);
    if (recovery === undefined || recovery.isAssessing) return;
    const intervals = (this.intervalsSinceAssessment.get(recovery) ?? 0) + 1;
    const isDue = intervals >= (recovery.shown.report?.streams.length ?? 0) / streamsPerInterval;
    this.intervalsSinceAssessment.set(recovery, isDue ? 0 : intervals);
    if (isDue && (await this.contexts.canAutoConnect(context))) await recovery.poll();
  }
}
