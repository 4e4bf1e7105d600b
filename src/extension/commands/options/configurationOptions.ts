import type { ApplyRequest, BackupConfigurationRequest, ConfigurationRequest, GoneFile } from '../../../engine';
import { isObject } from '../../../engine/helpers';
import type { Configurations } from '../../services/configuration/configurations';
import { t } from '../../ui/l10n';
import { readStreamsOption } from './backupOptions';
import {
  flag,
  invalidOption,
  optionalText,
  optionalTexts,
  rawOptions,
  rejectUnknownOptions,
  requiredText,
} from './readOptions';
import { absolutePath } from './restoreOptions';
import type { ContextRequest } from '../../services/runs/contextRequest';

/** Reads the options of `jetstream.backupConfiguration`. */
export function readConfigurationBackup(
  options: object,
  configurations: Configurations,
): ContextRequest<BackupConfigurationRequest> {
  rejectUnknownOptions(options, ['context', 'directory', 'streams', 'removeGone']);
  const raw = rawOptions(options);
  const context = requiredText(raw, 'context');
  const directory = optionalText(raw, 'directory');
  const streams = readStreamsOption(raw);
  return {
    context,
    directory: directory === undefined ? configurations.folderOf(context) : absolutePath(directory, 'directory'),
    removeGone: readGone(raw['removeGone']),
    ...(streams === undefined ? {} : { streams }),
  };
}

/** Reads `removeGone`: a Boolean, or the `gone` list of an earlier result. As for other flags, null means false. */
function readGone(value: unknown): boolean | GoneFile[] {
  const isGoneFile = (file: unknown): file is GoneFile =>
    isObject(file) && typeof file['name'] === 'string' && typeof file['sha256'] === 'string';
  if (value === undefined || value === null) return false;
  if (typeof value === 'boolean') return value;
  if (Array.isArray(value) && value.every(isGoneFile)) return value;
  throw invalidOption(
    'removeGone',
    t('must be true, false, or a list of files from the "gone" field of an earlier result'),
  );
}

/** Reads the options of `jetstream.restoreConfiguration`. */
export function readConfigurationRequest(options: object): {
  request: ContextRequest<ConfigurationRequest & ApplyRequest>;
  dryRun: boolean;
} {
  const confirmations = ['confirm', 'confirmContext'];
  rejectUnknownOptions(options, ['context', 'source', 'updateStreams', 'dryRun', 'streams', 'file', ...confirmations]);
  const raw = rawOptions(options);
  const streams = readStreamsOption(raw);
  const file = optionalText(raw, 'file');
  const request: ContextRequest<ConfigurationRequest & ApplyRequest> = {
    context: requiredText(raw, 'context'),
    source: absolutePath(requiredText(raw, 'source')),
    updateStreams: flag(raw, 'updateStreams', false),
    confirmed: optionalTexts(raw, 'confirm') ?? [],
    ...(streams === undefined ? {} : { streams }),
    ...(file === undefined ? {} : { file: absolutePath(file, 'file') }),
  };
  return { request, dryRun: flag(raw, 'dryRun', false) };
}
