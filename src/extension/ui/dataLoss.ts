import type { FoundReset, StreamMismatch } from '../../engine';
import { withProblemCount } from './describeFindings';
import { countOf, formatFirstNames, formatLostCount } from './format';
import { t } from './l10n';

const maxNames = 6;

/** The rest of the result of the backup that found a loss. */
interface BackupOutcome {
  /** A sentence that replaces the one about the backups from before the loss. */
  conclusion?: string | undefined;
  /** Number of problems besides the loss. Default: 0. */
  otherProblems?: number;
}

/** A stream with an open loss. */
export interface LostStream {
  mismatch?: StreamMismatch | undefined;
}

/** Returns the mismatch that explains all of these losses, if there is one. */
export function findCommonMismatch(lost: readonly LostStream[]): StreamMismatch | undefined {
  const mismatches = lost.flatMap(({ mismatch }) => mismatch ?? []);
  return mismatches.find(({ kind }) => kind === 'otherServer' || mismatches.length === lost.length);
}

/** Formats the headline of a context's losses: `6 streams lost data` or `looks like another server`. */
export function formatLosses(lost: readonly LostStream[]): string {
  const mismatch = findCommonMismatch(lost);
  if (mismatch === undefined) return formatLostCount(lost.filter((each) => !each.mismatch).length);
  return mismatch.kind === 'otherServer' ? t('looks like another server') : formatMismatchCount(lost.length);
}

/** Formats the heading above the losses of a recovery report. */
export function formatLossHeading(lost: readonly { repair?: LostStream | undefined }[]): string {
  return lost.every(({ repair }) => repair?.mismatch) ? formatMismatchCount(lost.length) : formatLostCount(lost.length);
}

function formatMismatchCount(count: number): string {
  return t('{0} with mismatched backups', countOf(count, 'stream'));
}

/** Returns the sentence that announces a context's losses. */
export function describeContextLosses(context: string, lost: readonly LostStream[]): string {
  const mismatch = findCommonMismatch(lost);
  if (mismatch === undefined) return t('{0} in {1}.', formatLosses(lost), context);
  return t('Context {0} does not match its backups.', context);
}

/**
 * Returns the two sentences that announce a data loss.
 *
 * @param backups Each lost stream's last backup from before the loss.
 */
export function describeDataLoss(
  context: string,
  backups: readonly (LostStream & { stream: string; messages: number; isDamaged?: boolean })[],
  { conclusion, otherProblems = 0 }: BackupOutcome = {},
): string {
  const good = backups.filter(({ isDamaged, mismatch }) => !isDamaged && !mismatch);
  const messages = countOf(
    good.reduce((sum, backup) => sum + backup.messages, 0),
    'message',
  );
  const remedy =
    good.length === 0
      ? t('The backups from before the loss are damaged or unverified.')
      : t('The last good backups from before the loss have {0}.', messages);
  const names = formatFirstNames(
    backups.flatMap(({ stream, mismatch }) => (mismatch ? [] : stream)),
    maxNames,
  );
  const loss = findCommonMismatch(backups)
    ? describeContextLosses(context, backups)
    : t('{0} in {1}: {2}.', formatLosses(backups), context, names);
  return `${withProblemCount(loss, otherProblems)} ${conclusion ?? findCommonMismatch(backups)?.text ?? remedy}`;
}

/** Returns the sentences that announce the data loss that a backup of one account has found. */
export function describeFoundLoss(context: string, resets: readonly FoundReset[], outcome?: BackupOutcome): string {
  const backups = resets.map(({ stream, messages, isVerified, mismatch }) => ({
    stream,
    messages,
    mismatch,
    isDamaged: !isVerified,
  }));
  return describeDataLoss(context, backups, outcome);
}
