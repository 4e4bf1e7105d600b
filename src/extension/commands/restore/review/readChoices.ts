import {
  findEntityNameProblem,
  fitReplicas,
  parseNextSequence,
  type JsonObject,
  type MessageFilter,
  type RestoreOverrides,
  type RestoreRequest,
} from '../../../../engine';
import {
  isObject,
  isSubjectFilter,
  JsoncSyntaxError,
  parseJsonc,
  parseMessagePosition,
  RepeatedNameError,
} from '../../../../engine/helpers';
import type { FieldName, RowAction } from '../../../../webview/protocol/restoreReview';
import { t } from '../../../ui/l10n';
import type { StreamRequest } from './planBatches';
import {
  actionOf,
  configOf,
  defaultSubjectsOf,
  hasNameField,
  isRenamedBucket,
  isUpload,
  restoredNameOf,
  type ExistingStreams,
  type ReviewRow,
} from './reviewRow';

type FieldErrors = Partial<Record<FieldName, string>>;

/** The result of validating the choices in a row. */
export interface RowChoice {
  row: ReviewRow;
  action: RowAction;
  /** Name that the stream is restored under. */
  name: string;
  errors: FieldErrors;
  /** The number of replicas that the target requires instead of the backup's, unless the user has chosen one. */
  fittedReplicas?: number | undefined;
  /** Undefined if the row uploads nothing or has an invalid field. */
  request?: StreamRequest;
}

const existingModes: Partial<Record<RowAction, RestoreRequest['existing']>> = {
  merge: 'merge',
  replace: 'replace',
  replaceEmpty: 'replace-empty',
};

/** Configuration fields that have their own input. */
const fieldsWithInput = ['name', 'subjects', 'num_replicas'];

/** Validates the fields of all rows, and builds the request of each valid row. */
export function readChoices(rows: readonly ReviewRow[], existing: ExistingStreams, isStandalone = false): RowChoice[] {
  const choices = rows.map((row) => {
    const action = actionOf(row, existing);
    // A merge keeps the configuration of the existing stream.
    const usesBackupReplicas = isUpload(action) && action !== 'merge' && !row.typed.replicas;
    const fittedReplicas = usesBackupReplicas ? fitReplicas(configOf(row), isStandalone) : undefined;
    return { row, action, name: restoredNameOf(row, existing), fittedReplicas };
  });
  const byName = Map.groupBy(
    choices.filter(({ action }) => isUpload(action)),
    ({ name }) => name,
  );
  return choices.map((choice) => {
    const { row, action, name } = choice;
    if (!isUpload(action)) return { ...choice, errors: {} };
    const errors: FieldErrors = {};
    const isShared = (byName.get(name)?.length ?? 0) > 1;
    const nameError = hasNameField(row, existing) ? findNameError(row, name, existing, isShared) : undefined;
    if (nameError !== undefined) errors.name = nameError;
    const overrides = readOverrides(row, name, existing, errors);
    if (choice.fittedReplicas !== undefined) overrides.replicas = choice.fittedReplicas;
    const filter = readFilter(row, errors);
    const nextSequence = readNextSequence(row, errors);
    if (Object.keys(errors).length > 0) return { ...choice, errors };
    const isPlannedAction = action === row.repair?.actionIfNamed;
    // A replace that the user chooses instead must keep the order of a repair too.
    const isRepair = isPlannedAction || (action === 'replace' && row.repair !== undefined);
    const followsPlan =
      isPlannedAction && name === row.stream && row.from.source === row.repair?.backup?.directory && !filter;
    const isFixed = row.preset.as !== undefined;
    const defaultInactive = isFixed ? false : 'copiesInSameAccount';
    const fromMirror = action === 'merge' || action === 'restore' ? row.preset.fromMirror : undefined;
    const options: StreamRequest['options'] = {
      source: row.from.source,
      existing: existingModes[action] ?? 'fail',
      overrides,
      inactive: row.typed.outputs === undefined ? defaultInactive : row.typed.outputs === 'inactive',
      // A promoted mirror already has the subjects of the bucket whose name it gets.
      renameBuckets: !isFixed,
      ...(isRepair && { isRepair: true }),
      ...(filter && { filter }),
      ...(nextSequence && { nextSequence }),
      ...(fromMirror !== undefined && { existing: 'merge', fromMirror }),
    };
    const config = { ...configOf(row), ...overrides.config };
    return {
      ...choice,
      errors,
      request: { id: row.id, stream: row.stream, name, config, options, ...(followsPlan && { repair: row.repair }) },
    };
  });
}

