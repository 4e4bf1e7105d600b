import { setTimeout as delay } from 'node:timers/promises';
import {
  CancellationTokenSource,
  EventEmitter,
  languages,
  Uri,
  window,
  workspace,
  type CancellationToken,
  type Disposable,
  type Event,
} from 'vscode';
import {
  offlineSteps,
  runbookOf,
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

/** Between the end of one look and the next. */
const pauseMs = 5000;
/** After one that failed, which may be by chance. */
const retryMs = 1000;

/** The runbook of a context, as it was seen last. */
export interface RunbookPage {
  uri: Uri;
  context: string;
  /** Absent until the account was seen once. */
  runbook?: Runbook;
  /** When it could not be looked at for the first time since then. */
  missed?: Date | undefined;
  /** While the account cannot be looked at. */
  offline?: { since: Date; error: BackupError; steps: RunbookStep[] } | undefined;
}

/** The runbooks of this window. Each looks at its account over and over while its page is visible, and only then. */
export class Runbooks implements Disposable {
  private readonly pages = new Map<string, RunbookPage>();
  private readonly following = new Map<RunbookPage, CancellationTokenSource>();
  private readonly changes = new EventEmitter<Uri>();
  readonly onDidChange: Event<Uri> = this.changes.event;
  private readonly editors = window.onDidChangeVisibleTextEditors(() => this.followVisible());

  constructor(
    private readonly recoveries: Recoveries,
    private readonly requests: RefreshRequests,
  ) {}

  /** Undefined for a page that was not opened in this window: nobody asked to connect to its context. */
  find(uri: Uri): RunbookPage | undefined {
    return this.pages.get(uri.toString());
  }

  async open(context: string): Promise<void> {
    const uri = uriOf(context);
    const known = this.find(uri);
    if (known === undefined || isOver(known)) this.pages.set(uri.toString(), { uri, context });
    this.changes.fire(uri);
    const document = await workspace.openTextDocument(uri);
    await languages.setTextDocumentLanguage(document, 'jetstream-runbook');
    await window.showTextDocument(document, { preview: false });
    this.followVisible();
  }

  dispose(): void {
    this.editors.dispose();
    for (const source of this.following.values()) source.cancel();
    this.changes.dispose();
  }

  private followVisible(): void {
    const visible = new Set(window.visibleTextEditors.map(({ document }) => this.find(document.uri)));
    for (const [page, source] of this.following) {
      if (visible.has(page)) continue;
      source.cancel();
      this.following.delete(page);
    }
    for (const page of visible) {
      if (page === undefined || this.following.has(page)) continue;
      const source = new CancellationTokenSource();
      this.following.set(page, source);
      void this.follow(page, source.token).finally(() => source.dispose());
    }
  }

  private async follow(page: RunbookPage, token: CancellationToken): Promise<void> {
    const signal = signalOf(token);
    while (!signal.aborted) {
      const seen = await this.look(page, token);
      if (signal.aborted) return;
      Object.assign(page, seen);
      this.changes.fire(page.uri);
      const isInDoubt = page.missed !== undefined && page.offline === undefined;
      await this.pause(page.context, isInDoubt ? retryMs : pauseMs, signal);
    }
  }

  /** Ends early when something was done in the context. */
  private async pause(context: string, ms: number, signal: AbortSignal): Promise<void> {
    const done = new AbortController();
    const listener = this.requests.onDidRequest((what) => {
      if (what.context === undefined || what.context === context) done.abort();
    });
    await delay(ms, undefined, { signal: AbortSignal.any([signal, done.signal]) }).catch(() => undefined);
    listener.dispose();
  }

  private async look(
    { context, runbook, missed }: RunbookPage,
    token: CancellationToken,
  ): Promise<Partial<RunbookPage>> {
    try {
      const report = await this.recoveries.assess(context, undefined, token);
      this.recoveries.update(report);
      return { runbook: await runbookOf(report, runbook), missed: undefined, offline: undefined };
    } catch (thrown) {
      const since = missed ?? new Date();
      // While leaders are elected a single look may fail.
      if (runbook !== undefined && missed === undefined) return { missed: since };
      const backups = await this.recoveries.verifiedBackups(context, token).catch(() => new Map<string, never>());
      const last = runbook === undefined ? {} : { last: runbook.report };
      const steps = offlineSteps({ context, backups, ...last });
      return { missed: since, offline: { since, error: toBackupError(thrown), steps } };
    }
  }
}

/** What was lost then is well again: a runbook that is opened later is about another day. */
function isOver({ runbook, offline }: RunbookPage): boolean {
  const isSettled = runbook?.steps.every(({ state, phase }) => state === 'done' || phase === 'afterwards');
  return offline === undefined && isSettled === true;
}

function uriOf(context: string): Uri {
  // A slash in a name would be a folder.
  const path = `/${t('Runbook for {0}', context).replaceAll('/', '∕')}`;
  return Uri.from({ scheme: uriSchemes.runbook, path, query: context });
}
