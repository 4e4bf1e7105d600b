import { existsSync } from 'node:fs';
import { workspace } from 'vscode';
import {
  assessApply,
  BackupError,
  canUndo,
  isSent,
  listNamesToConfirm,
  listStepsBeforeUndo,
  withUpdateStreams,
  type ConfigurationPlan,
  type RestoreConfigurationResult,
  type StreamChangeRequest,
} from '../../../engine';
import { escapeInvisible, isWithin } from '../../../engine/helpers';
import type { Services } from '../../createServices';
import type { Configurations } from '../../services/configuration/configurations';
import type { WritePermit } from '../../services/contexts/contextGuard';
import { listUndoAdvice } from '../../services/documents/listUndoAdvice';
import type { PlanPage } from '../../services/documents/planPages';
import { tabsOf } from '../../services/documents/tabs';
import type { ContextRequest } from '../../services/runs/runner';
import { summarizeJudgement, type Summary } from '../../ui/describeFindings';
import { countOf, formatFirstNames } from '../../ui/format';
import { t } from '../../ui/l10n';
import { createStepActions, type NotificationAction } from '../../ui/notify';
import { pickOne } from '../../ui/questions/ask';
import { chooseFolder } from '../../ui/questions/dialogs';
import { describeLoss, sumLosses } from '../../ui/texts/describeLoss';
import { describeOnlyOnServer } from '../../ui/texts/describeOnlyOnServer';
import { formatUndoTitle } from '../../ui/texts/formatUndoTitle';
import { describeSources } from '../../ui/texts/describeSource';
import { offerToRecordStreams, withConsumerStreams } from '../configurationFiles/withConsumerStreams';
import type { WritePrompts } from '../contexts/writePrompts';
import { emptySelection, type Selection } from '../options/selection';
import { ensureSafetyKey } from '../storage/encryptionPrompts';
import { chooseDeletions } from './chooseDeletions';
import { confirmEffects } from './confirmEffects';
import type { FilePurpose, FileRequests, FileScope } from './fileRequests';
import { PlanRefresher } from './planRefresher';

/** Merges a safety backup into its stream, and reports the result. Resolves to whether the stream then has its messages. */
type MergeSafetyBackup = (permit: WritePermit, backup: { stream: string; source: string }) => Promise<boolean>;

/** Prompts the user while configuration files are applied to a server, and reports the result. */
export class ConfigurationPrompts {
  /** The files and the target of each plan that has any. */
  private readonly scopes = new WeakMap<PlanPage, FileScope>();

  constructor(
    private readonly services: Pick<
      Services,
      'comparisons' | 'configurations' | 'configurationFolders' | 'fileContexts' | 'keys' | 'plans' | 'notifier'
    >,
    private readonly requests: FileRequests,
    private readonly writes: WritePrompts,
    private readonly merge: MergeSafetyBackup,
  ) {}

  /**
   * Creates a plan, shows it, waits for the user's decision and applies it. Returns undefined if nothing was sent to
   * the server.
   */
  async review(
    start: Selection | FileScope,
    purpose: FilePurpose = 'apply',
  ): Promise<RestoreConfigurationResult | undefined> {
    const request = await this.requests.resolve(start, purpose);
    if (request === undefined) return undefined;
    const { configurations, configurationFolders, notifier } = this.services;
    const { context, editablePaths } = request;
    const createPlan = (choices: Partial<typeof request> = {}) =>
      configurations.plan({
        ...request,
        excludeConsumers: request.excludeConsumers && configurationFolders.excludedConsumersOf(context),
        ...choices,
      });
    const refresher = new PlanRefresher(this.services, context, editablePaths, (recreates) =>
      createPlan(recreates ? { updateStreams: true, recreate: true } : {}),
    );
    const isForOtherContext = request.keepsPlacement;
    try {
      await refresher.recordFiles();
      const planned = await withConsumerStreams((answers) =>
        createPlan({ consumerStreams: { ...request.consumerStreams, ...answers } }),
      );
      const keepsPlacement = planned && (await confirmKeptPlacement(planned.result));
      if (planned === undefined || keepsPlacement === undefined) return undefined;
      // Every later plan uses the same answers.
      request.consumerStreams = { ...request.consumerStreams, ...planned.consumerStreams };
      request.keepsPlacement &&= keepsPlacement;
      const plan = keepsPlacement ? planned.result : await createPlan();
      // If nothing of a backup is missing, the user can only have meant its differences.
      const result = await this.showAndApplyPlan(
        plan.items.some(isSent) ? plan : withUpdateStreams(plan, true),
        refresher,
        request,
      );
      if (result === undefined) return undefined;
      await this.services.comparisons.closeAppliedDiffs(request, result);
      // The offers edit files, which would change an open plan.
      offerToRecordStreams(planned.consumerStreams, notifier);
      if (isForOtherContext) this.offerToUpdateFiles(request, result);
      return result;
    } finally {
      refresher.dispose();
    }
  }

