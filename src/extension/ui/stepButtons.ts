import { basename } from 'node:path';
import type { NextStep, RestoreStep, RunbookCommand } from '../../engine';
import { bucketOf } from '../../engine/helpers';
import type { RowAction } from '../../webview/protocol/restoreReview';
import { commandId, type CommandId, type CommandTarget } from '../ids';
import { createCommandTarget } from './commandTarget';
import { countOf } from './format';
import { t } from './l10n';

/** A button that runs a command as if its targets were selected. Each command prompts before it writes to a server. */
export interface StepButton {
  title: string;
  /** Titles for a notification that has no room for `title`, longest first. */
  shorterTitles?: string[];
  command: CommandId;
  targets: readonly CommandTarget[];
}

interface StepCommand {
  id:
    | RunbookCommand['id']
    | 'addBackupLocation'
    | 'addPrivateKey'
    | 'assessRecovery'
    | 'backupConfiguration'
    | 'compareBucket'
    | 'copyBackup'
    | 'resolveOperation'
    | 'restoreConfiguration'
    | 'restoreEntry'
    | 'restoreLostStreams'
    | 'salvageStore'
    | 'showMessages'
    | 'updateLocationCredentials';
  targets: Parameters<typeof createCommandTarget>[0][];
  /** Default: a title that names the command and its targets. */
  title?: string | undefined;
}

const reviewActions = {
  fail: undefined,
  skip: undefined,
  update: 'update',
  replace: 'replace',
  'replace-empty': 'replaceEmpty',
  merge: 'merge',
} satisfies Record<NonNullable<RestoreStep['existing']>, RowAction | undefined>;

/** Returns the action that the review preselects for the existing streams of a step. */
export function actionOfStep({ existing = 'fail', renameTo, keepsOutputs }: RestoreStep): RowAction | undefined {
  return renameTo === undefined || keepsOutputs ? reviewActions[existing] : 'rename';
}

/**
 * Renders steps as buttons. Of several steps with the same title, only the first gets a button.
 *
 * @param context The context of the operation that returned the steps. Without it, the commands prompt for one.
 */
export function toStepButtons(steps: readonly NextStep[], context?: string): StepButton[] {
  const buttons = new Map<string, StepButton>();
  // The confirmation of a plan offers the choices of `repeatWithoutBackup` and `repeatConfirmed`.
  const runnable = steps.filter(
    (step) =>
      step.kind !== 'deleteKey' &&
      step.kind !== 'deleteObject' &&
      step.kind !== 'resetConsumer' &&
      step.kind !== 'repeatWithoutBackup' &&
      step.kind !== 'repeatConfirmed',
  );
  for (const button of runnable.map((step) => toButton(toCommand(step, context), context, step)))
    if (!buttons.has(button.title)) buttons.set(button.title, button);
  return [...buttons.values()];
}

/**
 * Renders a runbook's command as a button.
 *
 * @param restoreAction The action that the review of a restore preselects.
 */
export function toRunbookButton(
  { id, targets, elsewhere }: RunbookCommand,
  context: string,
  restoreAction?: RowAction,
): StepButton {
  if (elsewhere) return toButton({ id, targets }, undefined);
  return toButton(
    { id, targets: id === 'restoreStream' ? targets.map((each) => ({ ...each, restoreAction })) : targets },
    context,
  );
}

function toButton(command: StepCommand, context: string | undefined, step?: NextStep): StepButton {
  const targets = command.targets.map((target) => createCommandTarget({ ...target, context, step }));
  return {
    title: command.title ?? formatTitle(command),
    shorterTitles: step ? listShorterTitles(step) : [],
    command: commandId(command.id),
    targets,
  };
}

