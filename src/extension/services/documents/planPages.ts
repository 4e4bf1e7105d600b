import {
  commands,
  EventEmitter,
  languages,
  TabInputText,
  Uri,
  window,
  workspace,
  type Disposable,
  type Event,
  type ViewColumn,
} from 'vscode';
import { withUpdateStreams, type ConfigurationPlan, type RestoreConfigurationResult } from '../../../engine';
import { contextKeys, uriSchemes } from '../../ids';
import { t } from '../../ui/l10n';
import { diffTabsOf, hasChanges, haveSameDiffs, replacePlanDiffs, type ShownPlan } from './planDiffs';
import { tabsOf } from './tabs';
import { completeWalkthroughStep } from '../../ui/walkthrough';

/** The user's decision on a plan. `applyAndMerge` also runs the merges of an undo. */
type PlanDecision = 'apply' | 'applyAndMerge' | 'recreate' | 'cancel';

/** A plan document, which first awaits a decision and then shows the outcome. */
export interface PlanPage extends ShownPlan {
  /**
   * Current state. `decided` means that the user chose to apply the plan but has not confirmed yet, so nothing has been
   * sent.
   */
  state: 'open' | 'decided' | 'applying' | 'applied' | 'cancelled';
  /** Result of applying the plan. In the `open` state, it is the result of an attempt that changed nothing. */
  result?: RestoreConfigurationResult;
  /** A warning about the whole plan, in addition to those of its changes. */
  warning?: string | undefined;
  /** The reason why the plan could not follow a change. */
  refreshError?: string;
  /** Names of the streams into which an undo has merged their deleted messages. */
  merged?: readonly string[];
}

/** Number of plan documents kept in this window, so that a reopened editor still shows its content. */
const defaultMaxPages = 20;

/** Manages the plan documents of this window. Nothing in a plan is sent until the user approves it in its document. */
export class PlanPages implements Disposable {
  private readonly pages = new Map<string, PlanPage>();
  private readonly decisionResolvers = new Map<string, (decision: PlanDecision) => void>();
  private readonly emitter = new EventEmitter<Uri>();
  readonly onDidChange: Event<Uri> = this.emitter.event;
  private pageCount = 0;
  /**
   * Listener that cancels an undecided plan when its last tab is closed, so that no command waits on a plan that the
   * user cannot see.
   */
  private readonly tabCloseListener = window.tabGroups.onDidChangeTabs(({ closed }) => {
    for (const { input } of closed) {
      if (!(input instanceof TabInputText) || input.uri.scheme !== uriSchemes.plan) continue;
      const page = this.find(input.uri);
      if (page !== undefined && tabsOf(page.uri).length === 0) this.decide(page, 'cancel');
    }
  });

  /** @param maxPages Number of plan documents to keep. Beyond that, only open or undecided ones are kept. */
  constructor(private readonly maxPages = defaultMaxPages) {}

  /** Returns the plan page for the URI of the plan document or of one of its diff documents. */
  find(uri: Uri | string): PlanPage | undefined {
    const { query } = typeof uri === 'string' ? Uri.parse(uri, true) : uri;
    return this.pages.get(query);
  }

  /**
   * Shows a plan and returns a promise for the user's decision. The plan replaces an undecided earlier plan from the
   * same source, so that the user cannot approve an outdated one. It also closes the finished plans from that source.
   */
  async open(plan: ConfigurationPlan, warning?: string): Promise<{ page: PlanPage; decision: Promise<PlanDecision> }> {
    const earlier = [...this.pages.values()].find(
      (each) => each.state === 'open' && originKeyOf(each.plan) === originKeyOf(plan),
    );
    const finished = [...this.pages.values()].filter(
      (each) =>
        (each.state === 'applied' || each.state === 'cancelled') && originKeyOf(each.plan) === originKeyOf(plan),
    );
    const page = earlier ?? this.createPage(plan);
    this.decisionResolvers.get(page.uri.query)?.('cancel');
    page.plan = plan;
    page.warning = warning;
    delete page.refreshError;
    const decision = this.reopen(page);
    await this.showWithDiffs(page);
    await window.tabGroups.close(
      finished.flatMap(({ uri }) => tabsOf(uri)),
      true,
    );
    if (plan.items.some(({ change }) => change.action !== 'unchanged')) completeWalkthroughStep('review');
    return { page, decision };
  }

