import {
  adviseStoppingClients,
  describeKnownServer,
  describeOwnNameChange,
  isLongRestore,
  mayNeedUpdate,
  mayRemoveMessages,
  outlineStream,
  type PlannedStream,
} from '../../../../engine';
import { formatBytes, groupDigits } from '../../../../engine/helpers';
import type { ListView } from '../../../../webview/protocol/list';
import type { Note } from '../../../../webview/protocol/note';
import type { ReviewView, RowAction, RowView } from '../../../../webview/protocol/restoreReview';
import { countOf, formatFirstNames, formatStreamNameOrCount, joinNames, joinWithAnd } from '../../../ui/format';
import { t } from '../../../ui/l10n';
import { paginate } from '../../../ui/listView';
import { createNote, toDisplayText } from '../../../ui/texts/displayText';
import { arrangeNotes } from './arrangeNotes';
import { mayDiffer } from './describeDifferences';
import { describeFields } from './describeFields';
import { describeRow } from './describeRow';
import { sharedFields } from './parseReviewMessage';
import type { RowChoice } from './readChoices';
import { isRestorable, type RestoreReview } from './restoreReview';
import { isComparable, isSkippedAsUnchanged, isUpload, listActions } from './reviewRow';

/** Number of streams on one page. */
const pageSize = 50;

/** Maximum number of streams that are listed without a search field. */
const maxUnsearchedRows = 10;

const maxNames = 10;

/** Number of sentences next to the button, beyond which it leaves out the streams that do not change. */
const maxSentences = 3;

/** Builds everything that the review page displays. */
export function buildReviewView(review: RestoreReview): ReviewView {
  const { context, rows, refreshError, list } = review;
  const { shared, rows: listed } = arrangeNotes(review);
  const query = list.query.trim().toLowerCase();
  const matching = listed
    .filter(({ choice }) => choice.row.stream.toLowerCase().includes(query))
    .filter(({ choice }) => !list.hasOnlyDifferences || mayDiffer(review, choice.row))
    // An expanded row stays, because it has no warnings while the user edits it.
    .filter(({ choice, hasWarnings }) => !list.hasOnlyWarnings || hasWarnings || choice.row.isExpanded);
  const labels = { query: t('Find a stream'), onlyWarnings: t('Only with warnings or errors') };
  const { items: displayed, view: listView } = paginate(matching, list, pageSize, labels);
  const unseen = listed.flatMap((each) =>
    each.hasWarnings && !displayed.includes(each) ? each.choice.row.stream : [],
  );
  const { server, caution } = review.plannedTarget ?? {};
  const restorable = rows.flatMap((row) => review.planOf(row)?.planned ?? []).filter(isRestorable);
  const chosen = review.choices.flatMap(({ action, row }) => (action === 'skip' ? [] : row));
  const names = formatStreamNameOrCount((chosen.length > 0 ? chosen : rows).map(({ stream }) => stream));
  const stop = adviseStoppingClients(restorable);
  return {
    revision: review.revision,
    title: toDisplayText(
      isCopy(review) ? t('Copy {0} into {1}', names, context) : t('Restore {0} into {1}', names, context),
    ),
    subtitles: [
      t('From {0}.', joinWithAnd([...new Set(rows.map(({ from }) => from.name))])),
      t('Target: {0}.', server === undefined ? context : describeKnownServer(server)),
    ].map(toDisplayText),
    notes: [
      ...(refreshError === undefined ? [] : [createNote('error', refreshError.message)]),
      ...describeNameChanges(review),
      ...describeLateChanges(review),
      ...(stop === undefined ? [] : [createNote('warning', stop)]),
      ...review.warnings.map((text) => createNote('warning', text)),
      ...shared.map(({ severity, text }) => createNote(severity, text)),
      ...(caution !== undefined && isLongRestore(restorable) ? [createNote('info', caution)] : []),
      ...describeOtherStreams(review),
      ...explainActions(review),
      ...(unseen.length === 0
        ? []
        : [
            createNote(
              'warning',
              t('The warnings or errors of {0} are not on this page.', formatStreamNameOrCount(unseen)),
            ),
          ]),
    ],
    columns: [
      t('Stream'),
      t('Action'),
      t('Now on the server'),
      isCopy(review) ? t('To copy') : t('In the backup'),
      t('Messages to remove'),
      t('Effect on consumers'),
    ],
    rows: [...(rows.length > 1 ? [describeAllRow(review)] : []), ...displayed.map((row) => describeRow(review, row))],
    ...(rows.length > maxUnsearchedRows && {
      list: { ...listView, onlyDifferences: describeDifferenceFilter(review) },
    }),
    ...summarizeReview(review),
    refreshLabel: t('Refresh'),
    isLocked: review.phase === 'confirming',
  };
}