function toCommand(
  step: Exclude<
    NextStep,
    { kind: 'deleteKey' | 'deleteObject' | 'resetConsumer' | 'repeatWithoutBackup' | 'repeatConfirmed' }
  >,
  context: string | undefined,
): StepCommand {
  const select = (streams: readonly string[] | undefined) => streams?.map((stream) => ({ stream })) ?? [{}];
  switch (step.kind) {
    case 'repair':
      return {
        id: 'restoreLostStreams',
        targets: select(step.streams),
        title: step.existing && t('Replace {0}…', labelOf(step.streams ?? [])),
      };
    case 'applyConfiguration':
      return { id: 'restoreConfiguration', targets: step.streams.map((stream) => ({ stream, source: step.source })) };
    case 'acceptLoss':
      return { id: 'acceptReset', targets: select(step.streams) };
    case 'restore': {
      const { source, streams } = step;
      const restoreAction = actionOfStep(step);
      return {
        id: 'restoreStream',
        title: formatRestoreTitle(step),
        targets: select(streams).map((each) => ({ ...each, source, restoreAction })),
      };
    }
    case 'restoreConsumer':
      return {
        id: 'restoreConsumers',
        targets: [{ stream: step.stream, consumer: step.consumer, source: step.source }],
      };
    case 'dismissConsumers':
      return {
        id: 'dismissConsumers',
        targets: step.consumers.map(({ stream, name }) => ({ stream, consumer: name })),
      };
    case 'restoreEntries': {
      const { stream, source, keys = ['*'] } = step;
      const bucket = bucketOf(stream);
      // A pattern can match values that should stay, so the user selects among the differences.
      if (bucket === undefined || source === undefined || keys.some((key) => /[*>]/.test(key)))
        return { id: 'compareBucket', targets: [{ stream, source }] };
      const entries = keys.map((name) => ({ bucket, source, name, ...(context !== undefined && { context }) }));
      return { id: 'restoreEntry', targets: [{ stream, entries }] };
    }
    case 'resolve':
      return { id: 'resolveOperation', targets: context === undefined ? [] : [{ stream: step.stream }] };
    case 'backUp':
      return { id: 'backupStream', targets: select(step.streams) };
    case 'repeatBackup':
      return { id: 'backupStream', targets: [{}] };
    case 'copyBackup':
      return { id: 'copyBackup', targets: [{ source: step.source }] };
    case 'promoteMirror':
      return { id: 'promoteMirror', targets: [{ stream: step.stream }] };
    case 'removePeer':
      return { id: 'removePeer', targets: [{ stream: step.stream, server: step.server }] };
    case 'removeServer':
      return { id: 'removePeer', targets: [{ server: step.server }] };
    case 'stepDown':
      return { id: 'stepDown', targets: [{ stream: step.stream, consumer: step.consumer, server: step.preferred }] };
    case 'salvage':
      return { id: 'salvageStore', targets: [{ source: step.source }] };
    case 'assess':
      return { id: 'assessRecovery', targets: [{}] };
    case 'saveConfiguration':
      return { id: 'backupConfiguration', targets: select(step.streams) };
    case 'applyPlan':
      return { id: 'restoreConfiguration', targets: [{ source: step.source }], title: t('Apply Files…') };
    case 'undoPlan':
    case 'recreate':
      return { id: 'restoreConfiguration', targets: [{ source: step.source }] };
    case 'showMessages':
    case 'addBackupLocation':
    case 'addPrivateKey':
      return { id: step.kind, targets: [] };
    case 'updateStorageCredentials':
      return { id: 'updateLocationCredentials', targets: [] };
  }
}