  /** Shows a plan, with the diffs of what it currently sends next to it. */
  async showWithDiffs(page: PlanPage): Promise<void> {
    if (tabsOf(page.uri).length > 0) await this.show(page);
    const column = columnOf(page.uri);
    // The diffs come first. They open in whichever group is active, so an early click on the plan would put them over it.
    await replacePlanDiffs(page);
    await this.show(page, column);
  }

  async show(page: PlanPage, viewColumn: ViewColumn = columnOf(page.uri)): Promise<void> {
    // Register the plan again, because a notification can link to a plan that has since been evicted.
    this.pages.set(page.uri.query, page);
    const document = await workspace.openTextDocument(page.uri);
    await languages.setTextDocumentLanguage(document, 'jetstream-plan');
    await window.showTextDocument(document, { preview: false, viewColumn });
  }

  /** Replaces the plan of a page, and returns the focus to the editor in which the user is working. */
  async revise(page: PlanPage, plan: ConfigurationPlan, warning: string | undefined): Promise<void> {
    const canKeepDiffs = haveSameDiffs(page.plan, plan);
    page.plan = plan;
    page.warning = warning;
    delete page.result;
    delete page.refreshError;
    this.setState(page, page.state);
    if (canKeepDiffs) return;
    const editor = window.activeTextEditor;
    const isPlanActive = editor?.document.uri.toString() === page.uri.toString();
    // New diffs must not cover another editor.
    if (!isPlanActive && !diffTabsOf(page).some(({ isActive }) => isActive)) {
      await window.tabGroups.close(diffTabsOf(page), true);
      return;
    }
    await this.showWithDiffs(page);
    if (editor?.document.uri.scheme === 'file') await window.showTextDocument(editor.document, editor.viewColumn);
  }

  markOutdated(page: PlanPage, reason: string): void {
    page.refreshError = reason;
    this.setState(page, page.state);
  }

  /** Turns updates to existing streams on or off for this plan only. The order of its deletions would depend on that choice. */
  async setUpdateStreams(page: PlanPage, updateStreams: boolean): Promise<void> {
    if (page.state !== 'open' || page.plan.deletions) return;
    page.plan = withUpdateStreams(page.plan, updateStreams);
    delete page.result;
    this.setState(page, 'open');
    await this.showWithDiffs(page);
  }

  /** Turns updates off and applies the plan, unless another plan replaces it while its diffs open. */
  async applyCreations(page: PlanPage): Promise<void> {
    const showing = this.setUpdateStreams(page, false);
    const { plan } = page;
    await showing;
    if (page.plan === plan && !plan.deletions) this.decide(page, 'apply');
  }

  /**
   * Records the user's decision. It is ignored if the plan is already decided, or if it is a decision to apply a plan
   * that has nothing to apply yet.
   */
  decide(page: PlanPage, decision: PlanDecision): void {
    if (page.state !== 'open' || (decision.startsWith('apply') && !hasChanges(page))) return;
    this.setState(page, decision === 'cancel' ? 'cancelled' : 'decided');
    this.decisionResolvers.get(page.uri.query)?.(decision);
    this.decisionResolvers.delete(page.uri.query);
  }

  /**
   * Reopens a plan for another decision after nothing was changed. If its document has been closed, the plan is
   * canceled.
   *
   * @param result Result of a failed attempt, so that the document can show the reason.
   */
  decideAgain(page: PlanPage, result?: RestoreConfigurationResult): Promise<PlanDecision> {
    const decision = this.reopen(page, result);
    if (tabsOf(page.uri).length === 0) this.decide(page, 'cancel');
    return decision;
  }