  /** Restores the configuration of the given streams and their consumers from a source that the user chooses. */
  async restoreForStreams(context: string, streams: string[]): Promise<RestoreConfigurationResult | undefined> {
    return await this.review({ ...emptySelection, contexts: [{ context, streams }] }, 'update');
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
    const createPlan = () => this.services.configurations.planChange(request);
    const refresher = new PlanRefresher(this.services, request.context, [], createPlan);
    try {
      await refresher.recordFiles();
      const plan = await createPlan();
      return shouldShow() ? await this.showAndApplyPlan(plan, refresher) : undefined;
    } finally {
      refresher.dispose();
    }
  }

  /** Creates a plan that undoes an applied plan. Nothing is sent until the user approves the new plan too. */
  async undo(page: PlanPage): Promise<void> {
    const savedConfigurationPath = page.result?.saved;
    if (savedConfigurationPath === undefined)
      throw new BackupError('internal', t('Cannot undo this plan because the previous configuration was not saved.'));
    await this.review({
      context: page.plan.context,
      source: savedConfigurationPath,
      recreate: page.result?.recreated !== undefined,
    });
  }

  /** Replaces a plan with one that also deletes the streams and consumers without a file that the user selects. */
  async planDeletions(page: PlanPage): Promise<void> {
    const scope = this.scopes.get(page);
    if (scope !== undefined && page.state === 'open') await this.reviewDeletions(scope, page.plan);
  }

  private async reviewDeletions(scope: FileScope, plan: ConfigurationPlan): Promise<void> {
    const names = await chooseDeletions(plan);
    const recreate = listNamesToConfirm(plan, ['recreates']).length > 0;
    if (names !== undefined)
      await this.review({ ...scope, recreate, delete: names }, scope.keepsPlacement ? 'promote' : 'apply');
  }

  /** Offers to save the changed streams in the target's own files, which would otherwise revert the change. */
  private offerToUpdateFiles({ context, source }: FileScope, { applied }: RestoreConfigurationResult): void {
    const folders = this.services.configurationFolders.of(context).filter((folder) => existsSync(folder));
    if (applied.length === 0 || folders.length === 0 || folders.some((folder) => isWithin(source, folder))) return;
    const streams = [...new Set(applied.map(({ stream }) => stream))];
    this.services.notifier.info(
      t('Update the files of {0} with this change?', context),
      ...createStepActions([{ steps: [{ kind: 'saveConfiguration', streams, added: applied }] }], context),
    );
  }

