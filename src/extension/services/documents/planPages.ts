import {
  commands,
  EventEmitter,
  languages,
  TabInputText,
  Uri,
  ViewColumn,
  window,
  workspace,
  type Disposable,
  type Event,
} from 'vscode';
import { withUpdates, type ConfigurationPlan, type RestoreConfigurationResult } from '../../../engine';
import { contextKeys, uriSchemes } from '../../ids';
import { t } from '../../ui/l10n';
import { hasDiffs, openPlanDiffsBeside, type ShownPlan } from './planDiffs';
import { tabsOf } from './tabs';
import { completeStep } from '../../ui/walkthrough';

/** What a person decided on a plan. */
export type PlanDecision = 'apply' | 'applyCreations' | 'cancel';

/** A plan on its page: open to be decided on, then with what became of it. */
export interface PlanPage extends ShownPlan {
  /** `decided`: to be applied, and not confirmed yet; nothing has been sent. */
  state: 'open' | 'decided' | 'applying' | 'applied' | 'cancelled';
  /** Of a page that is open it is that of an attempt that changed nothing. */
  result?: RestoreConfigurationResult;
}

/** Pages kept for this window, so that a page that is opened again still shows its own. */
const pagesKept = 20;

/** The plans of this window. Nothing of a plan is sent before somebody decided so on its page. */
export class PlanPages implements Disposable {
  private readonly pages = new Map<string, PlanPage>();
  private readonly waiting = new Map<string, (decision: PlanDecision) => void>();
  private readonly emitter = new EventEmitter<Uri>();
  readonly onDidChange: Event<Uri> = this.emitter.event;
  private count = 0;
  /** A page of which the last tab is closed without a decision is cancelled: nothing waits for what nobody sees. */
  private readonly closing = window.tabGroups.onDidChangeTabs(({ closed }) => {
    for (const { input } of closed) {
      if (!(input instanceof TabInputText) || input.uri.scheme !== uriSchemes.plan) continue;
      const page = this.find(input.uri);
      if (page !== undefined && tabsOf(page.uri).length === 0) this.decide(page, 'cancel');
    }
  });

  /** @param kept pages, beyond which only those stay that are shown or undecided */
  constructor(private readonly kept = pagesKept) {}

  /** The page of its own address, or of one of its documents. */
  find(uri: Uri | string): PlanPage | undefined {
    const { query } = typeof uri === 'string' ? Uri.parse(uri, true) : uri;
    return this.pages.get(query);
  }

  /**
   * Shows a plan, and waits for what is decided on it. It takes the place of an earlier one from the same source that is still
   * open: nobody decides on what is outdated.
   */
  async open(plan: ConfigurationPlan): Promise<{ page: PlanPage; decision: Promise<PlanDecision> }> {
    const earlier = [...this.pages.values()].find(
      (each) => each.state === 'open' && originOf(each.plan) === originOf(plan),
    );
    const page = earlier ?? this.newPage(plan);
    this.waiting.get(page.uri.query)?.('cancel');
    page.plan = plan;
    const decision = this.reopen(page);
    await this.show(page);
    if (hasDiffs(page)) await openPlanDiffsBeside(page, () => this.show(page));
    if (plan.items.some(({ change }) => change.action !== 'unchanged')) completeStep('review');
    return { page, decision };
  }

  async show(page: PlanPage): Promise<void> {
    // A notification leads to it also after many others.
    this.pages.set(page.uri.query, page);
    const document = await workspace.openTextDocument(page.uri);
    await languages.setTextDocumentLanguage(document, 'jetstream-plan');
    await window.showTextDocument(document, { preview: false, viewColumn: columnOf(page.uri) });
  }

  /** Update-streams on, or off, on this page alone. */
  setUpdates(page: PlanPage, updateStreams: boolean): void {
    if (page.state !== 'open') return;
    page.plan = withUpdates(page.plan, updateStreams);
    delete page.result;
    this.become(page, 'open');
  }

  /**
   * Says what a person decided; a page that was decided on before takes no second decision, and one without anything to apply
   * waits until there is.
   */
  decide(page: PlanPage, decision: PlanDecision): void {
    if (page.state !== 'open' || (decision !== 'cancel' && !isApplicable(page))) return;
    this.become(page, decision === 'cancel' ? 'cancelled' : 'decided');
    this.waiting.get(page.uri.query)?.(decision);
    this.waiting.delete(page.uri.query);
  }