/** Splits a list whose items are separated by commas or spaces. */
export function splitList(text: string): string[] {
  return text.split(/[\s,]+/).filter((item) => item !== '');
}

function findNameError(row: ReviewRow, name: string, existing: ExistingStreams, isShared: boolean): string | undefined {
  if (name === row.stream && !existing.has(name)) return undefined;
  const problem = findEntityNameProblem(name);
  if (problem !== undefined) return t('The stream name is invalid because it {0}.', problem);
  if (existing.has(name)) return t('Stream {0} already exists. Enter another name.', name);
  return isShared ? t('Another stream is also restored as {0}. Enter another name.', name) : undefined;
}

function readOverrides(row: ReviewRow, name: string, existing: ExistingStreams, errors: FieldErrors): RestoreOverrides {
  const { replicas, cluster, tags, config: text = '' } = row.typed;
  const config = { ...row.preset.config, ...readConfig(text, errors) };
  const subjects = isRenamedBucket(row, name) ? undefined : readSubjects(row, existing, errors);
  if (subjects?.length === 0 && !(config['mirror'] ?? config['sources'] ?? configOf(row)['sources']))
    errors.subjects = t('Enter at least one subject.');
  return {
    config: { ...config, ...(subjects && { subjects }) },
    ...(replicas !== undefined && replicas !== '' && { replicas: Number(replicas) }),
    ...(cluster !== undefined && { cluster: cluster.trim() }),
    ...(tags !== undefined && { tags: splitList(tags) }),
  };
}

/** Returns the subjects to listen on, or undefined if they are those of the backup. */
function readSubjects(row: ReviewRow, existing: ExistingStreams, errors: FieldErrors): string[] | undefined {
  const { subjects: text } = row.typed;
  const original = configOf(row).subjects ?? [];
  const subjects = text === undefined ? defaultSubjectsOf(row, existing) : readSubjectList(text, 'subjects', errors);
  return subjects.join(' ') === original.join(' ') ? undefined : subjects;
}

function readSubjectList(text: string, field: FieldName, errors: FieldErrors): string[] {
  const subjects = splitList(text);
  const invalid = subjects.find((subject) => !isSubjectFilter(subject));
  if (invalid !== undefined)
    errors[field] = t('{0} is not a valid subject. A token cannot be empty, and > must be the last token.', invalid);
  return subjects;
}

/** The time at which each row's end point was typed. If `2h ago` kept moving, every plan would be outdated at once. */
const untilEntries = new WeakMap<ReviewRow, { text: string; typedAt: Date }>();

function readFilter(row: ReviewRow, errors: FieldErrors): MessageFilter | undefined {
  const { typed } = row;
  const text = typed.until?.trim() ?? '';
  if (untilEntries.get(row)?.text !== text) untilEntries.set(row, { text, typedAt: new Date() });
  const until = parseMessagePosition(text, untilEntries.get(row)?.typedAt);
  if (text !== '' && until === undefined)
    errors.until = t('Enter a sequence number, or a time such as 2026-11-23 10:00:00.');
  const subjects = readSubjectList(typed.filter ?? '', 'filter', errors);
  if (until === undefined && subjects.length === 0) return undefined;
  return { ...(until && { until }), ...(subjects.length > 0 && { subjects }) };
}

function readNextSequence({ typed }: ReviewRow, errors: FieldErrors): RestoreRequest['nextSequence'] {
  const text = typed.nextSequence?.trim() || 'auto';
  const next = parseNextSequence(text);
  if (next === undefined) errors.nextSequence = t('Enter auto, backup, or a sequence such as 150000.');
  return next;
}

function readConfig(text: string, errors: FieldErrors): JsonObject {
  if (text.trim() === '') return {};
  try {
    const config = parseJsonc(text);
    const field = isObject(config) ? fieldsWithInput.find((each) => each in config) : undefined;
    if (isObject(config) && field === undefined) return config;
    errors.config =
      field === undefined
        ? t('Enter a JSON object with stream configuration fields.')
        : t('Remove "{0}" here, and use its field above.', field);
  } catch (error) {
    if (!(error instanceof JsoncSyntaxError || error instanceof RepeatedNameError)) throw error;
    errors.config =
      error instanceof RepeatedNameError
        ? t('The text has {0}.', error.what)
        : t('The text is not valid JSON (character {0}).', error.offset + 1);
  }
  return {};
}
