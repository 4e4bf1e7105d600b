import { planRemoval, type Removal, type RemovalPlan } from '../../../engine';
import type { Connections } from '../../services/contexts/connections';
import type { BackupDestinations } from '../../services/runs/undoFolders';
import { createTypedConfirmationSteps, pickOne, runPromptSteps, type TextStep } from '../../ui/questions/ask';
import { t } from '../../ui/l10n';
import { createCommandAction, createStepActions, type Notifier } from '../../ui/notify';
import type { WritePrompts } from '../contexts/writePrompts';
import { listPlanWarnings, titleOfRemoval, describePendingRemoval, summarizeRemoval } from './removalTexts';
import { runRemoval, type RemovalServices } from './runRemoval';

/** A deletion that the user requested. */
export interface RequestedDeletion {
  context: string;
  streams: string[];
  removal: Removal;
}

/** Asks the user to confirm a deletion on a server and reports its result. */
export class DeletePrompts {
  constructor(
    private readonly services: RemovalServices & { connections: Connections; undoFolders: BackupDestinations },
    private readonly writes: WritePrompts,
    private readonly notifier: Notifier,
  ) {}

  /**
   * Prompts for a backup and for confirmation, then performs the deletion.
   *
   * @returns Whether anything was deleted.
   */
  async remove(deletion: RequestedDeletion): Promise<boolean> {
    const { context, streams, removal } = deletion;
    this.writes.assertWritable(context);
    const title = titleOfRemoval(removal);
    const backUpFirst = await pickOne(title, t('Back up first?'), [
      {
        label: t('Back up first, then delete'),
        detail: t('Creates a verified backup of the entire stream. Anything that cannot be backed up is not deleted.'),
        value: true,
      },
      { label: t('Delete without a backup'), detail: t('This cannot be undone.'), value: false },
    ]);
    if (backUpFirst === undefined) return false;
    const { connections, undoFolders } = this.services;
    const request = { streams, removal, backUpFirst, safetyFolder: undoFolders.safetyFolder() };
    // Use the connection of the views, so that the plan is for the server that the user sees.
    const plan = await connections.use(context, (api) => planRemoval(api, request));
    if (!(await runPromptSteps(title, () => buildConfirmationSteps(deletion, backUpFirst, plan)))) return false;
    const permit = await this.writes.requestPermit(context, title);
    if (permit === undefined) return false;
    const result = await runRemoval(this.services, permit, { streams, removal, backUpFirst, server: plan.server });
    const source = result.streams.find(({ savedIn }) => savedIn !== undefined)?.savedIn;
    const showBackup =
      source === undefined ? [] : [createCommandAction(t('Show Safety Backup'), 'openBackupFolder', { source })];
    this.notifier.report(
      summarizeRemoval(removal, result),
      ...createStepActions(result.streams, context),
      ...showBackup,
    );
    return result.streams.some(({ outcome }) => outcome === 'removed');
  }
}

function buildConfirmationSteps(
  { context, streams, removal }: RequestedDeletion,
  backUpFirst: boolean,
  plan: RemovalPlan,
): TextStep[] {
  const formatWarning = (streamNames: readonly string[]) =>
    [
      describePendingRemoval(removal, streamNames, context),
      ...(backUpFirst ? [] : [t('No backup will be taken.')]),
      ...listPlanWarnings(plan, streamNames),
    ].join(' ');
  const isConsumer = removal.kind === 'consumer';
  return createTypedConfirmationSteps(
    isConsumer ? [removal.consumer] : streams,
    (name) => `${formatWarning(isConsumer ? streams : [name])} ${t('Type {0} to confirm.', name)}`,
    formatWarning(streams),
  );
}
