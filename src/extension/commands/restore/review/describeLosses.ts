import type { VerifiedBackup } from '../../../../engine';
import { countOf, describeTime, describeTimestamp, formatFirstNames } from '../../../ui/format';
import { t } from '../../../ui/l10n';
import type { RowChoice } from './readChoices';
import { isUpload, type ExistingStream, type ReviewRow } from './reviewRow';

const maxNames = 10;

/** Returns the advice for a server that only failed to load the streams that the review would create. */
export function describeOverwriteRisk(choices: readonly RowChoice[]): string[] {
  if (!choices.some(({ row, action }) => action === 'restore' && row.loss !== undefined)) return [];
  return [
    t(
      "If the server's disk may still have the missing streams, copy its data directory first. A restore can overwrite their files.",
    ),
  ];
}

/** Explains why a lost stream is skipped by default, and what happens to the messages that it has now. */
export function describeLoss({ row, action }: RowChoice, existing: ExistingStream | undefined): string[] {
  const { loss } = row;
  if (loss === undefined) return [];
  const count = existing?.state?.messages ?? 0;
  const messages = countOf(count, 'message');
  const sentences = [
    loss.isOld && t('This is an earlier loss, from {0}, so it is skipped by default.', describeTime(loss.seenAt)),
    count > 0 &&
      action === 'replace' &&
      t(
        'The stream has {0} now, which Replace moves to a safety backup. To keep both versions on the server, restore under a new name.',
        messages,
      ),
    count > 0 &&
      (action === 'skip' || action === 'rename') &&
      t('The stream keeps its {0}, and its data loss stays open.', messages),
    action === 'update' && t("The stream's data loss stays open."),
  ];
  return sentences.filter((sentence) => sentence !== false);
}

/** Names the streams that have a warning of {@link describeOtherBackups}, because their rows can be out of view. */
export function summarizeOtherBackups(choices: readonly RowChoice[]): string[] {
  const affected = choices.filter(({ row, action }) => isUpload(action) && describeOtherBackups(row).length > 0);
  if (affected.length === 0 || choices.length === 1) return [];
  const names = formatFirstNames(
    affected.map(({ row }) => row.stream),
    maxNames,
  );
  return [t('Other backups have messages of {0} that this restore leaves out. The details are below.', names)];
}

/** Returns a warning for each other backup with messages that the row's backup lacks. */
export function describeOtherBackups({ otherBackups }: ReviewRow): string[] {
  const { beforeLosses = [], safety, salvaged } = otherBackups ?? {};
  const timeOf = ({ takenAt }: VerifiedBackup) => describeTimestamp(takenAt);
  const sentences = [
    ...beforeLosses.map((backup) =>
      t(
        'The backup taken at {0} has {1} from before a data loss that this restore does not repair.',
        timeOf(backup),
        countOf(backup.messages, 'message'),
      ),
    ),
    safety &&
      t(
        'The safety backup taken at {0} has newer messages, up to sequence {1}. To use it instead, restore it from the Backups view.',
        timeOf(safety),
        safety.lastSeq,
      ),
    salvaged &&
      t(
        'The set that was salvaged at {0} has newer messages, up to sequence {1}. To use it instead, restore it from the Backups view.',
        timeOf(salvaged),
        salvaged.lastSeq,
      ),
  ];
  return sentences.filter((sentence) => sentence !== undefined);
}
