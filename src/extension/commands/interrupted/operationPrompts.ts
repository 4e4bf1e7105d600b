import { workspace, type Disposable } from 'vscode';
import {
  describeOperation,
  discardRestorePlan,
  resolutionsOf,
  type Resolution,
  type ResolutionPlan,
  type ResolutionResult,
  type UnfinishedOperation,
} from '../../../engine';
import { escapeInvisible } from '../../../engine/helpers';
import type { Services } from '../../createServices';
import type { Operations } from '../../services/runs/operations';
import { countOf } from '../../ui/format';
import { t } from '../../ui/l10n';
import { createCommandAction, createStepActions, type Notifier } from '../../ui/notify';
import { confirm, pickOne, runPromptSteps } from '../../ui/questions/ask';
import { createTypedConfirmationStep } from '../../ui/questions/typedName';
import { operationLabel } from '../../ui/texts/operationLabel';
import { WritePrompts } from '../contexts/writePrompts';
import type { Selection } from '../options/selection';
import { promptToFinish, type FinishServices } from '../restore/promptToFinish';
import { summarizeResolution } from './summarizeResolution';

/** Reports interrupted stream replacements and deletions, and lets the user finish them or roll them back. */
export class OperationPrompts {
  private readonly operations: Operations;
  private readonly writes: WritePrompts;
  private readonly notifier: Notifier;

  constructor(private readonly services: FinishServices & Pick<Services, 'operations'>) {
    this.operations = services.operations;
    this.writes = new WritePrompts(services.guard);
    this.notifier = services.notifier;
  }

  /** Shows one notification for each interrupted operation, now and whenever another one is found. */
  watchInterruptedOperations(): Disposable {
    const announced = new Set<string>();
    const subscription = this.operations.onDidChange(() => {
      // Ignore the operation records of an untrusted workspace, because they could be forged.
      if (!workspace.isTrusted) return;
      for (const operation of this.operations.interrupted.filter(({ folder }) => !announced.has(folder))) {
        announced.add(operation.folder);
        const actions = resolutionsOf(operation).map((resolution) => ({
          title: buildResolutionChoice(operation, resolution).label,
          run: () => this.resolve(operation, resolution),
        }));
        this.notifier.prompt(describeOperation(operation), ...actions);
      }
    });
    void this.operations.reload();
    return subscription;
  }

  /** Prompts for the operation to resolve, unless one is selected, and for how to resolve it. */
  async chooseAndResolve({ paths, contexts: [selected] }: Selection): Promise<void> {
    await this.operations.reload();
    const candidates = this.operations.interrupted
      .filter(({ folder }) => paths.length === 0 || paths.includes(folder))
      .filter(
        ({ context, stream }) =>
          selected === undefined || (context === selected.context && (selected.streams?.includes(stream) ?? true)),
      );
    if (candidates.length === 0) return await this.resolveWithoutRecord(selected);
    const title = t('Resolve Unfinished Operation');
    const choices = candidates.map((value) => ({
      label: operationLabel(value),
      detail: describeOperation(value),
      value,
    }));
    const operation = candidates.length === 1 ? candidates[0] : await pickOne(title, t('Select an operation'), choices);
    if (operation === undefined) return;
    const resolution = await pickOne(title, operationLabel(operation), [
      ...resolutionsOf(operation).map((value) => ({ ...buildResolutionChoice(operation, value), value })),
      {
        label: t('Dismiss…'),
        detail: t('Leave the stream unchanged and remove the record of the operation.'),
        value: 'dismiss' as const,
      },
    ]);
    if (resolution === 'dismiss') await this.dismiss(operation);
    else if (resolution !== undefined) await this.resolve(operation, resolution);
  }

  /** Acts on the fences of a context, whose operations may have run on another machine. */
  private async resolveWithoutRecord(selected: Selection['contexts'][number] | undefined): Promise<void> {
    const work = selected && (await promptToFinish(this.services, selected.context, selected));
    if (work === undefined || work.finished.length + work.obstacles.size + work.reserved.size === 0)
      return this.notifier.info(t('There are no unfinished operations.'));
    for (const { text } of work.obstacles.values()) this.notifier.warn(text);
    for (const [stream, { text }] of work.reserved)
      this.notifier.warn(
        text,
        ...createStepActions([{ steps: [{ kind: 'repair', streams: [stream] }] }], selected?.context),
      );
  }

  private async dismiss(operation: UnfinishedOperation): Promise<void> {
    const question = t('Dismiss the unfinished operation on stream {0}?', operation.stream);
    const effect =
      operation.kind === 'restore'
        ? t('The stream keeps its current limits.')
        : t('Its backups can then be pruned like any other backup.');
    const detail = `${escapeInvisible(describeOperation(operation))}\n\n${effect}`;
    if (!(await confirm(question, detail, t('Dismiss')))) return;
    for (const warning of await this.operations.dismiss(operation)) this.notifier.warn(warning);
  }

