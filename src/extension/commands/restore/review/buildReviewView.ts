import { describeClientRestart, describeKnownServer } from '../../../../engine';
import type { Note } from '../../../../webview/protocol/note';
import type { ReviewView, RowAction, RowView } from '../../../../webview/protocol/restoreReview';
import { formatStreamNameOrCount, joinWithAnd } from '../../../ui/format';
import { t } from '../../../ui/l10n';
import { paginate } from '../../../ui/listView';
import { describeFields } from './describeFields';
import { arrangeNotes } from './arrangeNotes';
import { describeRow } from './describeRow';
import { createNote, toDisplayText } from '../../../ui/texts/displayText';
import { sharedFields } from './parseReviewMessage';
import { isRestorable, type RestoreReview } from './restoreReview';
import { isUpload, listActions } from './reviewRow';
import { summarizeReview } from './summarizeReview';

/** Number of streams on one page. */
const pageSize = 50;

/** Maximum number of streams that are listed without a search field. */
const maxUnsearchedRows = 10;

/** Builds everything that the review page displays. */
export function buildReviewView(review: RestoreReview): ReviewView {
  const { context, rows, refreshError, list } = review;
  const { shared, rows: listed } = arrangeNotes(review);
  const query = list.query.trim().toLowerCase();
  const matching = listed
    .filter(({ choice }) => choice.row.stream.toLowerCase().includes(query))
    // An expanded row stays, because it has no warnings while the user edits it.
    .filter(({ choice, hasWarnings }) => !list.hasOnlyWarnings || hasWarnings || choice.row.isExpanded);
  const labels = { query: t('Find a stream'), onlyWarnings: t('Only with warnings or errors') };
  const { items: displayed, view: listView } = paginate(matching, list, pageSize, labels);
  const unseen = listed.flatMap((each) =>
    each.hasWarnings && !displayed.includes(each) ? each.choice.row.stream : [],
  );
  const { server, caution } = review.plannedTarget ?? {};
  const restart = describeClientRestart(rows.flatMap((row) => review.planOf(row)?.planned ?? []).filter(isRestorable));
  return {
    revision: review.revision,
    title: toDisplayText(t('Restore {0} into {1}', formatStreamNameOrCount(rows.map(({ stream }) => stream)), context)),
    subtitles: [
      t('From {0}.', joinWithAnd([...new Set(rows.map(({ from }) => from.name))])),
      t('Target: {0}.', server === undefined ? context : describeKnownServer(server)),
    ].map(toDisplayText),
    notes: [
      ...(refreshError === undefined ? [] : [createNote('error', refreshError.message)]),
      ...review.warnings.map((text) => createNote('warning', text)),
      ...shared.map(({ severity, text }) => createNote(severity, text)),
      ...[restart, caution].flatMap((text) => (text === undefined ? [] : createNote('info', text))),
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
      t('In the backup'),
      t('Messages to remove'),
      t('Effect on consumers'),
    ],
    rows: [...(rows.length > 1 ? [describeAllRow(review)] : []), ...displayed.map((row) => describeRow(review, row))],
    ...(rows.length > maxUnsearchedRows && { list: listView }),
    ...summarizeReview(review),
    refreshLabel: t('Refresh'),
    isLocked: review.phase === 'confirming',
  };
}

/** Explains the actions for existing streams if there is nothing to restore without one of them. */
function explainActions({ choices, target }: RestoreReview): Note[] {
  const isUndecided = choices.every(({ action, name }) => {
    const existing = target.streams.get(name);
    return action === 'skip' && existing !== undefined && !existing.isLost;
  });
  const text = t(
    '"Merge" adds the messages that a stream lacks. "Restore under a new name" keeps the existing stream. "Replace" backs it up first, and rolls it back if the restore fails.',
  );
  return isUndecided ? [createNote('info', text)] : [];
}

/** Describes the row that changes every stream, including those that the search hides. */
function describeAllRow(review: RestoreReview): RowView {
  const offered = new Set(review.rows.flatMap((row) => listActions(row, review.target.streams)));
  const labels: [RowAction, string][] = [
    ['restore', t('Restore missing streams')],
    ['replaceEmpty', t('Replace empty streams')],
    ['merge', t('Merge existing streams')],
    ['replace', t('Replace existing streams')],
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
