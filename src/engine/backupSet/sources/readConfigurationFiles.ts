import { basename } from 'node:path';
import { ConfigurationError } from '../../config/text/configurationError';
import { findBucketFormat } from '../../config/text/findBucketFormat';
import { findForeignFormat } from '../../config/text/findForeignFormat';
import { isTemplate, listPossiblePlaceholders } from '../../config/text/isTemplate';
import { looksLikeConfiguration } from '../../config/text/looksLikeConfiguration';
import type { ParsedConfiguration } from '../../config/text/parseConfiguration';
import { stepsFieldOf, type Advice } from '../../nextStep';
import { joinPath } from '../../storage/address';
import { isStorageFailure } from '../../storage/storage';
import { assertNoLinkOutside, readStoredStart } from '../../storage/storedFiles';
import { inParallel } from '../../util/async/inParallel';
import { stringifyJson } from '../../util/json/losslessJson';
import { skimText } from '../../util/text/decodeText';
import { isEqualCopy, type CopyListener } from '../configuration/preferJsonFiles';
import {
  maxConfigurationBytes,
  readConfigurationFile,
  toConfigurationProblem,
  type ConfigurationReadResult,
} from '../configuration/readConfigurationFile';
import { backupJsonName, isConfigurationFileName, isJsonFileName } from '../layout/layout';
import type { FolderListing } from '../layout/listFolder';

const maxConcurrentReads = 16;

/** Extensions of the files that can hold a configuration. Notepad appends `.txt` to a name that the user typed. */
const extensionPattern = /\.(json[c5]?|(json\.)?txt|ya?ml)$/i;

const terraformNamePattern = /\.(tf|tofu)$/i;

/** Names that imply no format. Such a file counts only if it starts like JSON, which excludes a server's configuration. */
const genericNamePattern = /^[^.]+$|\.(conf|config|cfg)$/i;

