import type { Disposable } from 'vscode';
import type { Contexts } from '../contexts/contexts';
import type { LiveUpdates } from '../contexts/liveUpdates';
import type { Recoveries } from './recoveries';

/** A larger account is looked at less often, in proportion. */
const streamsEachTime = 256;

/**
 * Has the context that the Recovery view is about looked at again and again, while the view can be seen: a stream whose server
 * is gone must not go on being called healthy. What is only supposed stays as it is, and so does a context that is
 * protected or runs programs, as each look opens a connection.
 */
export class FollowedRecovery implements Disposable {
  private readonly listener: Disposable;
  private followed: { context: string; end: Disposable } | undefined;
  private skipped = 0;

  /** @param live of this view alone, as it rests while the view is hidden */
  constructor(
    private readonly recoveries: Recoveries,
    private readonly contexts: Contexts,
    private readonly live: LiveUpdates,
  ) {
    this.listener = recoveries.onDidChange(() => this.follow());
  }

  /** Whether somebody can see it. */
  show(visible: boolean): void {
    this.live.show(visible);
  }

  dispose(): void {
    this.listener.dispose();
    this.followed?.end.dispose();
  }

  private follow(): void {
    const context = this.recoveries.shown?.context;
    if (context === this.followed?.context) return;
    this.followed?.end.dispose();
    this.followed = undefined;
    if (context === undefined) return;
    const end = this.live.follow(
      context,
      () => this.look(context),
      (error) => this.recoveries.miss(context, error),
    );
    this.followed = { context, end };
  }

  private async look(context: string): Promise<void> {
    const { shown } = this.recoveries;
    this.skipped += 1;
    const isDue = this.skipped >= (shown?.report?.streams.length ?? 0) / streamsEachTime;
    if (!isDue || shown === undefined || shown.supposed.length > 0) return;
    if (!(await this.contexts.mayConnectUnasked(context))) return;
    this.skipped = 0;
    this.recoveries.update(await this.recoveries.assess(context));
  }
}
