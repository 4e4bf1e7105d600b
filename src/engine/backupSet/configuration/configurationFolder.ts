import { lstat } from 'node:fs/promises';
import { join } from 'node:path';
import { formatConfiguration, matchesCanonicalText } from '../../config/text/canonicalJson';
import { parseConfiguration } from '../../config/text/parseConfiguration';
import { withoutComments } from '../../config/text/parseIgnoringComments';
import { BackupError } from '../../errors';
import type { ConsumerConfig, StreamConfig } from '../../model';
import { withFileErrors } from '../../disk/fileError';
import { configFolder, isJsonFileName } from '../layout/layout';
import {
  assignConsumerFileNameParts,
  assignStreamFileNameParts,
  consumerFileName,
  contextFolderName,
  streamFileName,
} from '../layout/names';
import { decodeConfiguration, maxConfigurationBytes } from './readConfigurationFile';
import { createPrivateFolder } from '../../disk/privateFile';
import { ifExists, readSmallFile } from '../../disk/readJson';
import { replaceFile } from '../../disk/replaceFile';

/** Returns the folder for a context's version-controlled configuration: `<backupFolder>/<context>/config`. */
export function configurationFolderOf(backupFolder: string, context: string): string {
  return join(backupFolder, contextFolderName(context), configFolder);
}

/** Name and contents of one file in a configuration folder. */
export interface ConfigurationFile {
  name: string;
  text: string;
  config: StreamConfig | ConsumerConfig;
  /** Name of the consumer that the file defines. Absent for a stream's file. */
  consumer?: string;
}

/**
 * Generates the names and contents of a stream's files: the stream file first, then its consumer files. File names
 * depend on all streams in the account.
 */
export class ConfigurationFiles {
  /** File name component for each stream, keyed by stream name. */
  readonly fileNameParts: ReadonlyMap<string, string>;

  /** @param streams Names of all streams in the account, including those that will not be written. */
  constructor(streams: Iterable<string>) {
    this.fileNameParts = assignStreamFileNameParts(streams);
  }

  generateFiles(config: StreamConfig, consumers: readonly ConsumerConfig[]): Generator<ConfigurationFile, void> {
    const part = this.fileNameParts.get(config.name);
    if (part === undefined) throw new BackupError('internal', `Stream ${config.name} has no file name.`);
    return generateConfigurationFiles(part, config, consumers);
  }
}

/**
 * Yields the stream's configuration file, then one file per consumer. Files are generated lazily so that the caller
 * can yield to the event loop, because a stream can have thousands of consumers.
 *
 * @param part The stream's part of the file names.
 */
export function* generateConfigurationFiles(
  part: string,
  config: StreamConfig,
  consumers: readonly ConsumerConfig[],
): Generator<ConfigurationFile, void> {
  const consumersByName = new Map(
    consumers.map((consumer) => [consumer.durable_name ?? consumer.name ?? '', consumer]),
  );
  const parts = assignConsumerFileNameParts(consumersByName.keys());
  yield { name: streamFileName(part), text: formatConfiguration('stream', config), config };
  for (const [name, consumer] of consumersByName) {
    yield {
      name: consumerFileName(part, parts.get(name) ?? name),
      text: formatConfiguration('consumer', consumer),
      config: consumer,
      consumer: name,
    };
  }
}

interface UpdateOptions {
  /** Returns the text that replaces the contents of an existing file. Default: the text of a new file. */
  revise?: (existingText: string) => string;
  /** Called with the previous contents before the file is overwritten. */
  saveOriginal?: (name: string, text: string) => Promise<void>;
}

/**
 * Updates one file in a configuration folder. Never overwrites a file that is not a configuration or that belongs to a
 * different stream or consumer. An existing file keeps its permissions.
 *
 * @returns True if the file was written, false if it was already up to date.
 * @throws BackupError `notABackup` if an unrelated file has this name; `diskFull`, `fileAccess`
 */
export async function updateConfigurationFile(
  folder: string,
  { name, text }: Pick<ConfigurationFile, 'name' | 'text'>,
  { revise, saveOriginal }: UpdateOptions = {},
): Promise<boolean> {
  const path = join(folder, name);
  const existing = await readExistingFile(path);
  if (existing === undefined) {
    await createPrivateFolder(folder);
    await replaceFile(path, text);
    return true;
  }
  if (!matchesCanonicalText(existing.text, text)) assertSameEntity(path, existing.text, text);
  const revised = revise?.(existing.text) ?? text;
  if (matchesCanonicalText(existing.text, revised)) return false;
  await saveOriginal?.(name, existing.text);
  await replaceFile(path, revised, existing.mode);
  return true;
}

const overwriteRemedy = 'Move it elsewhere, or choose another folder.';

async function readExistingFile(path: string): Promise<{ text: string; mode: number } | undefined> {
  const found = await withFileErrors('read the file', path, () => ifExists(lstat(path)));
  if (found === undefined) return undefined;
  if (found.isFile() && found.size <= maxConfigurationBytes) {
    const text = decodeConfiguration(await readSmallFile(path, maxConfigurationBytes), path);
    return { text, mode: found.mode & 0o777 };
  }
  const what = found.isFile() ? 'too large to be a configuration file' : 'not a regular file';
  throw new BackupError('notABackup', `Cannot overwrite ${path} because it is ${what}. ${overwriteRemedy}`);
}

function assertSameEntity(path: string, existingText: string, text: string): void {
  const existingConfig = parseConfiguration(isJsonFileName(path) ? existingText : withoutComments(existingText), path);
  const newConfig = parseConfiguration(text, path);
  const notOverwrittenError = (what: string) =>
    new BackupError('notABackup', `Cannot overwrite ${path} because it is ${what}. ${overwriteRemedy}`);
  if (existingConfig.form === 'envelope') throw notOverwrittenError('a backup in an older format');
  if (existingConfig.kind === newConfig.kind && existingConfig.name === newConfig.name) return;
  throw notOverwrittenError(`the configuration of ${existingConfig.kind} ${existingConfig.name}`);
}
