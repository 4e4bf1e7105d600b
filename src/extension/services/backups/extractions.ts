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

/** Request fields that this service supplies. */
type SuppliedField = 'parallel' | 'workerFile';

/** Extracts streams from backups as server data files, and shows progress. */
export class Extractions {
  constructor(
    private readonly settings: Settings,
    private readonly runner: Runner,
    private readonly workerFile: string,
  ) {}

  /**
   * Exports streams as `.tgz` files.
   *
   * @throws BackupError If the export cannot start.
   */
  async exportTgz(options: Omit<ExportTgzRequest, SuppliedField>, token?: CancellationToken): Promise<ExportTgzResult> {
    const request = { ...options, ...this.suppliedFields() };
    return await this.runner.run(t('Exporting streams as .tgz'), (signal) => exportTgz(request, signal), token);
  }

  /**
   * Extracts streams into a server's data directory.
   *
   * @throws BackupError If nothing can be extracted to that directory.
   */
  async extractToStore(
    options: Omit<ExtractToStoreRequest, SuppliedField>,
    token?: CancellationToken,
  ): Promise<ExtractToStoreResult> {
    const request = { ...options, ...this.suppliedFields() };
    const title = t('Extracting streams to {0}', options.storeDirectory);
    return await this.runner.run(title, (signal) => extractToStore(request, signal), token);
  }

  private suppliedFields(): Pick<ExportTgzRequest, SuppliedField> {
    return { parallel: this.settings.maxParallelTransfers(), workerFile: this.workerFile };
  }
}