  private async resolve(operation: UnfinishedOperation, resolution: Resolution): Promise<void> {
    this.writes.assertWritable(operation.context);
    const plan = await this.operations.plan(operation, resolution);
    try {
      await this.confirmAndResolve(plan, resolution);
    } finally {
      if (plan.restore?.plan !== undefined) await discardRestorePlan(plan.restore.plan);
    }
  }

  private async confirmAndResolve(plan: ResolutionPlan, resolution: Resolution): Promise<void> {
    const { context, stream } = plan.operation;
    const title = t('Resolve Unfinished Operation');
    const { question, detail, button } = buildResolutionDialog(plan, resolution);
    if (!(await confirm(question, detail, button))) return;
    const permit = await this.writes.requestPermit(context, title);
    if (permit === undefined) return;
    const confirmationStep = createTypedConfirmationStep(
      stream,
      plan.deletesStream
        ? t('Stream {0} will be deleted. Type its name to confirm.', escapeInvisible(stream))
        : t('The oldest messages of stream {0} may be deleted. Type its name to confirm.', escapeInvisible(stream)),
    );
    const needsName = plan.deletesStream || plan.limitReset?.removesMessages === true;
    if (needsName && !(await runPromptSteps(title, () => [confirmationStep]))) return;
    this.reportResult(plan, await this.operations.resolve(permit, plan, needsName ? [stream] : []));
  }

  private reportResult(plan: ResolutionPlan, result: ResolutionResult): void {
    const retry = createCommandAction(t('Resolve Unfinished Operation…'), 'resolveOperation', {
      path: plan.operation.folder,
    });
    const summary = summarizeResolution(plan, result, (path) => workspace.asRelativePath(path));
    this.notifier.report(summary, ...(result.isResolved ? [] : [retry]));
  }
}

/** Returns the button or quick pick item for a resolution. */
function buildResolutionChoice({ kind, isRepair }: UnfinishedOperation, resolution: Resolution) {
  if (resolution === 'rollBack') {
    return { label: t('Roll Back…'), detail: t('Return the stream to its state before the operation.') };
  }
  if (kind === 'restore') return { label: t('Finish…'), detail: t('Set back the limits that the restore changed.') };
  if (kind === 'merge' || isRepair) return { label: t('Finish…'), detail: t('Merge the backup into the stream.') };
  const detail = kind === 'replace' ? t('Replace the stream with the backup.') : t('Delete the stream.');
  return { label: t('Finish…'), detail };
}

/**
 * Builds the texts of the dialog that confirms how an unfinished operation will be resolved. If the plan deletes the
 * stream, the button label says so.
 */
function buildResolutionDialog(plan: ResolutionPlan, resolution: Resolution) {
  const { operation, restore, deletesStream, warnings } = plan;
  const { stream, context } = operation;
  const isRollback = resolution === 'rollBack';
  const question = isRollback
    ? t('Roll back the operation on stream {0} in {1}?', stream, context)
    : t('Finish the operation on stream {0} in {1}?', stream, context);
  const deleteButton = restore === undefined ? t('Delete') : t('Delete and Replace');
  const button = deletesStream && plan.merges === undefined ? deleteButton : isRollback ? t('Roll Back') : t('Finish');
  return { question, detail: [describeResolutionPlan(plan), ...warnings].map(escapeInvisible).join('\n\n'), button };
}

function describeResolutionPlan({
  original,
  restore,
  limitReset,
  merges,
  verified,
  deletesStream,
}: ResolutionPlan): string {
  if (verified !== undefined) return t('The stream has been restored and verified. It will accept messages again.');
  if (merges !== undefined && !deletesStream) return t('The stream will be restored.');
  if (merges !== undefined)
    return t('The stream will be backed up again, and recreated with the messages of all parts.');
  if (limitReset !== undefined) {
    const values = limitReset.limits.map(({ field, planned }) => `${field} ${planned}`).join(', ');
    return values === ''
      ? t('No limit needs to be set back. Only the record of the operation will be removed.')
      : t('These values will be set back: {0}.', values);
  }
  if (restore !== undefined) {
    const source = workspace.asRelativePath(restore.request.source);
    const messages = restore.plan?.streams[0]?.expected.messages;
    return messages === undefined
      ? t('The stream will be restored from {0}.', source)
      : t('The stream will be restored with {0} from {1}.', countOf(messages, 'message'), source);
  }
  if (deletesStream) return t('The stream will be backed up again and then deleted with its messages and consumers.');
  if (original === undefined)
    return t('The stream has already been deleted. Only the record of the operation will be removed.');
  return original.isPaused
    ? t('The stream was not deleted. Its subjects will be restored, so that it accepts messages again.')
    : t('The stream was not changed. Only the record of the operation will be removed.');
}
