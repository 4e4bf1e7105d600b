import type { CancellationToken } from 'vscode';
import {
  exportTgz,
  extractToStore,
  type ExportTgzRequest,
  type ExportTgzResult,
  type ExtractToStoreRequest,
  type ExtractToStoreResult,
} from '../../../engine';
import { t } from '../../ui/l10n';
import type { Runner } from '../runs/runner';
import type { Settings } from '../settings';

/** What a window adds to a request. */
type Own = 'parallel' | 'workerFile';

/** Takes streams out of backups as the files that a server has of them, shown while it runs. */
export class Extractions {
  constructor(
    private readonly settings: Settings,
    private readonly runner: Runner,
    private readonly workerFile: string,
  ) {}

  /** @throws BackupError when the run cannot start */
  async exportTgz(asked: Omit<ExportTgzRequest, Own>, token?: CancellationToken): Promise<ExportTgzResult> {
    const request = { ...asked, ...this.own() };
    return await this.runner.run(t('Exporting streams as .tgz'), (signal) => exportTgz(request, signal), token);
  }

  /** @throws BackupError when nothing can be laid there */
  async extractToStore(
    asked: Omit<ExtractToStoreRequest, Own>,
    token?: CancellationToken,
  ): Promise<ExtractToStoreResult> {
    const request = { ...asked, ...this.own() };
    const title = t('Laying streams into {0}', asked.storeDirectory);
    return await this.runner.run(title, (signal) => extractToStore(request, signal), token);
  }

  private own(): Pick<ExportTgzRequest, Own> {
    return { parallel: this.settings.maxParallelTransfers(), workerFile: this.workerFile };
  }
}