  private async showAndApplyPlan(
    plan: ConfigurationPlan,
    refresher: PlanRefresher,
    scope?: FileScope,
  ): Promise<RestoreConfigurationResult | undefined> {
    const { context } = plan;
    const source = describePlanSource(plan);
    const undoRemarks = plan.undo ? [...plan.undo.advice, ...plan.items.flatMap(({ change }) => change.warnings)] : [];
    const hasRemarks = plan.problems.length + undoRemarks.length > 0 || (plan.warnings ?? plan.deletions) !== undefined;
    if (!hasRemarks && plan.items.every(({ change }) => change.action === 'unchanged' && change.changes.length === 0)) {
      const count = countOf(plan.items.length, 'configuration');
      if (plan.items.length > 0)
        this.services.notifier.info(
          [
            t('Nothing to apply: {0} already matches {2} ({1}).', context, count, source),
            ...describeOnlyOnServer(plan),
          ].join(' '),
          ...(scope && plan.onlyOnServer
            ? [{ title: t('Delete…'), run: () => this.reviewDeletions(scope, plan) }]
            : []),
        );
      else
        this.services.notifier.warn(
          t('Nothing to apply: no configuration for the requested items was found in {0}.', source),
        );
      return undefined;
    }
    const warning = await this.services.fileContexts.findPlanWarning(plan);
    const { page, decision } = await this.services.plans.open(plan, warning);
    if (scope !== undefined) this.scopes.set(page, scope);
    refresher.follow(page);
    let currentDecision = await decision;
    while (currentDecision !== 'cancel') {
      if (currentDecision === 'recreate') await refresher.replan(page, { recreates: true });
      const result =
        currentDecision === 'recreate'
          ? undefined
          : await this.applyIfCurrent(page, source, refresher, currentDecision === 'applyAndMerge');
      if (result !== undefined && mayHaveChangedServer(result)) return result;
      const nextDecision = this.services.plans.decideAgain(page, result);
      // The files can change during a confirmation that the user then declines.
      if (page.refreshError === undefined) refresher.scheduleRefresh(page);
      currentDecision = await nextDecision;
    }
    return undefined;
  }

  /** Applies the shown plan. If its files or the server have changed, shows the new plan instead and returns undefined. */
  private async applyIfCurrent(
    page: PlanPage,
    source: string,
    refresher: PlanRefresher,
    shouldMerge: boolean,
  ): Promise<RestoreConfigurationResult | undefined> {
    if (await refresher.refresh(page)) {
      const merges = (shouldMerge && page.plan.undo?.merges) || [];
      const approval = await this.confirmPlan(
        page,
        source,
        merges.map(({ stream }) => stream),
      );
      if (approval === undefined) return undefined;
      // The engine checks only the planned files, so it would miss one that was added during the confirmation.
      if (await refresher.refresh(page)) {
        const result = await this.apply(approval.permit, approval.request, page.plan, page);
        if (result === undefined) return undefined;
        if (!isOutdated(result)) {
          for (const each of result.failed.length === 0 ? merges : [])
            if (await this.merge(approval.permit, each)) this.services.plans.markMerged(page, each.stream);
          this.reportResult(approval.permit.context, result, page);
          return result;
        }
        await refresher.replan(page);
      }
    }
    this.services.notifier.warn(
      page.refreshError ??
        t('Nothing was sent, because the files or the server have changed. Review the new plan, and apply it again.'),
    );
    return undefined;
  }

  /**
   * Obtains all confirmations required to apply a plan. Returns undefined if the user cancels or the write is not
   * allowed.
   *
   * @param merged Names of the streams that get their deleted messages back afterward.
   */
  private async confirmPlan(
    page: PlanPage,
    source: string,
    merged: readonly string[],
  ): Promise<{ permit: WritePermit; request: Parameters<Configurations['apply']>[1] } | undefined> {
    try {
      this.writes.assertWritable(page.plan.context);
      const { plan, backupObstacle } = await this.services.configurations.prepareConfirmation(page.plan);
      if (plan !== page.plan) await this.services.plans.revise(page, plan, page.warning);
      const consent = await confirmEffects(plan, { source, warning: page.warning, backupObstacle }, this.services.keys);
      const undoLocation = consent && (await this.chooseUndoFolder(plan));
      const permit = undoLocation && (await this.requestPermit(plan.context, merged));
      return permit && { permit, request: { ...consent, ...undoLocation } };
    } catch (error) {
      this.services.notifier.error(t('applying a plan'), error);
      return undefined;
    }
  }

  private async requestPermit(context: string, merged: readonly string[]): Promise<WritePermit | undefined> {
    if (merged.length === 0) return await this.writes.requestPermit(context, t('Change configuration'));
    if (!(await ensureSafetyKey(this.services.keys))) return undefined;
    const names = escapeInvisible(formatFirstNames(merged, 3));
    return await this.writes.requestPermit(context, t('Undo and merge'), {
      effects: [t('{0} will be paused, backed up and recreated with the merged messages.', names)],
      stream: merged.length === 1 ? merged[0] : undefined,
    });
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
    if (mayHaveChangedServer(result)) await this.services.plans.markApplied(page, result);
    return result;
  }