/** Matches the start of JSON. That includes an object after comments or a code fence, which must be reported and not ignored. */
const jsonStartPattern = /^\s*([{[]|((#|\/\/|```).*[\r\n]\s*|\/\*([^*]|\*(?!\/))*\*\/\s*)+\{\s*")/;

export type CandidateReadResult = ConfigurationReadResult & {
  /** Set for an empty JSON file that is not named like a configuration. */
  isEmpty?: true;
  /** Set if the file is skipped with this warning, instead of being a problem. */
  warning?: Advice;
  /** For a configuration in another syntax, the name of the JSON file of which it would be the source or a copy. */
  jsonName?: string;
  /** For a file such as `orders.conf` that is not a template in itself, the texts that may be placeholders. */
  possiblePlaceholders?: string[];
};

/** Reads the files in one folder that are named like a configuration or look like one. Other files are ignored. */
export async function readConfigurationFiles(
  { path, files }: Pick<FolderListing, 'path' | 'files'>,
  readOne: (file: string) => Promise<CandidateReadResult | undefined> = readIfConfiguration,
  warn?: (warning: Advice) => void,
  onCopy?: CopyListener,
): Promise<ConfigurationReadResult[]> {
  const names = new Set(files);
  const candidates = files.filter((name) => {
    // macOS stores a file's attributes in `._<name>`, and Emacs locks a file with the broken link `.#<name>`.
    if (name === backupJsonName || /^\.[_#]/.test(name)) return false;
    return [extensionPattern, genericNamePattern, terraformNamePattern].some((pattern) => pattern.test(name));
  });
  const read = await inParallel(candidates, maxConcurrentReads, (name) => readOne(joinPath(path, name)));
  const byName = new Map(candidates.map((name, index) => [name, read[index]]));
  const kept = read.flatMap((each) => {
    const { jsonName = '' } = each ?? {};
    return (each && names.has(jsonName) ? yieldToJsonFile(each, byName.get(jsonName), onCopy) : each) ?? [];
  });
  for (const { warning } of kept) if (warning) warn?.(warning);
  // A failed export leaves an empty file. It has no contents to judge by, so it counts only next to a configuration.
  if (read.every((each) => each === undefined || (each.isEmpty ?? each.warning))) return [];
  return kept.filter(({ warning }) => !warning);
}

/**
 * Compares a file such as `orders.conf` with `orders.json`. Returns undefined for an equal copy or an obvious template, or if
 * `orders.json` is invalid. Adds a warning to a file that is a template only by this comparison.
 */
function yieldToJsonFile(
  other: CandidateReadResult,
  json: CandidateReadResult | undefined,
  onCopy?: CopyListener,
): CandidateReadResult | undefined {
  // A file in another syntax, such as YAML, is the source from which the JSON file is generated.
  if (!genericNamePattern.test(basename(other.file))) return undefined;
  if (json === undefined || json.warning) return other;
  if (other.warning) return undefined;
  const own = 'parsed' in other ? definitionOf(other.parsed) : other.problem.defines;
  if ('problem' in json) return own === undefined ? other : undefined;
  const item = json.parsed;
  const placeholder = findFilledPlaceholder(other.possiblePlaceholders ?? [], own, item);
  if (placeholder !== undefined) {
    const cause = `looks like the template of ${basename(json.file)}, because it has ${placeholder}`;
    return { ...other, warning: describeSkippedTemplate(other.file, cause) };
  }
  if (own === undefined) return other;
  const { stream = own.stream, consumer } = definitionOf(item);
  if (own.consumer !== consumer || (own.stream ?? stream) !== stream) return other;
  if (isEqualCopy('parsed' in other ? other.parsed.config : other.problem.uncommented, item)) {
    onCopy?.(other.file, json.file);
    return undefined;
  }
  if (stream === undefined || consumer === undefined) return other;
  // A consumer belongs to the stream that its JSON file names. An inference could choose another one, and hide the conflict.
  if ('problem' in other) return { ...other, problem: { ...other.problem, defines: { stream, consumer } } };
  return other.parsed.kind === 'consumer' ? { ...other, parsed: { ...other.parsed, stream } } : other;
}

/**
 * Returns a placeholder that `generated` lacks, if the file with the placeholders can be its template. That requires the same kind
 * of item, and names that are equal or have such a placeholder.
 *
 * @param own The item that the file defines. Undefined if its name cannot be read.
 */
function findFilledPlaceholder(
  placeholders: readonly string[],
  own: Definition | undefined,
  generated: ParsedConfiguration,
): string | undefined {
  if (placeholders.length === 0) return undefined;
  const { stream, consumer } = definitionOf(generated);
  const remaining = new Set(listPossiblePlaceholders(stringifyJson([stream ?? '', generated.config])));
  const filled = placeholders.filter((each) => !remaining.has(each));
  const fits = (name: string | undefined, value: string | undefined) =>
    name === value || (name !== undefined && value !== undefined && filled.some((each) => name.includes(each)));
  const isSameItem =
    own === undefined || (fits(own.consumer, consumer) && fits(own.stream ?? stream, stream ?? own.stream));
  return isSameItem ? filled[0] : undefined;
}

function describeSkippedTemplate(file: string, cause: string): Advice {
  const advice = 'To hide this warning, end its name with .template. If it is not a template, save it as a .json file.';
  return { text: `${file} is not read: it ${cause}. ${advice}` };
}

interface Definition {
  stream?: string | undefined;
  consumer?: string;
}

function definitionOf(parsed: ParsedConfiguration): Definition {
  return parsed.kind === 'stream' ? { stream: parsed.name } : { stream: parsed.stream, consumer: parsed.name };
}

/**
 * Reads a file as a configuration. Returns undefined if it is not valid, and neither its name nor its contents suggest
 * one. A JSON file that cannot be opened is a problem, because it may be a configuration. A template has a warning.
 *
 * @param rootFolder Folder that a symlink must not lead out of.
 */
export async function readIfConfiguration(file: string, rootFolder?: string): Promise<CandidateReadResult | undefined> {
  const name = basename(file);
  const read = isJsonFileName(name) ? await readConfigurationFile(file, rootFolder) : undefined;
  if (read !== undefined && ('parsed' in read || isConfigurationFileName(name))) return read;
  let contents: string;
  try {
    if (rootFolder !== undefined) await assertNoLinkOutside(rootFolder, file);
    const bytes = await readStoredStart(file, maxConfigurationBytes);
    if (bytes.length === 0) return read && { ...read, isEmpty: true };
    contents = skimText(bytes);
    if (genericNamePattern.test(name) && !jsonStartPattern.test(contents)) return undefined;
    const foreignFormat = findForeignFormat(contents, file);
    if (foreignFormat !== undefined) return { file, problem: { file, error: foreignFormat } };
    if (terraformNamePattern.test(name) || !looksLikeConfiguration(contents)) {
      const error = findBucketFormat(contents, file);
      return error && { file, problem: { file, error }, warning: { text: error.message, ...stepsFieldOf([error]) } };
    }
  } catch (error) {
    if (isStorageFailure(error)) throw error;
    return read;
  }
  if (read !== undefined) return read;
  const jsonName = toJsonFileName(name);
  if (genericNamePattern.test(name)) {
    const evidence = isTemplate(contents)
      ? { warning: describeSkippedTemplate(file, 'is a template with placeholders') }
      : { possiblePlaceholders: listPossiblePlaceholders(contents) };
    return { ...(await readConfigurationFile(file, rootFolder)), jsonName, ...evidence };
  }
  const text =
    `looks like a stream or consumer configuration, but only JSON in .json, .conf and .cfg files is read. ` +
    `Save it as JSON in ${jsonName}, or move it out of this folder.`;
  return { file, jsonName, problem: toConfigurationProblem(file, new ConfigurationError('notABackup', file, text)) };
}

function toJsonFileName(name: string): string {
  return `${name.replace(extensionPattern.test(name) ? extensionPattern : /\.[^.]*$/, '')}.json`;
}
