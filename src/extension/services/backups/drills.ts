import type { CancellationToken } from 'vscode';
import { drill, type DrillRequest, type DrillResult } from '../../../engine';
import { t } from '../../ui/l10n';
import { confirm } from '../../ui/questions/ask';
import { completeWalkthroughStep } from '../../ui/walkthrough';
import type { RefreshRequests } from '../refreshRequests';
import type { Runner } from '../runs/runner';
import type { Settings } from '../settings';

export interface DrillOptions extends Pick<DrillRequest, 'source' | 'streams' | 'serverVersion'> {
  /** Whether a missing nats-server may be downloaded. */
  download: boolean | 'prompt';
  token?: CancellationToken | undefined;
}

/** Runs restore drills. */
export class Drills {
  constructor(
    private readonly settings: Settings,
    private readonly runner: Runner,
    private readonly requests: RefreshRequests,
    private readonly toolVersion: string,
  ) {}

  /** @throws BackupError if the drill cannot start. */
  async run({ download, token, ...options }: DrillOptions): Promise<DrillResult> {
    const request: DrillRequest = {
      ...options,
      toolVersion: this.toolVersion,
      serverBinary: this.settings.drillServerPath(),
      approveDownload: download === 'prompt' ? confirmDownload : () => Promise.resolve(download),
      parallel: this.settings.maxParallelTransfers(),
    };
    const result = await this.runner.run(t('Running a restore drill'), (ctx) => drill(request, ctx), token);
    // A drill can change which restore points are good.
    this.requests.request();
    if (result.streams.some(({ outcome }) => outcome === 'passed')) completeWalkthroughStep('drill');
    return result;
  }
}

async function confirmDownload({ version, url }: { version: string; url: string }): Promise<boolean> {
  const detail = t(
    'The drill needs this version, which is not installed. The official release is checked against its SHA-256, saved in your cache folder and run on this machine: {0}',
    url,
  );
  return await confirm(t('Download nats-server {0}?', version), detail, t('Download'));
}
