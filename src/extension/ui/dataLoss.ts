import type { FoundReset, StreamMismatch, StreamRepair } from '../../engine';
import { withProblemCount } from './describeFindings';
import { countOf, formatFirstNames, formatLostCount } from './format';
import { t } from './l10n';

const maxNames = 6;

/** The rest of the result of the backup that found a loss. */
interface BackupOutcome {
  /** Whether the backup itself has succeeded. Default: false. */
  isSuccess?: boolean;
  /** A sentence that replaces the one about the backups from before the loss. */
  conclusion?: string | undefined;
  /** Number of problems besides the loss. Default: 0. */
  otherProblems?: number;
}

/** A stream with an open loss. */
export type LostStream = { [Field in 'mismatch' | 'otherAccount' | 'configuration']?: StreamRepair[Field] | undefined };

/** The reason why a stream only seems to have lost data. */
interface Mismatch {
  kind: StreamMismatch['kind'] | 'otherAccount';
  text: string;
}

export function mismatchOf({ mismatch, otherAccount }: LostStream = {}): Mismatch | undefined {
  return otherAccount === undefined ? mismatch : { kind: 'otherAccount', text: otherAccount };
}

/** Returns the mismatch that explains all of these losses, if there is one. */
export function findCommonMismatch(lost: readonly LostStream[]): Mismatch | undefined {
  const mismatches = lost.flatMap((each) => mismatchOf(each) ?? []);
  return mismatches.find(({ kind }) => kind === 'otherServer' || mismatches.length === lost.length);
}

/** Formats the headline of a context's losses: `6 streams lost data` or `looks like another server`. */
export function formatLosses(lost: readonly LostStream[]): string {
  const mismatch = findCommonMismatch(lost);
  if (mismatch === undefined) return formatLostCount(lost.filter((each) => !mismatchOf(each)).length);
  if (mismatch.kind === 'otherAccount') return t('uses another account');
  return mismatch.kind === 'otherServer' ? t('looks like another server') : formatMismatchCount(lost.length);
}

/** Formats the heading above the losses of a recovery report. */
export function formatLossHeading(lost: readonly { repair?: LostStream | undefined }[]): string {
  return lost.every(({ repair }) => mismatchOf(repair))
    ? formatMismatchCount(lost.length)
    : formatLostCount(lost.length);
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

/** Returns the sentence about lost streams that have no good backup. */
export function describeLackOfBackups(lost: readonly LostStream[]): string {
  return lost.every(({ configuration }) => configuration !== undefined)
    ? t('Only the configuration was backed up, without messages.')
    : t('No good backup has the messages from before the loss.');
}

/**
 * Returns the two sentences that announce a data loss.
 *
 * @param backups Each lost stream's last backup from before the loss.
 */
export function describeDataLoss(
  context: string,
  backups: readonly (LostStream & { stream: string; messages: number; isDamaged?: boolean })[],
  { isSuccess = false, conclusion, otherProblems = 0 }: BackupOutcome = {},
): string {
  const lost = backups.filter((each) => !mismatchOf(each));
  const good = lost.filter(({ isDamaged }) => !isDamaged);
  const messages = countOf(
    good.reduce((sum, backup) => sum + backup.messages, 0),
    'message',
  );
  const remedy =
    good.length === 0
      ? describeLackOfBackups(backups)
      : t('The last good backups from before the loss have {0}.', messages);
  const names = formatFirstNames(
    lost.map(({ stream }) => stream),
    maxNames,
  );
  const mismatch = findCommonMismatch(backups);
  const [alone, afterSuccess] = mismatch
    ? [
        describeContextLosses(context, backups),
        t('The backup succeeded, but context {0} does not match its earlier backups.', context),
      ]
    : [
        t('{0} in {1}: {2}.', formatLosses(backups), context, names),
        t('The backup succeeded, but {0} in {1}: {2}.', formatLosses(backups), context, names),
      ];
  return `${withProblemCount(isSuccess ? afterSuccess : alone, otherProblems)} ${conclusion ?? mismatch?.text ?? remedy}`;
}

/** Returns the sentences that announce the data loss that a backup of one account has found. */
export function describeFoundLoss(context: string, resets: readonly FoundReset[], outcome?: BackupOutcome): string {
  const backups = resets.map(({ stream, messages, isVerified, mismatch, otherAccount }) => ({
    stream,
    messages,
    mismatch,
    otherAccount,
    isDamaged: !isVerified,
  }));
  return describeDataLoss(context, backups, outcome);
}
