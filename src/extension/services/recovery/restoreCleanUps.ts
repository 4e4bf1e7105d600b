import type { CancellationToken } from 'vscode';
import { cleanUpRestore, type CleanUpRestoreResult, type ConnectionSettings } from '../../../engine';
import { t } from '../../ui/l10n';
import type { WritePermit } from '../contexts/contextGuard';
import type { RefreshRequests } from '../refreshRequests';
import type { FailedRestores } from '../runs/failedRestores';
import type { Runner } from '../runs/runner';
import type { Settings } from '../settings';

/** Finds and deletes the leftovers of failed restores in a context's cluster. */
export class RestoreCleanUps {
  constructor(
    private readonly runner: Runner,
    private readonly requests: RefreshRequests,
    private readonly resolve: (context: string) => Promise<ConnectionSettings>,
    private readonly failedRestores: FailedRestores,
    private readonly settings: Settings,
  ) {}

  /**
   * Finds streams that failed restores left behind, without changing anything.
   *
   * @param streams Names of the streams to check. Default: all streams of the context.
   * @throws BackupError If the account cannot be inspected.
   */
  async find(
    context: string,
    streams: readonly string[] | undefined,
    token?: CancellationToken,
  ): Promise<CleanUpRestoreResult> {
    const title = t('Checking {0} for leftovers of failed restores', context);
    return await this.run(title, context, { streams, confirmed: [] }, token);
  }

  /**
   * Checks again and deletes the leftovers that still exist.
   *
   * @param confirmed Names of the streams that may be deleted.
   * @throws BackupError The same errors as {@link find}.
   */
  async cleanUp(
    { context }: WritePermit,
    streams: readonly string[] | undefined,
    confirmed: readonly string[],
    token?: CancellationToken,
  ): Promise<CleanUpRestoreResult> {
    const title = t('Deleting leftovers of failed restores in {0}', context);
    const result = await this.run(title, context, { streams, confirmed }, token);
    this.requests.request({ context });
    return result;
  }

  private async run(
    title: string,
    context: string,
    { streams, confirmed }: { streams: readonly string[] | undefined; confirmed: readonly string[] },
    token: CancellationToken | undefined,
  ): Promise<CleanUpRestoreResult> {
    const system = this.settings.systemContextOf(context);
    const settings = await this.resolve(context);
    const systemSettings = system === undefined ? {} : { systemSettings: await this.resolve(system) };
    const failures = this.failedRestores.of(context);
    const request = { settings, ...systemSettings, confirmed, failures, ...(streams === undefined ? {} : { streams }) };
    return await this.runner.run(title, (ctx) => cleanUpRestore(request, ctx), token);
  }
}
