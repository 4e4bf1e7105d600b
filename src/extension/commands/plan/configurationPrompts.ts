import { workspace } from 'vscode';
import {
  assessApply,
  BackupError,
  withUpdateStreams,
  type ConfigurationPlan,
  type RestoreConfigurationResult,
  type ApplyRequest,
  type ConfigurationRequest,
  type StreamChangeRequest,
} from '../../../engine';
import type { Services } from '../../createServices';
import type { Configurations } from '../../services/configuration/configurations';
import type { WritePermit } from '../../services/contexts/contextGuard';
import type { PlanPage } from '../../services/documents/planPages';
import type { ContextRequest } from '../../services/runs/runner';
import { summarizeJudgement, type Summary } from '../../ui/describeFindings';
import { countOf } from '../../ui/format';
import { t } from '../../ui/l10n';
import type { NotificationAction } from '../../ui/notify';
import { chooseFolder } from '../../ui/questions/dialogs';
import { describeOnlyOnServer } from '../../ui/texts/describeOnlyOnServer';
import { describeSources } from '../../ui/texts/describeSource';
import type { TargetPrompts } from '../configurationFiles/targetPrompts';
import { offerToRecordStreams, withConsumerStreams } from '../configurationFiles/withConsumerStreams';
import type { WritePrompts } from '../contexts/writePrompts';
import { emptySelection, getSingleContext, type SelectedSource, type Selection } from '../options/selection';
import type { ConfigurationSources } from './configurationSources';
import { confirmMessageLoss } from './confirmMessageLoss';

/** Prompts the user while configuration files are applied to a server, and reports the result. */
export class ConfigurationPrompts {
  constructor(
    private readonly services: Pick<Services, 'configurations' | 'comparisons' | 'fileContexts' | 'plans' | 'notifier'>,
    private readonly targets: TargetPrompts,
    private readonly sources: ConfigurationSources,
    private readonly writes: WritePrompts,
  ) {}

  /**
   * Applies the selected configuration, or else the active diff with the server. Selections from several backups are
   * combined into one plan that names each backup.
   */
  async restore(selection: Selection): Promise<void> {
    if (selection === emptySelection && this.services.comparisons.activeDiff !== undefined)
      return await this.applyActiveDiff();
    const title = t('Apply configuration to which context?');
    const paths = selection.sources.map(({ source }) => source);
    const context = await this.targets.choose(getSingleContext(selection), paths, title);
    if (context !== undefined) await this.applySelection(selection, context);
  }

  /** Applies the selected files to a context that the user chooses, such as those of staging to production. */
  async applyToOtherContext(selection: Selection): Promise<void> {
    const paths = selection.sources.map(({ source }) => source);
    const context = await this.targets.chooseOther(paths, t('Apply configuration to which context?'));
    if (context !== undefined) await this.applySelection(selection, context);
  }

  private async applySelection(selection: Selection, context: string): Promise<void> {
    const [first, ...additionalSources] = selection.sources.map(toSourceRequest);
    const source =
      first?.source ?? (await this.sources.choose(context, t('Apply which configuration to {0}?', context)));
    if (source === undefined) return;
    await this.targets.offerToRemember(context, source);
    const request = { context, ...first, source, updateStreams: false, confirmed: [] };
    await this.review(additionalSources.length === 0 ? request : { ...request, also: additionalSources });
  }

  /** Opens the plan for the active diff with the server. Saves the edits in that diff first, because a plan reads files. */
  async applyActiveDiff(): Promise<void> {
    const { activeDiff } = this.services.comparisons;
    if (activeDiff === undefined) return;
    for (const document of workspace.textDocuments) {
      const isEdited = document.isDirty && activeDiff.files.includes(document.fileName);
      if (isEdited && !(await document.save())) return;
    }
    await this.review({ ...activeDiff.request, confirmed: [] });
  }

  /** Restores the configuration of the given streams and their consumers from a source that the user chooses. */
  async restoreForStreams(context: string, streams: string[]): Promise<RestoreConfigurationResult | undefined> {
    const source = await this.sources.choose(context, t('Apply which configuration of {0}?', streams.join(', ')));
    if (source === undefined) return undefined;
    return await this.review({ context, source, streams, updateStreams: true, confirmed: [] });
  }

