import { setTimeout as delay } from 'node:timers/promises';
import {
  CancellationTokenSource,
  EventEmitter,
  languages,
  TabInputText,
  Uri,
  window,
  workspace,
  type CancellationToken,
  type Disposable,
  type Event,
} from 'vscode';
import {
  buildOfflineSteps,
  followRunbook,
  toBackupError,
  type BackupError,
  type Runbook,
  type RunbookStep,
} from '../../../engine';
import { uriSchemes } from '../../ids';
import { t } from '../../ui/l10n';
import type { RefreshRequests } from '../refreshRequests';
import { signalOf } from '../runs/cancellation';
import type { Recoveries } from './recoveries';

/** Delay between the end of one assessment and the start of the next. */
const pollIntervalMs = 5000;
/** Delay after a first failed assessment, because the failure may be transient. */
const retryDelayMs = 1000;

/** The latest runbook of a context. */
export interface RunbookPage {
  uri: Uri;
  context: string;
  /** The recovery steps and the report that they are based on. Undefined until the first successful assessment. */
  runbook?: Runbook;
  /** Time of the first failed assessment since the last successful one. */
  missed?: Date | undefined;
  /**
   * Start time and error of an outage, and recovery steps based on the backups on disk. Set only while the account
   * cannot be assessed.
   */
  offline?: { since: Date; error: BackupError; steps: RunbookStep[]; notes?: readonly string[] } | undefined;
}

/** Manages the runbooks of this window. Each runbook polls its account only while its document is visible. */
export class Runbooks implements Disposable {
  private readonly pages = new Map<string, RunbookPage>();
  private readonly pollingByPage = new Map<RunbookPage, CancellationTokenSource>();
  private readonly changes = new EventEmitter<Uri>();
  readonly onDidChange: Event<Uri> = this.changes.event;
  private readonly visibilityListener = window.onDidChangeVisibleTextEditors(() => this.pollVisiblePages());

  constructor(
    private readonly recoveries: Recoveries,
    private readonly requests: RefreshRequests,
  ) {}

  /**
   * Returns the runbook for a URI, or undefined if the runbook was not opened in this window. A tab restored from an
   * earlier window must not connect to the context without the user's request.
   */
  find(uri: Uri): RunbookPage | undefined {
    return this.pages.get(uri.toString());
  }

  async open(context: string): Promise<void> {
    const uri = createRunbookUri(context);
    const known = this.find(uri);
    if (known === undefined || isResolved(known)) this.pages.set(uri.toString(), { uri, context });
    this.changes.fire(uri);
    const document = await workspace.openTextDocument(uri);
    await languages.setTextDocumentLanguage(document, 'jetstream-runbook');
    await window.showTextDocument(document, { preview: false });
    this.pollVisiblePages();
  }

  dispose(): void {
    this.visibilityListener.dispose();
    for (const source of this.pollingByPage.values()) source.cancel();
    this.changes.dispose();
  }

  private pollVisiblePages(): void {
    const visible = new Set(window.visibleTextEditors.map(({ document }) => this.find(document.uri)));
    for (const [page, source] of this.pollingByPage) {
      if (visible.has(page)) continue;
      source.cancel();
      this.pollingByPage.delete(page);
    }
    for (const page of visible) {
      if (page === undefined || this.pollingByPage.has(page)) continue;
      const source = new CancellationTokenSource();
      this.pollingByPage.set(page, source);
      void this.pollPage(page, source.token).finally(() => source.dispose());
    }
  }

  private async pollPage(page: RunbookPage, token: CancellationToken): Promise<void> {
    const signal = signalOf(token);
    while (!signal.aborted) {
      const pageUpdate = await this.assess(page, token);
      if (signal.aborted) return;
      Object.assign(page, pageUpdate);
      this.changes.fire(page.uri);
      const isFailureUnconfirmed = page.missed !== undefined && page.offline === undefined;
      await this.waitForNextPoll(page.context, isFailureUnconfirmed ? retryDelayMs : pollIntervalMs, signal);
    }
  }

  /** Waits for the given time, or until a refresh is requested for the context. */
  private async waitForNextPoll(context: string, ms: number, signal: AbortSignal): Promise<void> {
    const done = new AbortController();
    const listener = this.requests.onDidRequest((refreshRequest) => {
      if (refreshRequest.context === undefined || refreshRequest.context === context) done.abort();
    });
    await delay(ms, undefined, { signal: AbortSignal.any([signal, done.signal]) }).catch(() => undefined);
    listener.dispose();
  }

  private async assess(
    { context, runbook, missed }: RunbookPage,
    token: CancellationToken,
  ): Promise<Partial<RunbookPage>> {
    try {
      const report = await this.recoveries.assess(context, undefined, token);
      await this.recoveries.find(context)?.update(report);
      const next = await followRunbook(report, this.recoveries.recordLocationsOf(context), runbook);
      return { runbook: next, missed: undefined, offline: undefined };
    } catch (thrown) {
      const since = missed ?? new Date();
      // Do not report the first failure as an outage, because a single assessment can fail during a leader election.
      if (runbook !== undefined && missed === undefined) return { missed: since };
      const { backups, notes } = await this.recoveries
        .readVerifiedBackups(context, token)
        .catch(() => ({ backups: new Map<string, never>(), notes: [] }));
      const last = runbook === undefined ? {} : { last: runbook.report };
      const steps = buildOfflineSteps({ context, backups, ...last });
      return { missed: since, offline: { since, error: toBackupError(thrown), steps, notes } };
    }
  }
}

/** Returns whether the recovery is complete, so that opening the runbook again starts a new incident. */
function isResolved({ uri, runbook, offline }: RunbookPage): boolean {
  const hasTab = window.tabGroups.all
    .flatMap(({ tabs }) => tabs)
    .some(({ input }) => input instanceof TabInputText && input.uri.toString() === uri.toString());
  // An assessment cannot always show that a server was removed, and a new runbook would lack that step, so it ends with the tab.
  const isRemovalShown =
    hasTab && runbook?.steps.some(({ kind, state }) => kind === 'removeServer' && state !== 'done');
  return offline === undefined && runbook?.memory.isRecovering === false && isRemovalShown !== true;
}

function createRunbookUri(context: string): Uri {
  // A slash in the name would be treated as a path separator.
  const path = `/${t('Runbook for {0}', context).replaceAll('/', '∕')}`;
  return Uri.from({ scheme: uriSchemes.runbook, path, query: context });
}
