import type { RunbookCommand, RunbookTarget } from '../../engine';
import { commandId } from '../ids';
import { createCommandTarget } from '../ui/commandTarget';
import { countOf } from '../ui/format';
import { t } from '../ui/l10n';
import type { PageButton } from './page/pageLine';

/** Creates the button for a command of a runbook. Each of these commands prompts before it writes to a server. */
export function createCommandButton(command: RunbookCommand, context: string, isPrimary: boolean): PageButton {
  const targets = command.targets.map((target) =>
    createCommandTarget({ ...target, context: command.elsewhere ? undefined : context }),
  );
  return { title: formatTitle(command), command: commandId(command.id), targets, isPrimary };
}

export function createRestoreLostButton(context: string): PageButton {
  const targets = [createCommandTarget({ context })];
  return { title: t('Restore Lost Streams…'), command: commandId('restoreLostStreams'), targets, isPrimary: true };
}

/** Creates the button that opens the runbook of a tab from a previous window. */
export function createReopenButton(context: string): PageButton {
  const title = t('Open the Runbook for {0}', context);
  return { title, command: commandId('openRunbook'), targets: [createCommandTarget({ context })], isPrimary: true };
}

function formatTitle({ id, targets }: RunbookCommand): string {
  const [{ server = '', consumer = '' }] = targets as [RunbookTarget];
  const streams = targets.flatMap(({ stream }) => stream ?? []);
  const streamsLabel = streams.length === 1 ? streams.join('') : countOf(streams.length, 'Stream');
  switch (id) {
    case 'restoreStream':
      return t('Restore {0}…', streamsLabel);
    case 'restoreConsumers':
      return t('Restore Consumer {0} of {1}…', consumer, streamsLabel);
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
