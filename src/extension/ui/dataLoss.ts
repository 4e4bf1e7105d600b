import type { FoundReset } from '../../engine';
import { withProblemCount } from './describeFindings';
import { countOf, formatLostCount } from './format';
import { t } from './l10n';

/** The rest of the result of the backup that found a loss. */
interface BackupOutcome {
  /** A sentence that replaces the one about the backups from before the loss. */
  conclusion?: string | undefined;
  /** Number of problems besides the loss. Default: 0. */
  otherProblems?: number;
}

/**
 * Returns the two sentences that announce a data loss.
 *
 * @param backups Each lost stream's last backup from before the loss.
 */
export function describeDataLoss(
  context: string,
  backups: readonly { messages: number; isDamaged?: boolean }[],
  { conclusion, otherProblems = 0 }: BackupOutcome = {},
): string {
  const good = backups.filter(({ isDamaged }) => !isDamaged);
  const messages = countOf(
    good.reduce((sum, backup) => sum + backup.messages, 0),
    'message',
  );
  const remedy =
    good.length === 0
      ? t('The backups from before the loss are damaged or unverified.')
      : t('The last good backups from before the loss have {0}.', messages);
  const loss = t('{0} in {1}.', formatLostCount(backups.length), context);
  return `${withProblemCount(loss, otherProblems)} ${conclusion ?? remedy}`;
}

/** Returns the sentences that announce the data loss that a backup of one account has found. */
export function describeFoundLoss(context: string, resets: readonly FoundReset[], outcome?: BackupOutcome): string {
  const backups = resets.map(({ messages, isVerified }) => ({ messages, isDamaged: !isVerified }));
  return describeDataLoss(context, backups, outcome);
}
