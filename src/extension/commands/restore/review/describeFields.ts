import { bucketOf, groupDigits } from '../../../../engine/helpers';
import type { FieldName, FieldView } from '../../../../webview/protocol/restoreReview';
import { describeTimestamp, formatFirstNames } from '../../../ui/format';
import { t } from '../../../ui/l10n';
import { sanitizeName } from '../../../ui/sanitize';
import { toDisplayText } from '../../../ui/texts/displayText';
import { sharedFields } from './parseReviewMessage';
import type { RowChoice } from './readChoices';
import type { RestoreReview } from './restoreReview';
import { configOf, defaultSubjectsOf, hasNameField, isRenamedBucket } from './reviewRow';

/** Maximum number of clusters or tags that a hint lists. */
const maxSuggestions = 8;

const standaloneValues: Partial<Record<FieldName, string>> = { replicas: '1', cluster: '', tags: '' };

const labels: Readonly<Record<FieldName, string>> = {
  name: t('Name'),
  subjects: t('Subjects to listen on'),
  until: t('Point in time'),
  filter: t('Subjects to restore'),
  nextSequence: t('Next sequence'),
  replicas: t('Replicas'),
  cluster: t('Cluster'),
  tags: t('Server tags'),
  outputs: t('Outputs'),
  config: t('Other configuration fields'),
};

/** The names that the engine's messages use for its options while the review shows them. */
export const optionLabels: ReadonlyMap<string, string> = new Map(
  Object.entries({ ...labels, renameTo: labels.name, subjects: labels.filter, 'config.subjects': labels.subjects }).map(
    ([option, label]) => [option, `"${label}"`],
  ),
);

/** The field that each option of the engine's errors refers to. */
const fieldsByOption: Partial<Record<string, FieldName>> = {
  renameTo: 'name',
  subjects: 'subjects',
  replicas: 'replicas',
  cluster: 'cluster',
  tags: 'tags',
  until: 'until',
  config: 'config',
};

/** Returns the field that the engine rejected when it planned a row, with the reason. */
export function findPlanFieldError(review: RestoreReview, { row }: RowChoice): [FieldName, string] | undefined {
  const { option = '', message = '' } = review.planOf(row)?.error ?? {};
  const field = fieldsByOption[option];
  return field && [field, message];
}

/** Describes the fields of one row. */
export function describeRowFields(review: RestoreReview, choice: RowChoice): FieldView[] {
  const { row, name, action } = choice;
  const own: FieldName[] = [
    ...(hasNameField(row, review.target.streams) ? (['name'] as const) : []),
    ...(action === 'merge' || isRenamedBucket(row, name) ? [] : (['subjects'] as const)),
  ];
  return describeFields(review, [choice], [...own, ...sharedFields]);
}

/** Describes fields that apply to the given rows. A field is empty if the rows have different values. */
export function describeFields(
  review: RestoreReview,
  choices: readonly RowChoice[],
  names: readonly FieldName[],
): FieldView[] {
  const hasOutputs = choices.some(({ row }) => (row.typed.outputs ?? row.plannedOutputs) !== undefined);
  const isStandalone = review.plannedTarget !== undefined && review.plannedTarget.server.clusterName === undefined;
  return names.flatMap((name) => {
    if (name === 'outputs' && !hasOutputs) return [];
    const values = new Set(choices.flatMap((choice) => readValue(review, choice, name) ?? []));
    const [value = ''] = values.size === 1 ? values : [];
    const error = choices.map((choice) => findError(review, choice, name)).find((each) => each !== undefined);
    // A standalone server needs these fields only to undo what the backup of a cluster specifies.
    const isEdited = choices.some(
      ({ row, fittedReplicas }) => row.typed[name] !== undefined || (name === 'replicas' && fittedReplicas),
    );
    if (isStandalone && values.size === 1 && value === standaloneValues[name] && !isEdited) return [];
    const field = describeField(review, name, value, choices);
    const mixed = t('Differs between streams');
    return {
      ...field,
      name,
      label: labels[name],
      value,
      ...(values.size > 1 && { placeholder: mixed }),
      ...(values.size > 1 && field.options && { options: [{ value: '', label: mixed }, ...field.options] }),
      ...(error !== undefined && { error: toDisplayText(error) }),
    };
  });
}

function findError(review: RestoreReview, choice: RowChoice, name: FieldName): string | undefined {
  const [field, message] = findPlanFieldError(review, choice) ?? [];
  return choice.errors[name] ?? (field === name ? message : undefined);
}