function isCopy({ rows }: RestoreReview): boolean {
  return rows.every(({ from }) => from.passing);
}

/** Describes the filter for streams that differ. It has their number once every stream has been compared. */
function describeDifferenceFilter(review: RestoreReview): ListView['onlyDifferences'] {
  const isChecked = review.list.hasOnlyDifferences === true;
  const rows = review.rows.filter((row) => isComparable(row, review.target.streams));
  if (rows.length === 0 && !isChecked) return undefined;
  const isComplete = rows.every((row) => {
    const differences = review.comparisons.find(row);
    return differences !== undefined && differences.problem === undefined;
  });
  const count = groupDigits(rows.filter((row) => mayDiffer(review, row)).length);
  return {
    label: isComplete
      ? t('Only with configuration differences ({0})', count)
      : t('Only with configuration differences'),
    isChecked,
  };
}

/** Warns of a backup from a server with another name, even if nothing is planned yet. A repair has its own cautions. */
function describeNameChanges({ context, rows, target }: RestoreReview): Note[] {
  const manifests = new Set(rows.flatMap(({ manifest, repair }) => (repair === undefined && manifest) || []));
  const texts = [...manifests].flatMap((manifest) => describeOwnNameChange(manifest, context, target.deployment) ?? []);
  return [...new Set(texts)].map((text) => createNote('warning', text));
}

function describeLateChanges({ lateChanges, unchangedRows, phase }: RestoreReview): Note[] {
  if (lateChanges.length === 0 || phase !== 'editing') return [];
  const skipped = new Set(unchangedRows.map(({ stream }) => stream));
  const changed = lateChanges.filter((name) => !skipped.has(name));
  const text =
    changed.length === 0
      ? t('Nothing was restored yet, because the comparison with the backup failed temporarily. Try again.')
      : t(
          'Nothing was restored yet, because {0} can no longer be skipped as unchanged. Review the new plan.',
          formatFirstNames(changed, maxNames),
        );
  return [createNote('warning', text)];
}

/** Names the streams that a replace of all streams does not take back, because the backups lack them. */
function describeOtherStreams({ rows, target, actionForAll }: RestoreReview): Note[] {
  const replacesAll = actionForAll === 'replace' || rows.some(({ skipsIfUnchanged }) => skipsIfUnchanged);
  if (!replacesAll || rows.some(({ from, repair }) => from.passing ?? repair)) return [];
  const backups = [...new Set(rows.map(({ backupStreams }) => backupStreams))];
  const names = [...target.streams.keys()].filter((name) => backups.every((each) => each?.has(name) === false));
  const list = formatFirstNames(names, maxNames);
  const text =
    names.length === 1
      ? t('{0} is not in the backup, and is kept on the server.', list)
      : t('These streams are not in the backup, and are kept on the server: {0}.', list);
  return names.length === 0 ? [] : [createNote('info', text)];
}