  private reportResult(context: string, result: RestoreConfigurationResult, page: PlanPage): void {
    const afterUndo = result.afterUndo ? listUndoAdvice(page) : [];
    const actions: NotificationAction[] = [
      ...createStepActions([...result.failed, ...afterUndo, ...(result.deleted ?? [])], context),
      ...(canUndo(result) ? [{ title: formatUndoTitle(result), run: () => this.undo(page) }] : []),
      ...createStepActions(listStepsBeforeUndo(result), context),
      ...(tabsOf(page.uri).some(({ isActive }) => isActive)
        ? []
        : [{ title: t('Show Plan'), run: () => this.services.plans.show(page) }]),
    ];
    this.services.notifier.report(summarizeAppliedPlan(context, { ...result, afterUndo }), ...actions);
  }
}

/** A failed recreation or deletion applies nothing, but may have paused, rolled back or deleted its stream. */
function mayHaveChangedServer({ applied, failed, recreated, deleted = [] }: RestoreConfigurationResult): boolean {
  const hasSteps = failed.some(({ isPartlyApplied }) => isPartlyApplied);
  return applied.length > 0 || hasSteps || recreated !== undefined || deleted.some(({ isWithheld }) => !isWithheld);
}

/** Returns whether nothing was changed and the same plan would fail again, for example because it now deletes messages. */
function isOutdated(result: RestoreConfigurationResult): boolean {
  return (
    !mayHaveChangedServer(result) &&
    result.failed.some(
      ({ action, error }) => action !== 'refused' && ['changedMeanwhile', 'confirmationRequired'].includes(error.code),
    )
  );
}

/** Prompts if the files have other replicas or placement than the target. Returns whether to keep the target's. */
async function confirmKeptPlacement({ context, keptPlacement }: ConfigurationPlan): Promise<boolean | undefined> {
  if (keptPlacement === undefined) return true;
  const prompt = t('The files have other replicas or placement for {0}.', formatFirstNames(keptPlacement, 3));
  return await pickOne(t('Apply configuration to {0}', context), prompt, [
    { label: t('Keep the Replicas and Placement of {0}', context), value: true },
    { label: t('Use the Replicas and Placement of the Files'), value: false },
  ]);
}

function describePlanSource({ sources, changed }: ConfigurationPlan): string {
  if (changed !== undefined) return t('the change to {0}', changed.join(', '));
  return describeSources(sources, (path) => workspace.asRelativePath(path));
}

/** Summarizes what was created and updated, which fields the server stored differently, and the causes of failures. */
function summarizeAppliedPlan(context: string, result: RestoreConfigurationResult): Summary {
  const { applied, recreated = [] } = result;
  const deleted = (result.deleted ?? []).filter(({ error }) => error === undefined).length;
  const unfinished = recreated.flatMap(({ stream, error }) => (error === undefined ? [] : stream));
  const created = applied.filter(({ action }) => action === 'create').length;
  const updated = applied.length - created;
  const skipped = result.plan.filter(({ action }) => action === 'differs').length;
  const losses = applied.flatMap((change) => change.deleted ?? []);
  const countTexts = [
    created > 0 ? t('{0} created', created) : '',
    updated > 0 ? t('{0} updated', updated) : '',
    losses.length > 0 ? t('{0} deleted', describeLoss(sumLosses(losses))) : '',
    deleted > 0 ? t('{0} deleted', deleted) : '',
    skipped > 0 ? t('{0} left different because updates are off', skipped) : '',
  ];
  return summarizeJudgement(
    assessApply(result),
    unfinished.length > 0 && t('The recreation of {0} in {1} failed.', formatFirstNames(unfinished, 3), context),
    !mayHaveChangedServer(result) && t('Nothing was changed in {0}.', context),
    applied.length + deleted > 0 &&
      t('Configuration of {0}: {1}.', context, countTexts.filter((part) => part !== '').join(', ')),
  );
}
