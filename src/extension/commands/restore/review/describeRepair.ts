import { groupBy, withFinalPeriod } from '../../../../engine/helpers';
import { countOf, formatFirstNames } from '../../../ui/format';
import { t } from '../../../ui/l10n';
import type { RowChoice } from './readChoices';
import { isUpload, type ExistingStream } from './reviewRow';

const maxNames = 10;

/** Returns the repair plan's reason for a row's default action, or else the effect of the user's own choice. */
export function describeRepair({ row: { repair }, action }: RowChoice, existing: ExistingStream | undefined): string[] {
  if (repair === undefined) return [];
  // The columns explain these two actions.
  if (action === 'restore' || action === 'replaceEmpty') return [];
  if (action === 'merge') return repair.action === 'merge' ? [repair.why] : [];
  if (action === 'skip' && repair.action === 'none') return [repair.why];
  const count = existing?.state?.messages ?? 0;
  if (action !== 'replace') return repair.loss === undefined ? [] : [t("The stream's data loss stays open.")];
  return count === 0
    ? []
    : [t('The stream has {0} now, which Replace moves to a safety backup.', countOf(count, 'message'))];
}

/** Returns each of the repair plan's cautions once, with the streams that it applies to. */
export function listCautions(choices: readonly RowChoice[]): string[] {
  const cautions = choices
    .filter(({ action }) => isUpload(action))
    .flatMap(
      ({ row: { stream, repair } }) =>
        repair?.cautions.map(({ text }) => ({ stream, text: withFinalPeriod(text) })) ?? [],
    );
  return [...groupBy(cautions, ({ text }) => text)].map(([text, group]) =>
    group.length === choices.length
      ? text
      : `${formatFirstNames(
          group.map(({ stream }) => stream),
          maxNames,
        )}: ${text}`,
  );
}

/** Names the streams for which other backups have further messages, because their rows can be out of view. */
export function summarizeOffers(choices: readonly RowChoice[]): string[] {
  const affected = choices.filter(
    ({ row, action }) => isUpload(action) && row.offers?.some(({ kind }) => kind !== 'regular'),
  );
  if (affected.length === 0 || choices.length === 1) return [];
  const names = formatFirstNames(
    affected.map(({ row }) => row.stream),
    maxNames,
  );
  return [t('Other backups have messages of {0} that this restore leaves out. The details are below.', names)];
}