function formatTitle({ id, targets }: StepCommand): string {
  const [{ server = '', consumer = '' } = {}] = targets;
  const streams = targets.flatMap(({ stream }) => stream ?? []);
  const streamsLabel = labelOf(streams);
  switch (id) {
    case 'restoreStream':
      return t('Restore {0}…', streamsLabel);
    case 'restoreLostStreams':
      return streams.length === 0 ? t('Restore Lost Streams…') : t('Restore Lost Messages of {0}…', streamsLabel);
    case 'restoreConfiguration':
      return t('Apply Settings of {0}…', streamsLabel);
    case 'compareBucket':
      return t('Compare {0} with the Backup', streamsLabel);
    case 'copyBackup':
      return t('Copy Backup to…');
    case 'restoreEntry':
      return t('Restore Entries of {0}…', streamsLabel);
    case 'resolveOperation':
      return t('Resolve Unfinished Operation…');
    case 'assessRecovery':
      return t('Assess Recovery…');
    case 'showMessages':
      return t('Show Messages');
    case 'salvageStore':
      return t('Salvage Store Directory…');
    case 'backupConfiguration':
      return t('Export Configuration…');
    case 'addBackupLocation':
      return t('Add Backup Location…');
    case 'addPrivateKey':
      return t('Add Private Key…');
    case 'updateLocationCredentials':
      return t('Update Credentials…');
    case 'restoreConsumers':
      return t('Restore Consumer {0} of {1}…', consumer, streamsLabel);
    case 'dismissConsumers':
      return t('Keep Current Positions…');
    case 'backupStream':
      return t('Back Up {0}', streamsLabel);
    case 'promoteMirror':
      return t('Promote Mirror of {0}…', streamsLabel);
    case 'extractToStore':
      return t('Extract {0}…', streamsLabel);
    case 'removePeer':
      return streams.length === 0
        ? t('Remove {0} from the Cluster…', server)
        : t('Remove {0} from {1}…', server, streamsLabel);
    case 'stepDown':
      return consumer === ''
        ? t('Step Down Leader of {0}…', streamsLabel)
        : t('Step Down Leader of Consumer {0} of {1}…', consumer, streamsLabel);
    case 'acceptReset':
      return t('Accept Data Loss of {0}…', streamsLabel);
    case 'addContext':
      return t('Add Context…');
    case 'chooseSystemContext':
      return t('Choose System Context…');
    case 'cleanUpRestore':
      return t('Clean Up {0}…', streamsLabel);
    case 'compareWithLive':
      return t('Diff with Server…');
    case 'openBackupFolder':
      return t('Open Backup Folder…');
  }
}

function formatRestoreTitle({
  source,
  streams = [],
  existing,
  renameTo,
  keepsOutputs,
  fromMirror,
}: RestoreStep): string | undefined {
  if (keepsOutputs) return t('Move Messages to {0}…', renameTo ?? '');
  if (fromMirror !== undefined) return t('Merge from Mirror {0}…', labelOf([fromMirror]));
  if (renameTo !== undefined) return t('Restore a Copy of {0}…', labelOf(streams));
  if (existing === 'replace') return t('Replace {0}…', labelOf(streams));
  if (existing === 'update') return t('Apply Settings of {0}…', labelOf(streams));
  // Several backups can be offered for one stream.
  if (existing === 'merge' && source !== undefined) return t('Merge {0} from {1}…', labelOf(streams), basename(source));
  return undefined;
}

function listShorterTitles(step: NextStep): string[] {
  if (step.kind === 'restore' || step.kind === 'repair') {
    const label = labelOf(step.streams ?? []);
    if ('renameTo' in step) return [step.keepsOutputs ? t('Move Messages…') : t('Restore a Copy…')];
    if (step.existing === 'merge') return [t('Merge {0}…', label), t('Merge Backup…')];
    if (step.existing === 'replace') return [t('Replace Stream…')];
    if (step.existing === 'update') return [t('Apply Settings…')];
    return [step.kind === 'repair' ? t('Restore Lost Messages…') : t('Restore Stream…')];
  }
  const titles: Partial<Record<NextStep['kind'], string>> = {
    applyConfiguration: t('Apply Settings…'),
    acceptLoss: t('Accept Data Loss…'),
    restoreConsumer: t('Restore Consumer…'),
    restoreEntries: t('Restore Entries…'),
    backUp: t('Back Up Stream'),
    promoteMirror: t('Promote Mirror…'),
    removePeer: t('Remove Peer…'),
    stepDown: t('Step Down Leader…'),
  };
  return [titles[step.kind] ?? []].flat();
}

function labelOf(streams: readonly string[]): string {
  return streams.length > 1 ? countOf(streams.length, 'Stream') : (streams[0] ?? t('Streams'));
}