  /**
   * Creates a plan, shows it, waits for the user's decision and applies it. Returns undefined if nothing was sent to
   * the server.
   */
  async review(
    request: ContextRequest<ConfigurationRequest & ApplyRequest>,
  ): Promise<RestoreConfigurationResult | undefined> {
    const planned = await withConsumerStreams((answers) =>
      this.services.configurations.plan({ ...request, consumerStreams: { ...request.consumerStreams, ...answers } }),
    );
    if (planned === undefined) return undefined;
    const result = await this.showAndApplyPlan(planned.result);
    // A plan cannot be applied after its files have changed, so the offer comes last.
    if (result !== undefined) offerToRecordStreams(planned.consumerStreams, this.services.notifier);
    return result;
  }

  /**
   * Creates, shows and applies a plan that changes several streams.
   *
   * @param shouldShow Returns whether the plan should still be shown after it has been created.
   */
  async reviewChange(
    request: ContextRequest<StreamChangeRequest>,
    shouldShow = () => true,
  ): Promise<RestoreConfigurationResult | undefined> {
    const plan = await this.services.configurations.planChange(request);
    return shouldShow() ? await this.showAndApplyPlan(plan) : undefined;
  }

  /** Creates a plan that undoes an applied plan. Nothing is sent until the user approves the new plan too. */
  async undo(page: PlanPage): Promise<void> {
    const savedConfigurationPath = page.result?.saved;
    if (savedConfigurationPath === undefined)
      throw new BackupError('internal', t('Cannot undo this plan because the previous configuration was not saved.'));
    await this.review({
      context: page.plan.context,
      source: savedConfigurationPath,
      updateStreams: true,
      confirmed: [],
    });
  }

  private async showAndApplyPlan(plan: ConfigurationPlan): Promise<RestoreConfigurationResult | undefined> {
    const { context } = plan;
    const source = describePlanSource(plan);
    const hasRemarks = plan.problems.length > 0 || plan.warnings !== undefined;
    if (!hasRemarks && plan.items.every(({ change }) => change.action === 'unchanged' && change.changes.length === 0)) {
      const count = countOf(plan.items.length, 'configuration');
      if (plan.items.length > 0)
        this.services.notifier.info(
          [
            t('Nothing to apply: {0} already matches {2} ({1}).', context, count, source),
            ...describeOnlyOnServer(plan),
          ].join(' '),
        );
      else
        this.services.notifier.warn(
          t('Nothing to apply: no configuration for the requested items was found in {0}.', source),
        );
      return undefined;
    }
    const warning = await this.services.fileContexts.findPlanWarning(plan);
    const { page, decision } = await this.services.plans.open(enableUpdatesIfNoCreations(plan), warning);
    let currentDecision = await decision;
    while (currentDecision !== 'cancel') {
      const chosenPlan = currentDecision === 'applyCreations' ? filterPlanToCreations(page.plan) : page.plan;
      const approval = await this.confirmPlan(chosenPlan, source, warning);
      const result = approval && (await this.apply(approval.permit, approval.request, chosenPlan, page));
      if (result !== undefined && result.applied.length > 0) return result;
      currentDecision = await this.services.plans.decideAgain(page, result);
    }
    return undefined;
  }

  /**
   * Obtains all confirmations required to apply a plan. Returns undefined if the user cancels or the write is not
   * allowed.
   */
  private async confirmPlan(
    plan: ConfigurationPlan,
    source: string,
    warning: string | undefined,
  ): Promise<{ permit: WritePermit; request: Parameters<Configurations['apply']>[1] } | undefined> {
    try {
      this.writes.assertWritable(plan.context);
      const consent = await confirmMessageLoss(plan, source, warning);
      const undoLocation = consent && (await this.chooseUndoFolder(plan));
      const permit = undoLocation && (await this.writes.requestPermit(plan.context, t('Change configuration')));
      return permit && { permit, request: { ...consent, ...undoLocation } };
    } catch (error) {
      this.services.notifier.error(t('applying a plan'), error);
      return undefined;
    }
  }

