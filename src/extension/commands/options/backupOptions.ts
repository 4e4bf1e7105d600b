import type { CancellationToken } from 'vscode';
import type { BackupRequest } from '../../../engine';
import { areStreamPatterns, checkStreamNames } from '../../../engine/helpers';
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
import { t } from '../../ui/l10n';

const byteBounds = { min: 1, max: 1024 * 1024 * 1024 };

/** Reads the options of `backupStream` or `backupAccount`. Rejects any option that is not in `knownOptions`. */
export function readBackupOptions(
  options: object,
  knownOptions: readonly string[],
  backupFolder: (directory?: string) => string,
): ContextRequest<BackupRequest> {
  const raw = checkOptionNames(options, knownOptions);
  const streams = readStreamsOption(raw);
  const chunkSize = readOptionalInteger(raw, 'chunkSize', byteBounds);
  const windowSize = readOptionalInteger(raw, 'windowSize', byteBounds);
  return {
    context: readRequiredString(raw, 'context'),
    backupFolder: backupFolder(readOptionalString(raw, 'directory')),
    data: readBooleanOption(raw, 'data', true),
    consumers: readBooleanOption(raw, 'consumers', true),
    checkMessages: readBooleanOption(raw, 'checkMessages', false),
    keepPartial: readBooleanOption(raw, 'keepPartial', true),
    ...readConsumerReadOptions(raw),
    ...readExpectResets(raw),
    ...(streams === undefined ? {} : { streams }),
    ...(chunkSize === undefined ? {} : { chunkSize }),
    ...(windowSize === undefined ? {} : { windowSize }),
  };
}

/** The options that make a backup read messages through a temporary consumer. */
export const consumerReadOptions = ['incremental', 'memoryStreams'] as const;

/** Reads {@link consumerReadOptions}, and omits those that the engine decides. */
export function readConsumerReadOptions(raw: RawOptions): { incremental?: true; memoryStreams?: boolean } {
  const memoryStreams = readOptionalBoolean(raw, 'memoryStreams');
  return {
    ...(readBooleanOption(raw, 'incremental', false) && { incremental: true }),
    ...(memoryStreams !== undefined && { memoryStreams }),
  };
}

/**
 * Reads the `expectResets` option and validates its names and patterns.
 *
 * @throws BackupError `invalidOption`
 */
export function readExpectResets(raw: RawOptions): { expectResets?: string[] } {
  const expectResets = readOptionalStrings(raw, 'expectResets');
  if (expectResets === undefined) return {};
  if (!areStreamPatterns(expectResets))
    throw invalidOptionError('expectResets', t('must contain stream names, in which * matches any text'));
  return { expectResets };
}

/** Rejects {@link consumerReadOptions} for a backup without messages, which would ignore them. */
export function assertSavesMessages(request: Pick<BackupRequest, 'data' | 'incremental' | 'memoryStreams'>): void {
  const option = consumerReadOptions.find((each) => request[each] === true);
  if (option !== undefined && !request.data) throw invalidOptionError(option, t('requires "data" to be true'));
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
  const streams = readOptionalStrings(raw, option);
  checkStreamNames(streams, option);
  return streams;
}

/** Returns the cancellation token of an options object, if it has one. */
export function readToken(options: object): CancellationToken | undefined {
  const { token } = options as { token?: CancellationToken };
  return token;
}
