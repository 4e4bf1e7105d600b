import {
  parseMessageFilter,
  parseNextSequenceOption,
  type JsonObject,
  type MessageFilter,
  type RestoreOverrides,
  type RestoreRequest,
} from '../../../engine';
import { isObject } from '../../../engine/helpers';
import { t } from '../../ui/l10n';
import { readStreamsOption } from './backupOptions';
import { resolveBackupPath } from './pathOptions';
import {
  checkOptionNames,
  invalidOptionError,
  readBooleanOption,
  readOptionalBoolean,
  readOptionalInteger,
  readOptionalString,
  readOptionalStrings,
  readRequiredString,
  type RawOptions,
} from './readOptions';
import type { ContextRequest } from '../../services/runs/runner';

/** Names of the options that a restore and a copy have in common. */
export const restoreAndCopyOptions = [
  'streams',
  'existing',
  'nextSequence',
  'replicas',
  'cluster',
  'tags',
  'config',
  'renameTo',
  'renameBuckets',
  'assumeLost',
  'acceptDamaged',
  'inactive',
  'confirm',
  'confirmContext',
];

/** Reads the options of `jetstream.restoreStream`. */
export function readRestoreOptions(options: object): ContextRequest<RestoreRequest> {
  const raw = checkOptionNames(options, [
    'context',
    'source',
    'until',
    'subjects',
    'backupFirst',
    'fromMirror',
    ...restoreAndCopyOptions,
  ]);
  const streams = readStreamsOption(raw);
  const filter = readFilterOptions(raw);
  const existing = readExistingOption(raw);
  const backUpFirst = readBooleanOption(raw, 'backupFirst', true);
  if (!backUpFirst && existing !== 'update')
    throw invalidOptionError('backupFirst', t('can be false only if "existing" is "update"'));
  return {
    context: readRequiredString(raw, 'context'),
    source: resolveBackupPath(readRequiredString(raw, 'source')),
    existing,
    backUpFirst,
    fromMirror: readOptionalString(raw, 'fromMirror'),
    ...readTargetOptions(raw),
    ...(filter && { filter }),
    ...(streams === undefined ? {} : { streams }),
  };
}

/** Reads the options that determine how a restore or a copy creates its streams, and what it may delete. */
export function readTargetOptions(
  raw: RawOptions,
): Omit<ContextRequest<RestoreRequest>, 'context' | 'source' | 'existing'> {
  const renameTo = readRenameTo(raw['renameTo']);
  return {
    nextSequence: parseNextSequenceOption(readOptionalString(raw, 'nextSequence')),
    overrides: readOverrides(raw),
    confirmedDeletions: readOptionalStrings(raw, 'confirm') ?? [],
    assumeLost: readOptionalStrings(raw, 'assumeLost') ?? [],
    acceptDamaged: readOptionalStrings(raw, 'acceptDamaged') ?? [],
    inactive: readOptionalBoolean(raw, 'inactive') ?? 'copiesInSameAccount',
    renameBuckets: readBooleanOption(raw, 'renameBuckets', true),
    ...(renameTo === undefined ? {} : { renameTo }),
  };
}

/** Reads the options `until` and `subjects`. */
export function readFilterOptions(raw: RawOptions): MessageFilter | undefined {
  const names = { until: 'until', subjects: 'subjects' };
  return parseMessageFilter(readOptionalString(raw, names.until), readOptionalStrings(raw, names.subjects), names);
}

/** Reads the `renameTo` option. The new stream names are validated later, when the backup is read. */
function readRenameTo(value: unknown): RestoreRequest['renameTo'] {
  if (value === undefined || (typeof value === 'string' && value !== '')) return value;
  const isNameMap = isObject(value) && Object.values(value).every((each) => typeof each === 'string');
  if (isNameMap) return value as Record<string, string>;
  throw invalidOptionError(
    'renameTo',
    t('must be a name, or an object that maps each old stream name to its new name'),
  );
}

function readExistingOption(raw: RawOptions): ContextRequest<RestoreRequest>['existing'] {
  const value = readOptionalString(raw, 'existing') ?? 'fail';
  if (
    value === 'fail' ||
    value === 'skip' ||
    value === 'update' ||
    value === 'replace' ||
    value === 'replace-empty' ||
    value === 'merge'
  )
    return value;
  throw invalidOptionError('existing', t('must be "fail", "skip", "update", "replace", "replace-empty" or "merge"'));
}

/** Reads the options that override a stream's configuration: placement and any other fields. */
export function readOverrides(raw: RawOptions): RestoreOverrides {
  const config = readConfigOption(raw['config']);
  const replicas = readOptionalInteger(raw, 'replicas', { min: 1, max: 5 });
  const cluster = readOptionalString(raw, 'cluster');
  const tags = readOptionalStrings(raw, 'tags');
  return {
    ...(replicas === undefined ? {} : { replicas }),
    ...(cluster === undefined ? {} : { cluster }),
    ...(tags === undefined ? {} : { tags }),
    ...(config === undefined ? {} : { config }),
  };
}

/**
 * Reads the stream configuration fields that override those in the backup. Rejects `name`, because renaming has its own
 * option.
 */
export function readConfigOption(value: unknown): JsonObject | undefined {
  if (value === undefined) return undefined;
  if (!isObject(value)) throw invalidOptionError('config', t('must be an object with stream configuration fields'));
  if ('name' in value) throw invalidOptionError('config', t('must not contain the field "name"'));
  return value;
}
