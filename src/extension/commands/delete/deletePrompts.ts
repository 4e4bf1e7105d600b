import type { CancellationToken } from 'vscode';
import {
  planRemoval,
  removeFromStreams,
  type NextStep,
  type Removal,
  type RemovalPlan,
  type RemoveRequest,
  type RemoveResult,
} from '../../../engine';
import type { Services } from '../../createServices';
import type { WritePermit } from '../../services/contexts/contextGuard';
import { formatFirstNames, formatStreamNameOrCount } from '../../ui/format';
import { t } from '../../ui/l10n';
import {
  createCommandAction,
  createStepActions,
  runStepButton,
  type NotificationAction,
  type Notifier,
} from '../../ui/notify';
import { pickOne, runPromptSteps, type TextStep } from '../../ui/questions/ask';
import { createTypedConfirmationSteps } from '../../ui/questions/typedName';
import { toStepButtons } from '../../ui/stepButtons';
import type { WritePrompts } from '../contexts/writePrompts';
import { ensureSafetyKey } from '../storage/encryptionPrompts';
import { listPlanWarnings, titleOfRemoval, describePendingRemoval, summarizeRemoval } from './removalTexts';

/** A deletion that the user requested. */
export interface RequestedDeletion {
  context: string;
  streams: string[];
  removal: Removal;
}

/** Asks the user to confirm a deletion on a server and reports its result. */
export class DeletePrompts {
  constructor(
    private readonly services: RemovalServices & Pick<Services, 'connections' | 'undoFolders' | 'keys'>,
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
    const backUpFirst = await pickOne(title, t('Back up {0} in {1} first?', formatFirstNames(streams, 3), context), [
      {
        label: t('Back up first, then delete'),
        detail: t('Deletes nothing until a backup of the entire stream is verified.'),
        value: true,
      },
      { label: t('Delete without a backup'), detail: t('This cannot be undone.'), value: false },
    ]);
    if (backUpFirst === undefined) return false;
    const { connections, undoFolders, keys } = this.services;
    if (backUpFirst && !(await ensureSafetyKey(keys))) return false;
    const request = { streams, removal, backUpFirst, safetyFolder: await undoFolders.findSafetyFolder(context) };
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
      ...createUndoActions(deletion, result),
      ...showBackup,
    );
    return result.streams.some(({ outcome }) => outcome === 'removed');
  }
}

/** Returns the button that opens the review of the safety backups, if there are any. */
function createUndoActions({ context, removal }: RequestedDeletion, { streams }: RemoveResult): NotificationAction[] {
  const buttons = streams.flatMap(({ name, outcome, savedIn: source }) => {
    if (outcome !== 'removed' || source === undefined) return [];
    const step: NextStep =
      removal.kind === 'consumer'
        ? { kind: 'restoreConsumer', stream: name, consumer: removal.consumer, source }
        : { kind: 'restore', streams: [name], source, existing: 'merge' };
    return toStepButtons([step], context);
  });
  const [first] = buttons;
  const targets = buttons.flatMap((button) => button.targets);
  return first === undefined ? [] : [{ title: t('Undo…'), run: () => runStepButton({ ...first, targets }) }];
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

export type RemovalServices = Pick<Services, 'transfers' | 'requests'>;

type RemovalOptions = Pick<RemoveRequest, 'streams' | 'removal' | 'backUpFirst' | 'server'>;

/**
 * Deletes streams, consumers or messages, and refreshes the views.
 *
 * @throws BackupError if the deletion cannot start.
 */
export async function runRemoval(
  { transfers, requests }: RemovalServices,
  { context }: WritePermit,
  options: RemovalOptions,
  token?: CancellationToken,
): Promise<RemoveResult> {
  const title = formatProgressTitle(options, context);
  const result = await transfers.run(context, { title, token }, (target, ctx) =>
    removeFromStreams({ ...options, ...target }, ctx),
  );
  requests.request();
  return result;
}

function formatProgressTitle({ streams, removal }: RemovalOptions, context: string): string {
  const names = formatStreamNameOrCount(streams);
  switch (removal.kind) {
    case 'stream':
      return t('Deleting {0} from {1}', names, context);
    case 'messages':
      return t('Purging messages from {0} in {1}', names, context);
    case 'message':
      return t('Deleting a message from {0} in {1}', names, context);
    case 'consumer':
      return t('Deleting consumer {0} from {1} in {2}', removal.consumer, names, context);
  }
}
