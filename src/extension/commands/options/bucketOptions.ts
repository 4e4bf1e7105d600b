import { BackupError, type EntryToRestore } from '../../../engine';
import { bucketOf, isObject } from '../../../engine/helpers';
import type { BucketTarget } from '../../ids';
import { t } from '../../ui/l10n';
import { resolveBackupPath } from './pathOptions';
import {
  checkOptionNames,
  invalidOptionError,
  parseSequenceOption,
  readBooleanOption,
  readOptionalString,
  readRequiredString,
  type RawOptions,
} from './readOptions';

/** Reads a bucket with its context, its backup or both. @throws BackupError `invalidOption` */
export function readBucketTarget(raw: RawOptions): BucketTarget {
  const bucket = bucketOf(readRequiredString(raw, 'stream'));
  if (bucket === undefined)
    throw invalidOptionError('stream', t('must name the stream of a bucket, such as KV_config or OBJ_files'));
  const context = readOptionalString(raw, 'context');
  const source = readOptionalString(raw, 'source');
  const common = { bucket, ...(readBooleanOption(raw, 'force', false) && { force: true }) };
  if (source !== undefined)
    return { ...common, source: resolveBackupPath(source), ...(context !== undefined && { context }) };
  if (context === undefined) throw createOriginError();
  return { ...common, context };
}

/** Reads a bucket that is either on a server or in a backup. @throws BackupError `invalidOption` */
export function readBucketOrigin(raw: RawOptions): BucketTarget {
  const target = readBucketTarget(raw);
  if (target.source !== undefined && target.context !== undefined) throw createOriginError();
  return target;
}

/** Reads a bucket with both its context and its backup. @throws BackupError `invalidOption` */
export function readBucketPair(raw: RawOptions): BucketTarget & { source: string; context: string } {
  const context = readRequiredString(raw, 'context');
  const source = readRequiredString(raw, 'source');
  return { ...readBucketTarget(raw), context, source: resolveBackupPath(source) };
}

/** Reads the options `name`, `revision` and `expectedRevision`. @throws BackupError `invalidOption` */
export function readEntrySelector(raw: RawOptions): EntryToRestore {
  const [revision, expectedRevision] = ['revision', 'expectedRevision'].map((option) => {
    const text = readOptionalString(raw, option);
    return text === undefined ? undefined : parseSequenceOption(text, option);
  });
  return {
    name: readRequiredString(raw, 'name'),
    ...(revision !== undefined && { revision }),
    ...(expectedRevision !== undefined && { expectedRevision }),
  };
}

/** Reads the `entries` option. @throws BackupError `invalidOption` */
export function readEntriesOption({ entries }: RawOptions): EntryToRestore[] {
  const list: unknown[] = Array.isArray(entries) ? entries : [entries];
  const objects = list.map((each) => (typeof each === 'string' ? { name: each } : each)).filter(isObject);
  if (objects.length === 0 || objects.length < list.length)
    throw invalidOptionError('entries', t('must be a name, or a list of names or of objects with a "name"'));
  return objects.map((each) => {
    checkOptionNames(each, ['name', 'revision', 'expectedRevision']);
    return readEntrySelector(each);
  });
}

function createOriginError(): BackupError {
  const text = t('Specify either the option "context" or the option "source".');
  return new BackupError('invalidOption', text, { option: 'context' });
}
