import type { ApplyRequest, BackupConfigurationRequest, ConfigurationRequest, GoneFile } from '../../../engine';
import { isObject } from '../../../engine/helpers';
import type { Configurations } from '../../services/configuration/configurations';
import { t } from '../../ui/l10n';
import { readStreamsOption } from './backupOptions';
import { resolveBackupPath, resolveWorkspacePath } from './pathOptions';
import {
  checkOptionNames,
  invalidOptionError,
  readBooleanOption,
  readOptionalString,
  readOptionalStrings,
  readRequiredString,
  type RawOptions,
} from './readOptions';
import type { ContextRequest } from '../../services/runs/runner';

/** Reads the options of `jetstream.backupConfiguration`. */
export function readConfigurationBackup(
  options: object,
  configurations: Configurations,
): ContextRequest<BackupConfigurationRequest> {
  const raw = checkOptionNames(options, ['context', 'directory', 'streams', 'excludeConsumers', 'removeGone']);
  const context = readRequiredString(raw, 'context');
  const directory = readOptionalString(raw, 'directory');
  const streams = readStreamsOption(raw);
  return {
    context,
    directory:
      directory === undefined ? configurations.folderOf(context) : resolveWorkspacePath(directory, 'directory'),
    ...readConsumerExclusion(raw),
    removeGone: readRemoveGoneOption(raw['removeGone']),
    ...(streams === undefined ? {} : { streams }),
  };
}

export function readConsumerExclusion(raw: RawOptions): { excludeConsumers?: string[] } {
  const excludeConsumers = readOptionalStrings(raw, 'excludeConsumers');
  return excludeConsumers === undefined ? {} : { excludeConsumers };
}

/**
 * Returns the stream for a source that is one consumer file, if the option `streams` has exactly one name. For a folder,
 * that option only filters, because no user reviews which files it would claim.
 */
export function defaultStreamOf(raw: RawOptions): { defaultStream?: string } {
  const [stream, ...others] = readStreamsOption(raw) ?? [];
  const isFile = /\.json$/i.test(readRequiredString(raw, 'source'));
  return isFile && stream !== undefined && others.length === 0 ? { defaultStream: stream } : {};
}

/** Reads `removeGone`: a Boolean, or the `gone` list of an earlier result. As for other flags, null means false. */
function readRemoveGoneOption(value: unknown): boolean | GoneFile[] {
  const isGoneFile = (file: unknown): file is GoneFile =>
    isObject(file) && typeof file['name'] === 'string' && typeof file['sha256'] === 'string';
  if (value === undefined || value === null) return false;
  if (typeof value === 'boolean') return value;
  if (Array.isArray(value) && value.every(isGoneFile)) return value;
  throw invalidOptionError(
    'removeGone',
    t('must be true, false, or a list of files from the "gone" field of an earlier result'),
  );
}

/** Reads the options of `jetstream.restoreConfiguration`. */
export function readConfigurationRequest(options: object): {
  request: ContextRequest<ConfigurationRequest & ApplyRequest>;
  dryRun: boolean;
} {
  const confirmationOptions = ['confirm', 'confirmContext', 'backupFirst'];
  const raw = checkOptionNames(options, [
    'context',
    'source',
    'updateStreams',
    'recreate',
    'delete',
    'dryRun',
    'streams',
    'excludeConsumers',
    'file',
    ...confirmationOptions,
  ]);
  const streams = readStreamsOption(raw);
  const file = readOptionalString(raw, 'file');
  const request: ContextRequest<ConfigurationRequest & ApplyRequest> = {
    context: readRequiredString(raw, 'context'),
    source: resolveBackupPath(readRequiredString(raw, 'source')),
    updateStreams: readBooleanOption(raw, 'updateStreams', false),
    recreate: readBooleanOption(raw, 'recreate', false),
    delete: readOptionalStrings(raw, 'delete'),
    confirmed: readOptionalStrings(raw, 'confirm') ?? [],
    backUpFirst: readBooleanOption(raw, 'backupFirst', true),
    ...(streams === undefined ? {} : { streams }),
    ...defaultStreamOf(raw),
    ...readConsumerExclusion(raw),
    ...(file === undefined ? {} : { file: resolveBackupPath(file, 'file') }),
  };
  return { request, dryRun: readBooleanOption(raw, 'dryRun', false) };
}