  /**
   * The page may be decided on again, because nothing was changed. One that was closed meanwhile is cancelled.
   *
   * @param result of an attempt that failed: the page shows why
   */
  decideAgain(page: PlanPage, result?: RestoreConfigurationResult): Promise<PlanDecision> {
    const decision = this.reopen(page, result);
    if (tabsOf(page.uri).length === 0) this.decide(page, 'cancel');
    return decision;
  }

  /** Its plan is being sent. */
  begin(page: PlanPage): void {
    this.become(page, 'applying');
  }

  /** Shows on the page what became of its plan. */
  finish(page: PlanPage, result: RestoreConfigurationResult): void {
    page.result = result;
    this.become(page, 'applied');
  }

  dispose(): void {
    this.closing.dispose();
    for (const page of this.pages.values()) this.decide(page, 'cancel');
    this.emitter.dispose();
  }

  private newPage(plan: ConfigurationPlan): PlanPage {
    const path = this.freePath(plan.context.replaceAll('/', '∕'));
    const uri = Uri.from({ scheme: uriSchemes.plan, path, query: String((this.count += 1)) });
    const page: PlanPage = { uri, plan, state: 'open' };
    this.keep(page);
    return page;
  }

  /** Tabs that are open beside each other have different names: `Plan for prod`, `Plan 2 for prod`. */
  private freePath(context: string): string {
    const shown = [...this.pages.values()].filter(({ uri }) => tabsOf(uri).length > 0).map(({ uri }) => uri.path);
    for (let number = 1; ; number += 1) {
      const path = `/${number === 1 ? t('Plan for {0}', context) : t('Plan {0} for {1}', number, context)}`;
      if (!shown.includes(path)) return path;
    }
  }

  private reopen(page: PlanPage, result?: RestoreConfigurationResult): Promise<PlanDecision> {
    delete page.result;
    if (result !== undefined) page.result = result;
    this.become(page, 'open');
    return new Promise<PlanDecision>((resolve) => this.waiting.set(page.uri.query, resolve));
  }

  private become(page: PlanPage, state: PlanPage['state']): void {
    page.state = state;
    this.tellMenus();
    this.emitter.fire(page.uri);
    // What is planned is shown by documents of their own.
    const shown = workspace.textDocuments.filter(({ uri }) => uri.scheme === uriSchemes.plan && uri.fragment !== '');
    for (const { uri } of shown) if (uri.query === page.uri.query) this.emitter.fire(uri);
  }

  /** Buttons in an editor's title are there only while they do something. */
  private tellMenus(): void {
    const open = [...this.pages.values()].filter((page) => page.state === 'open');
    const addressesOf = (pages: readonly PlanPage[]) => pages.map(({ uri }) => uri.toString());
    void commands.executeCommand('setContext', contextKeys.openPlans, addressesOf(open));
    void commands.executeCommand('setContext', contextKeys.applicablePlans, addressesOf(open.filter(isApplicable)));
  }

  private keep(page: PlanPage): void {
    this.pages.set(page.uri.query, page);
    this.tellMenus();
    if (this.pages.size <= this.kept) return;
    const isOver = ({ state, uri }: PlanPage) =>
      (state === 'applied' || state === 'cancelled') && tabsOf(uri).length === 0;
    const oldest = [...this.pages.values()].find(isOver);
    if (oldest !== undefined) this.pages.delete(oldest.uri.query);
  }
}

/** Where the page is open already, else the active group. */
function columnOf(uri: Uri): ViewColumn {
  const [tab] = tabsOf(uri);
  return tab?.group.viewColumn ?? ViewColumn.Active;
}

function isApplicable({ plan }: PlanPage): boolean {
  return plan.items.some(({ change: { action } }) => action === 'create' || action === 'update');
}

/** What a plan is made from, of which context; for the change of streams that is which streams. */
function originOf({ context, sources, items }: ConfigurationPlan): string {
  const from = sources.map(({ path, streams }) => ({ path, streams }));
  return JSON.stringify([context, from.length > 0 ? from : items.map(({ change }) => change.stream)]);
}
