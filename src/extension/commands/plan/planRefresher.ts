import { dirname } from 'node:path';
import type { Disposable } from 'vscode';
import { ConfigurationReader, messageOf, withUpdateStreams, type ConfigurationPlan } from '../../../engine';
import { CoalescingRunner, readFileFingerprint } from '../../../engine/helpers';
import type { Services } from '../../createServices';
import { Disposables } from '../../services/disposables';
import type { PlanPage } from '../../services/documents/planPages';
import { FolderWatch } from '../../services/folderWatch';
import { t } from '../../ui/l10n';
import { saveEdits } from '../configurationFiles/saveEdits';

/** Keeps the page of a plan current while the user edits its files or switches branches. */
export class PlanRefresher implements Disposable {
  private readonly owned = new Disposables();
  private readonly watch = this.owned.add(new FolderWatch());
  private readonly updates = new CoalescingRunner();
  private readonly readers: ConfigurationReader[];
  /** Fingerprint of the inputs of the shown plan. Undefined if the plan is known to be out of date. */
  private fingerprint: string | undefined;
  /** Number of refreshes that have started. Only the latest one may change the page. */
  private refreshCount = 0;
  private isDisposed = false;

  /** @param paths The files and folders that the user can edit. Empty for a backup. */
  constructor(
    private readonly services: Pick<Services, 'plans' | 'configurationFolders' | 'fileContexts'>,
    private readonly context: string,
    private readonly paths: readonly string[],
    private readonly createPlan: (recreates: boolean) => Promise<ConfigurationPlan>,
  ) {
    this.readers = paths.map((path) => new ConfigurationReader(path));
  }

  /** Records the state of the files. Call this before the first plan reads them, so that no edit is missed. */
  async recordFiles(): Promise<void> {
    this.fingerprint = await this.readFingerprint();
  }

  /** Refreshes the page whenever its files change while it awaits a decision. */
  follow(page: PlanPage): void {
    const update = () => this.scheduleRefresh(page);
    this.owned.add(this.watch.onDidChange(update));
    this.owned.add(this.services.configurationFolders.onDidChange(update));
    update();
  }

  scheduleRefresh(page: PlanPage): void {
    void this.updates.run(async () => {
      if (page.state === 'open' && !this.isDisposed) await this.refresh(page);
    });
  }

  /** Creates the plan again, even if its files are unchanged. */
  async replan(page: PlanPage, { recreates = false } = {}): Promise<void> {
    this.fingerprint = undefined;
    await this.refresh(page, recreates);
  }

  /**
   * Creates the plan again if its files have changed, and shows the plan or the failure in the page. After a decision,
   * the user's edits are saved first.
   *
   * @returns Whether the page was already current.
   */
  async refresh(page: PlanPage, recreates = false): Promise<boolean> {
    const { plans, fileContexts } = this.services;
    const { state } = page;
    const number = (this.refreshCount += 1);
    // A click must never apply a plan that arrives after it.
    const isObsolete = () => this.isDisposed || number !== this.refreshCount || page.state !== state;
    try {
      if (state !== 'open') await saveEdits(this.paths);
      const fingerprint = await this.readFingerprint();
      if (fingerprint === this.fingerprint) return true;
      const plan = await this.createPlan(recreates);
      const warning = await fileContexts.findPlanWarning(plan);
      // The next click would refuse a plan whose files changed while it was created.
      if (state === 'open' && (await this.readFingerprint()) !== fingerprint) {
        this.scheduleRefresh(page);
        return false;
      }
      if (isObsolete()) return false;
      this.fingerprint = fingerprint;
      await plans.revise(page, recreates ? plan : withUpdateStreams(plan, page.plan.updateStreams), warning);
    } catch (error) {
      if (isObsolete()) return false;
      this.fingerprint = undefined;
      plans.markOutdated(
        page,
        t('This plan may be out of date, and could not be created again. {0}', messageOf(error)),
      );
    }
    return false;
  }

  dispose(): void {
    this.isDisposed = true;
    this.owned.dispose();
  }

  /** Returns a text that changes with the files and the excluded consumers. Also watches the folders that it reads. */
  private async readFingerprint(): Promise<string> {
    this.watch.closeDirectWatchers();
    const visit = (folder: string) => this.isDisposed || this.watch.visit(folder);
    const folders: string[] = [];
    const parts: unknown[] = [this.services.configurationFolders.excludedConsumersOf(this.context)];
    for (const reader of this.readers) {
      const path = reader.folder;
      visit(dirname(path));
      const contents = await reader.read({ visit });
      folders.push(contents ? path : dirname(path));
      parts.push(
        contents?.configurations.map(({ file, sha256 }) => [file, sha256]) ?? (await readFileFingerprint(path)),
        contents?.problems.map(({ error, unassigned }) => [error.message, unassigned?.sha256]),
      );
    }
    if (!this.isDisposed) this.watch.watch([...new Set(folders)]);
    return JSON.stringify(parts);
  }
}