  /**
   * Prompts for a folder in which to save the current configuration for undo, if the plan needs such a folder and none
   * is available. Returns undefined if the user cancels.
   */
  private async chooseUndoFolder(plan: ConfigurationPlan): Promise<{ backupFolder?: string } | undefined> {
    if (!(await this.services.configurations.needsUndoFolder(plan))) return {};
    const title = t('Select a folder in which to save the current configuration of {0}', plan.context);
    const backupFolder = await chooseFolder(title, t('Save Here'));
    return backupFolder === undefined ? undefined : { backupFolder };
  }

  /**
   * Applies a plan. Returns undefined if applying could not start, in which case nothing was sent and the plan document
   * waits for another decision.
   */
  private async apply(
    permit: WritePermit,
    request: Parameters<Configurations['apply']>[1],
    plan: ConfigurationPlan,
    page: PlanPage,
  ): Promise<RestoreConfigurationResult | undefined> {
    let result: RestoreConfigurationResult;
    this.services.plans.markApplying(page);
    try {
      result = await this.services.configurations.apply(permit, request, plan);
    } catch (error) {
      this.services.notifier.error(t('applying a plan'), error);
      return undefined;
    }
    if (result.applied.length > 0) this.services.plans.markApplied(page, result);
    this.reportResult(permit.context, result, page);
    return result;
  }

  private reportResult(context: string, result: RestoreConfigurationResult, page: PlanPage): void {
    const actions: NotificationAction[] = [
      ...(result.saved === undefined || result.applied.length === 0
        ? []
        : [{ title: formatUndoTitle(result), run: () => this.undo(page) }]),
      { title: t('Show Plan'), run: () => this.services.plans.show(page) },
    ];
    this.services.notifier.report(summarizeAppliedPlan(context, result), ...actions);
  }
}

function toSourceRequest({
  source,
  streams,
}: SelectedSource): Pick<ContextRequest<ConfigurationRequest & ApplyRequest>, 'source' | 'streams'> {
  return { source, ...(streams === undefined ? {} : { streams: streams.map(({ name }) => name) }) };
}

function describePlanSource({ sources, changed }: ConfigurationPlan): string {
  if (changed !== undefined) return t('the change to {0}', changed.join(', '));
  return describeSources(sources, (path) => workspace.asRelativePath(path));
}

/** Returns the title of the undo action. Undo never deletes anything, so created streams and consumers are kept. */
function formatUndoTitle({ applied }: RestoreConfigurationResult): string {
  return applied.some(({ action }) => action === 'create') ? t('Undo Updates') : t('Undo');
}

/** Enables updates to existing streams if the plan creates nothing, because the plan would otherwise have no effect. */
function enableUpdatesIfNoCreations(plan: ConfigurationPlan): ConfigurationPlan {
  const hasCreations = plan.items.some(({ change }) => change.action === 'create');
  return hasCreations ? plan : withUpdateStreams(plan, true);
}

/** Reduces a plan to the items that do not exist yet and can be created without changing anything else. */
function filterPlanToCreations(plan: ConfigurationPlan): ConfigurationPlan {
  const planWithoutUpdates = withUpdateStreams(plan, false);
  return { ...planWithoutUpdates, items: planWithoutUpdates.items.filter(({ change }) => change.action === 'create') };
}

/** Summarizes what was created and updated, which fields the server stored differently, and the causes of failures. */
function summarizeAppliedPlan(context: string, result: RestoreConfigurationResult): Summary {
  const { applied } = result;
  const created = applied.filter(({ action }) => action === 'create').length;
  const updated = applied.length - created;
  const countTexts = [created > 0 ? t('{0} created', created) : '', updated > 0 ? t('{0} updated', updated) : ''];
  return summarizeJudgement(
    assessApply(result),
    applied.length === 0
      ? t('Nothing was changed in {0}.', context)
      : t('Configuration of {0}: {1}.', context, countTexts.filter((part) => part !== '').join(', ')),
  );
}