/** Explains the actions for existing streams if there is nothing to restore without one of them. */
function explainActions({ choices, target }: RestoreReview): Note[] {
  const isUndecided = choices.every(({ row, action, name }) => {
    const existing = target.streams.get(name);
    return action === 'skip' && existing !== undefined && !existing.isLost && !isSkippedAsUnchanged(row);
  });
  const text = t(
    '"Merge" adds the messages that a stream lacks. "Restore under a new name" keeps the existing stream. "Replace" backs it up first, and rolls it back if the restore fails. "Update configuration only" changes its settings, and restores no messages.',
  );
  return isUndecided ? [createNote('info', text)] : [];
}

/** Describes the row that changes every stream, including those that the search hides. */
function describeAllRow(review: RestoreReview): RowView {
  const offered = new Set(review.rows.flatMap((row) => listActions(row, review.target.streams)));
  const labels: [RowAction, string][] = [
    ['restore', t('Restore missing streams')],
    ['merge', t('Merge existing streams')],
    ['replace', t('Replace existing streams')],
    ['replaceEmpty', t('Replace empty streams')],
    ['update', t('Update configurations only')],
    ['skip', t('Skip all streams')],
  ];
  const options = labels.flatMap(([value, label]) => (offered.has(value) ? { value, label } : []));
  const uploads = review.choices.filter(({ action }) => isUpload(action));
  const isExpanded = review.isAllExpanded && uploads.length > 0;
  return {
    id: 'all',
    name: t('All streams'),
    newName: '',
    action: {
      label: t('Action for all streams'),
      value: options.find(({ value }) => value === review.actionForAll)?.value ?? '',
      options: [{ value: '', label: t('Set for all…') }, ...options],
    },
    cells: [],
    notes: [],
    links: [],
    ...(uploads.length > 0 && { toggle: { text: t('Options'), label: t('Options for all streams'), isExpanded } }),
    fields: isExpanded ? describeFields(review, uploads, sharedFields) : [],
  };
}

/** Builds the button and the text next to it. The text covers all rows, including those that are not displayed. */
function summarizeReview(review: RestoreReview): Pick<ReviewView, 'status' | 'button'> {
  const actions = new Set(review.choices.map(({ action }) => action));
  const isDestructive = review.choices.some(({ action, row }) => {
    const planned = review.planOf(row)?.planned;
    // A repair keeps the consumers and subjects of an empty stream.
    if (action === 'replaceEmpty' && row.repair) return planned !== undefined && mayRemoveMessages(planned);
    return (action === 'replace' || action === 'replaceEmpty') && planned?.action !== 'refused';
  });
  const isUpdateOnly = actions.has('update') && ![...actions].some(isUpload);
  // The button of a repair keeps the name of its command, whichever method each stream needs.
  const isRepair = review.rows.some(({ repair }) => repair !== undefined);
  const isMergeOnly = !isRepair && actions.has('merge') && [...actions].filter(isUpload).length === 1;
  const harmless = isUpdateOnly
    ? t('Preview Changes')
    : isMergeOnly
      ? t('Merge')
      : isCopy(review)
        ? t('Copy')
        : t('Restore');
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
  if (review.unchangedRows.length === choices.length)
    return t(
      'There is nothing to restore, because the selected streams equal their backup. To replace a stream anyway, choose "Replace" in its row.',
    );
  const existing = namesOf(({ name }) => target.streams.has(name));
  if (existing.length < choices.length) return t('Every stream is skipped. Choose an action.');
  return existing.length === 1
    ? t('{0} already exists in {1}. Choose an action.', existing.join(''), context)
    : t('All streams already exist in {0}. Choose an action.', context);
}

