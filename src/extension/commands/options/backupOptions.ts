import type { CancellationToken } from 'vscode';
import type { BackupRequest } from '../../../engine';
import { checkStreamNames } from '../../../engine/helpers';
import {
  flag,
  optionalInteger,
  optionalText,
  optionalTexts,
  rawOptions,
  rejectUnknownOptions,
  requiredText,
  type RawOptions,
} from './readOptions';
import type { ContextRequest } from '../../services/runs/contextRequest';

const byteBounds = { min: 1, max: 1024 * 1024 * 1024 };

/** Reads the options of both backup commands. Options that only the other command supports are rejected first. */
export function readBackupOptions(
  options: object,
  knownOptions: readonly string[],
  backupFolder: (directory?: string) => string,
): ContextRequest<BackupRequest> {
  rejectUnknownOptions(options, knownOptions);
  const raw = rawOptions(options);
  const streams = readStreamsOption(raw);
  const chunkSize = optionalInteger(raw, 'chunkSize', byteBounds);
  const windowSize = optionalInteger(raw, 'windowSize', byteBounds);
  return {
    context: requiredText(raw, 'context'),
    backupFolder: backupFolder(optionalText(raw, 'directory')),
    data: flag(raw, 'data', false),
    consumers: flag(raw, 'consumers', true),
    checkMessages: flag(raw, 'checkMessages', false),
    keepPartial: flag(raw, 'keepPartial', true),
    ...(streams === undefined ? {} : { streams }),
    ...(chunkSize === undefined ? {} : { chunkSize }),
    ...(windowSize === undefined ? {} : { windowSize }),
  };
}

/**
 * Reads the `streams` option and validates the stream names.
 *
 * @throws BackupError `invalidOption`
 */
export function readStreamsOption(raw: RawOptions): string[] | undefined {
  return readStreamNamesOption(raw, 'streams');
}

/**
 * Reads an option that contains stream names and validates them.
 *
 * @throws BackupError `invalidOption`
 */
export function readStreamNamesOption(raw: RawOptions, option: string): string[] | undefined {
  const streams = optionalTexts(raw, option);
  checkStreamNames(streams, option);
  return streams;
}

/** Returns the cancellation token of an options object, if it has one. */
export function readToken(options: object): CancellationToken | undefined {
  const { token } = options as { token?: CancellationToken };
  return token;
}