/** Returns what the user typed, or else the sanitized default. Undefined if the field does not apply to the row. */
function readValue(
  review: RestoreReview,
  { row, action, name: restoredName, fittedReplicas }: RowChoice,
  name: FieldName,
): string | undefined {
  const typed = row.typed[name];
  if (typed !== undefined && (typed !== '' || name !== 'replicas')) return typed;
  if (name === 'outputs') return row.plannedOutputs;
  // A merge keeps the configuration of the live stream.
  const live = action === 'merge' ? review.target.streams.get(row.stream)?.config : undefined;
  const { num_replicas: replicas, placement } = live ?? configOf(row);
  const defaults: Partial<Record<FieldName, string | number | string[] | undefined>> = {
    name: restoredName,
    nextSequence: 'auto',
    subjects: name === 'subjects' ? defaultSubjectsOf(row, review.target.streams) : [],
    replicas: fittedReplicas ?? (replicas || 1),
    cluster: placement?.cluster,
    tags: placement?.tags,
  };
  return sanitizeName([defaults[name] ?? []].flat().join(', '));
}

function describeField(
  review: RestoreReview,
  name: FieldName,
  value: string,
  choices: readonly RowChoice[],
): Omit<FieldView, 'name' | 'label' | 'value'> {
  switch (name) {
    case 'name': {
      const isBucket = choices.some(({ row }) => bucketOf(row.stream) !== undefined);
      const bucketHint = t('Keep the KV_ or OBJ_ prefix to get a usable bucket. Its subjects follow the name.');
      return { hint: isBucket ? bucketHint : '' };
    }
    case 'subjects':
      return {
        hint: t('For new messages, separated by commas. Restored messages keep their subjects.'),
      };
    case 'until':
      return {
        placeholder: t('End of the backup'),
        hint: describePositions(choices),
      };
    case 'filter':
      return {
        placeholder: t('All subjects'),
        hint: t('Filters, such as orders.eu.>, separated by commas. Messages on other subjects are dropped.'),
      };
    case 'nextSequence':
      return {
        placeholder: 'auto',
        hint: t(
          'With auto, followers and connected clients miss no new message. Enter backup to reuse the sequences after the backup, or a number.',
        ),
      };
    case 'replicas': {
      const options = [1, 2, 3, 4, 5].map((count) => ({ value: String(count), label: groupDigits(count) }));
      return { options, hint: value === '' ? '' : describeFaultTolerance(Number(value)) };
    }
    case 'cluster':
      return { placeholder: t('Any'), hint: describeSuggestions(review.target.clusters) };
    case 'tags':
      return { placeholder: t('None'), hint: describeSuggestions(listTags(review)) };
    case 'outputs':
      return {
        options: [
          { value: 'inactive', label: t('Disable outputs') },
          { value: 'active', label: t('Keep outputs active') },
        ],
        hint: t(
          'Active push consumers, republish and message schedules reach the applications of the original stream.',
        ),
      };
    case 'config':
      return {
        // Not translated: an example of JSON.
        placeholder: '{ "max_msgs": 1000, "storage": "memory" }',
        isMultiline: true,
        hint: t('A JSON object whose fields replace those in the backup. A null value removes a field.'),
      };
  }
}

/** Explains the point in time. For a single stream, the end of its backup is the example. */
function describePositions([first, ...others]: readonly RowChoice[]): string {
  const { last_seq: seq, last_ts: time, messages } = first?.row.backedUp?.state ?? {};
  if (others.length > 0 || typeof seq !== 'number' || typeof time !== 'string' || messages === 0)
    return t('The last local time or sequence to restore, such as 2026-11-23 10:00 or 1500.');
  const end = describeTimestamp(time);
  return toDisplayText(
    t('The last local time or sequence to restore. The backup ends at {0}, sequence {1}.', end, seq),
  );
}

/** Returns the tags that streams use. They stand in for the server tags, which a regular client cannot query. */
function listTags({ rows, target }: RestoreReview): string[] {
  const configs = [...rows.map(configOf), ...[...target.streams.values()].map(({ config }) => config)];
  return [...new Set(configs.flatMap((config) => config?.placement?.tags ?? []))].sort();
}

function describeSuggestions(names: readonly string[]): string {
  return names.length === 0 ? '' : toDisplayText(t('In use: {0}', formatFirstNames(names, maxSuggestions)));
}

function describeFaultTolerance(replicas: number): string {
  const toleratedFailures = replicas - (Math.floor(replicas / 2) + 1);
  if (toleratedFailures === 0) return t('Unavailable if any of its servers goes down.');
  return toleratedFailures === 1
    ? t('Stays available if one of its servers goes down.')
    : t('Stays available if {0} of its servers go down.', toleratedFailures);
}