function describePlan(review: RestoreReview): string {
  const planned = review.rows.flatMap((row) => review.planOf(row)?.planned ?? []);
  const restorable = planned.filter(({ action }) => action === 'restore' || action === 'replace');
  const skipped = review.choices.filter(({ row, action }) => action === 'skip' && !isSkippedAsUnchanged(row));
  const updates = Map.groupBy(
    review.choices.filter(({ action }) => action === 'update'),
    ({ row }) => mayNeedUpdate(review.comparisons.find(row)),
  );
  const replaced = restorable.filter(({ action }) => action === 'replace');
  const removals = replaced.flatMap(({ replaces }) => replaces?.lostMessages || []);
  const total = removals.reduce((sum, count) => sum + count, 0);
  // The row of a single stream has the figure, unless the search or the paging can hide that row.
  const needsTotal = removals.length > (review.rows.length > maxUnsearchedRows ? 0 : 1);
  const about = (streams: readonly (string | { name: string })[], describe: (names: string) => string) =>
    streams.length === 0
      ? []
      : describe(formatStreamNameOrCount(streams.map((each) => (typeof each === 'string' ? each : each.name))));
  // Name a few streams even if there are several, because the sentences distinguish how each is deleted.
  const aboutDeleted = (streams: readonly PlannedStream[], describe: (names: string) => string) =>
    streams.length === 0 || streams.length > 3
      ? about(streams, describe)
      : describe(joinNames(streams.map(({ name }) => name)));
  const effects = [
    aboutDeleted(
      replaced.filter(({ unanswered }) => unanswered),
      (names) => t('This deletes {0} on the server. No backup will be taken.', names),
    ),
    aboutDeleted(
      replaced.filter(({ emptyOriginal }) => emptyOriginal !== undefined),
      (names) => t('This recreates {0} on the server, without a safety backup and only if still empty.', names),
    ),
    aboutDeleted(
      replaced.filter(({ unanswered, emptyOriginal }) => !unanswered && emptyOriginal === undefined),
      (names) => t('This deletes {0} on the server, after a safety backup.', names),
    ),
    needsTotal ? t('Up to {0} will then exist only in a safety backup.', countOf(total, 'message')) : [],
    about(
      planned.filter(({ action }) => action === 'refused'),
      (names) => t('{0} cannot be restored.', names),
    ),
    about(
      planned.filter((each) => each.merge !== undefined && isRestorable(each)),
      (names) => t('{0} will be merged, which keeps the current messages.', names),
    ),
    restorable.length === 0 ? [] : describeUploads(restorable, isCopy(review)),
    about(updates.get(true) ?? [], (names) =>
      t('The configuration changes to {0} are shown in a separate plan.', names),
    ),
  ].flat();
  // The rows show these too.
  const unaffected = [
    about(
      planned.filter((each) => each.action === 'skip' && each.merge !== undefined && !isRestorable(each)),
      (names) => t('The backup has nothing to add to {0}.', names),
    ),
    about(updates.get(false) ?? [], (names) => t('There is nothing to update in {0}.', names)),
    about(
      review.unchangedRows.map(({ stream }) => stream),
      (names) => t('{0} will be skipped as unchanged.', names),
    ),
    about(skipped, (names) => t('{0} will be skipped.', names)),
  ].flat();
  return [...effects, ...unaffected].slice(0, Math.max(effects.length, maxSentences)).join(' ');
}

function describeUploads(streams: readonly PlannedStream[], areCopied: boolean): string[] {
  const messages = streams.reduce((sum, each) => sum + outlineStream(each).returning, 0);
  const bytes = streams.reduce((sum, { expected }) => sum + expected.bytes, 0);
  const names = formatStreamNameOrCount(streams.map(({ name }) => name));
  if (areCopied)
    return [
      t(
        '{0} will be copied: {1}, {2}, and any that arrive until you confirm.',
        names,
        countOf(messages, 'message'),
        formatBytes(bytes),
      ),
    ];
  return [
    t('{0} will be restored: {1}, {2}.', names, countOf(messages, 'message'), formatBytes(bytes)),
    ...(streams.some(({ upload }) => upload?.source.isManifestUnreadable)
      ? [t('The backup could not be checked against its manifest.')]
      : []),
  ];
}