  /** Marks a plan as being applied. */
  markApplying(page: PlanPage): void {
    this.setState(page, 'applying');
  }

  markMerged(page: PlanPage, stream: string): void {
    page.merged = [...(page.merged ?? []), stream];
    this.setState(page, page.state);
  }

  /** Shows the outcome of a plan in its document, and closes its diffs unless a change has failed. */
  async markApplied(page: PlanPage, result: RestoreConfigurationResult): Promise<void> {
    page.result = result;
    this.setState(page, 'applied');
    if (result.failed.length === 0) await window.tabGroups.close(diffTabsOf(page), true);
  }

  dispose(): void {
    this.tabCloseListener.dispose();
    for (const page of this.pages.values()) this.decide(page, 'cancel');
    this.emitter.dispose();
  }

  private createPage(plan: ConfigurationPlan): PlanPage {
    const path = this.findUnusedPath(plan.context.replaceAll('/', '∕'));
    const uri = Uri.from({ scheme: uriSchemes.plan, path, query: String((this.pageCount += 1)) });
    const page: PlanPage = { uri, plan, state: 'open' };
    this.store(page);
    return page;
  }

  /** Returns a path that no open tab uses, so that tab names are unique: `Plan for prod`, `Plan 2 for prod`. */
  private findUnusedPath(context: string): string {
    const shown = [...this.pages.values()].filter(({ uri }) => tabsOf(uri).length > 0).map(({ uri }) => uri.path);
    for (let number = 1; ; number += 1) {
      const path = `/${number === 1 ? t('Plan for {0}', context) : t('Plan {0} for {1}', number, context)}`;
      if (!shown.includes(path)) return path;
    }
  }

  private reopen(page: PlanPage, result?: RestoreConfigurationResult): Promise<PlanDecision> {
    delete page.result;
    if (result !== undefined) page.result = result;
    this.setState(page, 'open');
    return new Promise<PlanDecision>((resolve) => this.decisionResolvers.set(page.uri.query, resolve));
  }

  private setState(page: PlanPage, state: PlanPage['state']): void {
    page.state = state;
    this.updateContextKeys();
    this.emitter.fire(page.uri);
    // The planned configurations have separate documents, which must be refreshed too.
    const shown = workspace.textDocuments.filter(({ uri }) => uri.scheme === uriSchemes.plan && uri.fragment !== '');
    for (const { uri } of shown) if (uri.query === page.uri.query) this.emitter.fire(uri);
  }

  /** Updates the context keys, so that editor title buttons appear only while they have an effect. */
  private updateContextKeys(): void {
    const open = [...this.pages.values()].filter((page) => page.state === 'open');
    const urisOf = (pages: readonly PlanPage[]) => pages.map(({ uri }) => uri.toString());
    void commands.executeCommand('setContext', contextKeys.openPlans, urisOf(open));
    void commands.executeCommand('setContext', contextKeys.applicablePlans, urisOf(open.filter(hasChanges)));
  }

  private store(page: PlanPage): void {
    this.pages.set(page.uri.query, page);
    this.updateContextKeys();
    if (this.pages.size <= this.maxPages) return;
    const canEvict = ({ state, uri }: PlanPage) =>
      (state === 'applied' || state === 'cancelled') && tabsOf(uri).length === 0;
    const oldest = [...this.pages.values()].find(canEvict);
    if (oldest !== undefined) this.pages.delete(oldest.uri.query);
  }
}

/** Returns the column in which the document is already open, or the active column. */
function columnOf(uri: Uri): ViewColumn {
  const [tab] = tabsOf(uri);
  return (tab?.group ?? window.tabGroups.activeTabGroup).viewColumn;
}

/**
 * Returns a key that identifies a plan's context and sources. For a stream change, which has no sources, it uses the
 * stream names.
 */
function originKeyOf({ context, sources, items }: ConfigurationPlan): string {
  const from = sources.map(({ path, streams }) => ({ path, streams }));
  return JSON.stringify([context, from.length > 0 ? from : items.map(({ change }) => change.stream)]);
}
