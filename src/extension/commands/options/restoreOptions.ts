import { isAbsolute, join } from 'node:path';
import { workspace } from 'vscode';
import type { JsonObject, RestoreOverrides, RestoreRequest } from '../../../engine';
import { isObject } from '../../../engine/helpers';
import { t } from '../../ui/l10n';
import { readStreamsOption } from './backupOptions';
import {
  flag,
  invalidOption,
  optionalInteger,
  optionalText,
  optionalTexts,
  rawOptions,
  rejectUnknownOptions,
  requiredText,
  type RawOptions,
} from './readOptions';
import type { ContextRequest } from '../../services/runs/contextRequest';

export const placementOptions = ['replicas', 'cluster', 'tags'];
const knownOptions = [
  'context',
  'source',
  'streams',
  'existing',
  ...placementOptions,
  'config',
  'renameTo',
  'assumeLost',
  'inactive',
  'confirm',
  'confirmContext',
];

/** Reads the options of `jetstream.restoreStream`. */
export function readRestoreOptions(options: object): ContextRequest<RestoreRequest> {
  rejectUnknownOptions(options, knownOptions);
  const raw = rawOptions(options);
  const streams = readStreamsOption(raw);
  const renameTo = readRenameTo(raw['renameTo']);
  return {
    context: requiredText(raw, 'context'),
    source: absolutePath(requiredText(raw, 'source')),
    existing: readExisting(raw),
    overrides: readOverrides(raw),
    cleanUp: optionalTexts(raw, 'confirm') ?? [],
    assumeLost: optionalTexts(raw, 'assumeLost') ?? [],
    inactive: flag(raw, 'inactive', false),
    ...(streams === undefined ? {} : { streams }),
    ...(renameTo === undefined ? {} : { renameTo }),
  };
}

/** Reads the `renameTo` option. The new stream names are validated later, when the backup is read. */
export function readRenameTo(value: unknown): RestoreRequest['renameTo'] {
  if (value === undefined || (typeof value === 'string' && value !== '')) return value;
  const isNameMap = isObject(value) && Object.values(value).every((each) => typeof each === 'string');
  if (isNameMap) return value as Record<string, string>;
  throw invalidOption('renameTo', t('must be a name, or an object that maps each old stream name to its new name'));
}

/** Resolves a relative path against the first workspace folder. */
export function absolutePath(path: string, option = 'source'): string {
  if (isAbsolute(path)) return path;
  const root = workspace.workspaceFolders?.[0];
  if (root !== undefined) return join(root.uri.fsPath, path);
  throw invalidOption(option, t('is the relative path "{0}", but no folder is open. Specify an absolute path', path));
}

function readExisting(raw: RawOptions): ContextRequest<RestoreRequest>['existing'] {
  const value = optionalText(raw, 'existing') ?? 'fail';
  if (value === 'fail' || value === 'skip' || value === 'update' || value === 'replace') return value;
  throw invalidOption('existing', t('must be "fail", "skip", "update" or "replace"'));
}

/** Reads the options that override a stream's configuration: placement and any other fields. */
export function readOverrides(raw: RawOptions): RestoreOverrides {
  const config = readConfig(raw['config']);
  const replicas = optionalInteger(raw, 'replicas', { min: 1, max: 5 });
  const cluster = optionalText(raw, 'cluster');
  const tags = optionalTexts(raw, 'tags');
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
export function readConfig(value: unknown): JsonObject | undefined {
  if (value === undefined) return undefined;
  if (typeof value !== 'object' || value === null || Array.isArray(value)) {
    throw invalidOption('config', t('must be an object with stream configuration fields'));
  }
  if ('name' in value) throw invalidOption('config', t('must not contain the field "name"'));
  return value as JsonObject;
}
