import { BackupError, type LostStream } from '../../../engine';
import type { BackupSets } from '../../services/backups/backupSets';
import type { DataLosses } from '../../services/backups/dataLosses';
import { formatFirstNames } from '../../ui/format';
import { t } from '../../ui/l10n';
import { createCommandAction, type Notifier } from '../../ui/notify';
import { withWaitingIndicator } from '../../ui/progress';
import type { ContextPrompts } from '../contexts/contextPrompts';
import type { RowCommand } from '../options/command';
import { getSingleContext } from '../options/selection';
import { groupByBackup } from './groupByBackup';
import type { RestorePrompts } from './restorePrompts';

/** Creates the command that opens the review with each lost stream's last backup from before the loss. */
export function createRestoreLostStreamsCommand(
  { losses, backupSets, notifier }: { losses: DataLosses; backupSets: BackupSets; notifier: Notifier },
  contexts: ContextPrompts,
  restores: RestorePrompts,
): RowCommand {
  return async (selection) => {
    const [affected, ...others] = losses.listContexts();
    const known = getSingleContext(selection) ?? (others.length === 0 ? affected : undefined);
    const context = await contexts.chooseContextToConnect(known, t('Restore lost streams'), undefined, affected);
    if (context === undefined) return;
    const selected = selection.contexts[0]?.streams;
    backupSets.remote.reload();
    const check = await withWaitingIndicator(t('Checking {0} for data loss', context), losses.check(context));
    const { doubts, catalog } = check;
    const lost = check.lost.filter(({ name }) => selected?.includes(name) ?? true);
    if (lost.length === 0 && doubts.length > 0) {
      const text = t('Could not determine whether {0} has lost data. {1}', context, doubts.join(' '));
      return notifier.warn(text, createCommandAction(t('Try Again'), 'restoreLostStreams', { context }));
    }
    if (lost.length === 0) {
      const restoreOther = createCommandAction(t('Restore Streams…'), 'restoreStream', { context });
      return notifier.info(t('There is no data loss to repair in {0}.', context), restoreOther);
    }
    const sources = groupByBackup(lost.filter(({ lastVerifiedBackup }) => !lastVerifiedBackup.isDamaged));
    if (sources.length === 0) throw new BackupError('archiveDamaged', describeUnrestorable(lost).join(' '));
    const warnings = [...doubts, ...describeUnrestorable(lost)];
    await restores.restoreInto(context, sources, { lost, warnings, catalog });
  };
}

/** Returns the warning about the lost streams that have no good backup from before the loss, if there are any. */
function describeUnrestorable(lost: readonly LostStream[]): string[] {
  const names = lost.flatMap(({ name, lastVerifiedBackup }) => (lastVerifiedBackup.isDamaged ? name : []));
  if (names.length === 0) return [];
  return [
    t(
      'The backups of {0} from before the loss are damaged or unverified. Run Verify Backup to see what is left of them.',
      formatFirstNames(names, 10),
    ),
  ];
}
