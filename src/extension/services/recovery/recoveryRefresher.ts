import type { Disposable } from 'vscode';
import type { Contexts } from '../contexts/contexts';
import type { LiveUpdates } from '../contexts/liveUpdates';
import type { Recoveries } from './recoveries';

/**
 * Largest number of streams for which an account is assessed at every refresh interval. A larger account is assessed
 * proportionally less often.
 */
const streamsPerInterval = 256;

/**
 * Periodically reassesses the context in the Recovery view while the view is visible, so that a stream whose server is
 * lost does not still appear healthy. Skips simulations. Also skips contexts that are protected or run credential
 * programs, because each assessment opens a connection.
 */
export class RecoveryRefresher implements Disposable {
  private readonly listener: Disposable;
  private trackedContext: { context: string; end: Disposable } | undefined;
  private intervalsSinceAssessment = 0;

  /**
   * @param live Refresh scheduler. It must not be shared with another view, because it pauses while this view is
   * hidden.
   */
  constructor(
    private readonly recoveries: Recoveries,
    private readonly contexts: Contexts,
    private readonly live: LiveUpdates,
  ) {
    this.listener = recoveries.onDidChange(() => this.trackShownContext());
  }

  /** Sets whether the view is visible. */
  setVisible(visible: boolean): void {
    this.live.setVisible(visible);
  }

  dispose(): void {
    this.listener.dispose();
    this.trackedContext?.end.dispose();
  }

  private trackShownContext(): void {
    const context = this.recoveries.shown?.context;
    if (context === this.trackedContext?.context) return;
    this.trackedContext?.end.dispose();
    this.trackedContext = undefined;
    if (context === undefined) return;
    const end = this.live.startRefreshing(
      context,
      () => this.reassess(context),
      (error) => this.recoveries.showError(context, error),
    );
    this.trackedContext = { context, end };
  }

  private async reassess(context: string): Promise<void> {
    const { shown } = this.recoveries;
    this.intervalsSinceAssessment += 1;
    const isDue = this.intervalsSinceAssessment >= (shown?.report?.streams.length ?? 0) / streamsPerInterval;
    if (!isDue || shown === undefined || shown.supposed.length > 0) return;
    if (!(await this.contexts.canAutoConnect(context))) return;
    this.intervalsSinceAssessment = 0;
    this.recoveries.update(await this.recoveries.assess(context));
  }
}
