import { basename } from 'node:path';
import { ConfigurationError, InvalidFieldsError } from '../../config/text/configurationError';
import { guessEntityName } from '../../config/text/guessEntityName';
import { isTemplate } from '../../config/text/isTemplate';
import { parseIgnoringComments } from '../../config/text/parseIgnoringComments';
import { parseConfiguration, type ParsedConfiguration } from '../../config/text/parseConfiguration';
import { withRejectedValues } from '../../config/verdict/rejectedValues';
import { traitsOf } from '../../storage/address';
import { formatBytes } from '../../util/text/format';
import type { ConfigurationProblem } from './configurationSource';
import { withFileErrors } from '../../disk/fileError';
import { isConfigurationFileName, isJsonFileName } from '../layout/layout';
import { streamFileName } from '../layout/names';
import { sha256OfText } from '../../disk/sha256OfText';
import { decodeText, EncodingError } from '../../util/text/decodeText';
import { statRegularFile } from '../../disk/readJson';
import { assertNoLinkOutside, toFileProblem } from '../../storage/storedFiles';
import { storageOf } from '../../storage/storageOf';
import { findBucketFormat } from '../../config/text/findBucketFormat';
import { findForeignFormat } from '../../config/text/findForeignFormat';

/** Maximum size of a configuration file. A larger file is not a configuration. */
export const maxConfigurationBytes = 1024 * 1024;

/** Result of reading a file: the parsed configuration or a problem. */
export type ConfigurationReadResult = { file: string } & (
  | { parsed: ParsedConfiguration; sha256: string }
  | { problem: ConfigurationProblem }
);

/**
 * Reads one configuration file. If `rootFolder` is given, the file must not be a symlink that points outside that folder.
 */
export async function readConfigurationFile(file: string, rootFolder?: string): Promise<ConfigurationReadResult> {
  let text = '';
  try {
    if (rootFolder !== undefined) await assertNoLinkOutside(rootFolder, file);
    // Object storage enforces the limit while it reads, which saves a request.
    const { size = 0 } = traitsOf(file).isMetered
      ? {}
      : await withFileErrors('read the file', file, () => statRegularFile(file));
    if (size > maxConfigurationBytes) {
      const what =
        `is ${formatBytes(size)}, which exceeds the ${formatBytes(maxConfigurationBytes)} limit for a ` +
        `configuration file. Move it out of this folder.`;
      throw new ConfigurationError('limitExceeded', file, what);
    }
    const bytes = await storageOf(file).read(file, maxConfigurationBytes);
    text = decodeConfiguration(bytes, file);
    if (!isJsonFileName(file) && isTemplate(text)) {
      const what = 'is a template. Replace its placeholders. If it has none, end its name with .json.';
      throw new ConfigurationError('notABackup', file, what);
    }
    const parsed = parseConfiguration(text, file);
    assertIntendedAsStream(file, parsed);
    return { file, parsed, sha256: sha256OfText(bytes) };
  } catch (error) {
    const foreignFormat = findForeignFormat(text, file) ?? findBucketFormat(text, file);
    if (foreignFormat !== undefined) return { file, problem: { file, error: foreignFormat } };
    const defines = guessEntityName(text);
    const uncommented = isJsonFileName(file) ? undefined : parseIgnoringComments(text)?.config;
    const problem = toConfigurationProblem(
      file,
      error instanceof InvalidFieldsError ? withRejectedValues(error, file) : error,
    );
    return { file, problem: { ...problem, ...(defines && { defines }), ...(uncommented && { uncommented }) } };
  }
}

/**
 * Throws if a file that parsed as a stream configuration may be unrelated JSON. Many JSON files have a name and a
 * description, which is enough to create a stream, so a file without stream-specific fields must be named
 * `stream_*.json`.
 */
function assertIntendedAsStream(file: string, parsed: ParsedConfiguration): void {
  if (parsed.kind !== 'stream' || parsed.uncertain !== true || isConfigurationFileName(basename(file))) return;
  const what =
    `has no stream-specific fields. If it is a stream configuration, add "subjects" or ` +
    `rename the file to ${streamFileName(basename(file, '.json'))}.`;
  throw new ConfigurationError('notABackup', file, what, parsed.line);
}

/** @throws The error itself if it is a failure of the store. */
export function toConfigurationProblem(file: string, thrown: unknown): ConfigurationProblem {
  const error = toFileProblem(thrown);
  const line = error instanceof ConfigurationError ? error.line : undefined;
  return { file, ...(line === undefined ? {} : { line }), error };
}

/**
 * Decodes the contents of a configuration file.
 *
 * @throws ConfigurationError `notABackup`
 */
export function decodeConfiguration(bytes: Buffer, file: string): string {
  try {
    return decodeText(bytes);
  } catch (error) {
    if (!(error instanceof EncodingError)) throw error;
    throw new ConfigurationError('notABackup', file, `${error.message}, or delete it and export again.`);
  }
}
