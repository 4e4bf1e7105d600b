import type { PlannedStream } from '../../../../engine';
import { formatBytes } from '../../../../engine/helpers';
import type { ReviewView } from '../../../../webview/protocol/restoreReview';
import { countOf, formatStreamNameOrCount, joinNames } from '../../../ui/format';
import { t } from '../../../ui/l10n';
import { toDisplayText } from '../../../ui/texts/displayText';
import type { RowChoice } from './readChoices';
import type { RestoreReview } from './restoreReview';
import { isUpload } from './reviewRow';

/** Builds the button and the text next to it. The text covers all rows, including those that are not displayed. */
export function summarizeReview(review: RestoreReview): Pick<ReviewView, 'status' | 'button'> {
  const actions = new Set(review.choices.map(({ action }) => action));
  const isDestructive = review.choices.some(
    ({ action, row }) =>
      (action === 'replace' || action === 'replaceEmpty') && review.planOf(row)?.planned?.action !== 'refused',
  );
  const isUpdateOnly = actions.has('update') && ![...actions].some(isUpload);
  const isMergeOnly = actions.has('merge') && !actions.has('restore') && !actions.has('rename');
  const harmless = isUpdateOnly ? t('Preview Changes') : isMergeOnly ? t('Merge') : t('Restore');
  const label = isDestructive ? t('Delete and Replace') : harmless;
  return {
    status: {
      text: toDisplayText(describeObstacle(review) ?? describePlan(review)),
      isBusy: review.phase === 'refreshing' || review.planner.pendingCount > 0,
    },
    button: { label, isEnabled: review.canRun, isDestructive },
  };
}

/** Returns the reason why there is no plan to run, if there is one. */
function describeObstacle(review: RestoreReview): string | undefined {
  const { choices, planner, phase, context, target } = review;
  const namesOf = (isListed: (choice: RowChoice) => boolean) => choices.filter(isListed).map(({ row }) => row.stream);
  if (phase === 'refreshing') return t('Reading the streams of {0}…', context);
  const invalid = namesOf(({ errors }) => Object.keys(errors).length > 0);
  if (invalid.length > 0) return t('Correct the options of {0}.', formatStreamNameOrCount(invalid));
  if (planner.pendingCount > 0)
    return t('Verifying the backup and planning {0}…', countOf(planner.pendingCount, 'stream'));
  const failed = namesOf(({ row }) => review.planOf(row)?.error !== undefined);
  if (failed.length > 0)
    return t('There is no plan for {0}. Fix the error, then refresh.', formatStreamNameOrCount(failed));
  if (choices.some(({ action }) => action !== 'skip')) return undefined;
  const existing = namesOf(({ name }) => target.streams.has(name));
  if (existing.length < choices.length) return t('Every stream is skipped. Choose an action.');
  return existing.length === 1
    ? t('{0} already exists in {1}. Choose an action.', existing.join(''), context)
    : t('All streams already exist in {0}. Choose an action.', context);
}

function describePlan(review: RestoreReview): string {
  const planned = review.rows.flatMap((row) => review.planOf(row)?.planned ?? []);
  const restorable = planned.filter(({ action }) => action === 'restore' || action === 'replace');
  const namesWith = (wanted: string) => review.choices.flatMap(({ action, name }) => (action === wanted ? name : []));
  const replaced = restorable.filter(({ action }) => action === 'replace');
  const lost = replaced.reduce((sum, { replaces }) => sum + (replaces?.lostMessages ?? 0), 0);
  const about = (streams: readonly (string | PlannedStream)[], describe: (names: string) => string) =>
    streams.length === 0
      ? []
      : describe(formatStreamNameOrCount(streams.map((each) => (typeof each === 'string' ? each : each.name))));
  // Name a few streams even if there are several, because the sentences distinguish how each is deleted.
  const aboutDeleted = (streams: readonly PlannedStream[], describe: (names: string) => string) =>
    streams.length === 0 || streams.length > 3
      ? about(streams, describe)
      : describe(joinNames(streams.map(({ name }) => name)));
  return [
    aboutDeleted(
      replaced.filter(({ unanswered }) => unanswered),
      (names) => t('This deletes {0} on the server. No backup will be taken.', names),
    ),
    aboutDeleted(
      replaced.filter(({ emptyOriginal }) => emptyOriginal !== undefined),
      (names) => t('This deletes {0} on the server, without a safety backup and only if still empty.', names),
    ),
    aboutDeleted(
      replaced.filter(({ unanswered, emptyOriginal }) => !unanswered && emptyOriginal === undefined),
      (names) => t('This deletes {0} on the server, after a safety backup.', names),
    ),
    lost === 0 ? [] : t('Up to {0} will then exist only in a safety backup.', countOf(lost, 'message')),
    about(
      planned.filter(({ action }) => action === 'refused'),
      (names) => t('{0} cannot be restored.', names),
    ),
    about(
      planned.filter(({ action }) => action === 'merge'),
      (names) => t('{0} will be merged, which keeps the current messages.', names),
    ),
    about(
      planned.filter(({ action, merge }) => action === 'skip' && merge !== undefined),
      (names) => t('The backup has nothing to add to {0}.', names),
    ),
    restorable.length === 0 ? [] : describeUploads(restorable),
    about(namesWith('update'), (names) => t('The configuration changes to {0} are shown in a separate plan.', names)),
    about(namesWith('skip'), (names) => t('{0} will be skipped.', names)),
  ]
    .flat()
    .join(' ');
}

function describeUploads(streams: readonly PlannedStream[]): string[] {
  const messages = streams.reduce((sum, { expected }) => sum + expected.messages, 0);
  const bytes = streams.reduce((sum, { expected }) => sum + expected.bytes, 0);
  const names = formatStreamNameOrCount(streams.map(({ name }) => name));
  return [
    t('{0} will be restored: {1}, {2}.', names, countOf(messages, 'message'), formatBytes(bytes)),
    streams.some(({ upload }) => upload?.source.isManifestUnreadable)
      ? t('The backup could not be checked against its manifest.')
      : t('The backup is verified.'),
  ];
}
