import { lstat } from 'node:fs/promises';
import { basename, dirname, join, posix, relative, sep } from 'node:path';
import { entityKey, type EntityName } from '../../config/names/entityKey';
import { BackupError } from '../../errors';
import { backupJsonName, isConfigurationFileName, isSetFolderName } from '../../backupSet/layout/layout';
import { listFolder, listFolderIfExists } from '../../backupSet/layout/listFolder';
import {
  consumerFileName,
  hashedConsumerPartOf,
  hashedStreamPartOf,
  streamFileName,
} from '../../backupSet/layout/names';
import { listStandaloneArchives } from '../../backupSet/read/flatFolder';
import { readFolderConfigurations } from '../../backupSet/sources/fromFiles';
import { withFileErrors } from '../../disk/fileError';
import { ifExists } from '../../disk/readJson';
import { realPathOf } from '../../storage/storedFiles';
import { foldCase } from '../../util/text/foldCase';
import type { ConfigurationProblem, SourceConfiguration } from '../../backupSet/configuration/configurationSource';
import { inferConsumerStreams, type StreamHints } from '../../backupSet/configuration/inferConsumerStreams';
import { preferJsonFiles } from '../../backupSet/configuration/preferJsonFiles';
import { fileStemOf } from '../../backupSet/configuration/resolveConsumerStreams';

const maxFileNameBytes = 255;

/**
 * The files of a configuration folder by the stream or consumer that they define, because users rename and move them.
 * All names are relative to the folder and use `/` as the separator.
 */
export class ExistingFiles {
  /** The consumers whose stream was inferred, by file name. */
  readonly inferred = new Map<string, SourceConfiguration>();
  /** The problems of the user's files that belong to no known stream, and are therefore never updated. */
  readonly skipped: ConfigurationProblem[] = [];
  /** The warnings about files that are not read, such as templates. */
  readonly warnings: string[] = [];
  /** The problems of the consumer files whose stream is unknown, by consumer name. */
  private readonly unassigned = new Map<string, ConfigurationProblem>();
  private readonly namesByEntity = new Map<string, string[]>();
  private readonly entitiesByName = new Map<string, EntityName>();
  private readonly copiesByName = new Map<string, string[]>();
  private readonly archiveFiles = new Set<string>();
  private readonly foldedNames = new Set<string>();

  private constructor(private readonly folder: string) {}

  /**
   * Finds the files that a drift check reads, except those that belong to a backup. Invalid files are included, so
   * that no second file is created for their stream or consumer.
   *
   * @param folder Absolute path. The folder does not have to exist.
   * @throws BackupError `fileAccess`
   */
  static async read(folder: string, hints: StreamHints): Promise<ExistingFiles> {
    const existing = new ExistingFiles(folder);
    const listing = await listFolderIfExists(folder);
    if (listing === undefined) return existing;
    if ('problem' in listing) throw listing.problem;
    const copies: [file: string, original: string][] = [];
    const onCopy = (file: string, original: string) => copies.push([file, original]);
    const read = await readFolderConfigurations(listing, { onCopy });
    const collected = preferJsonFiles(await inferConsumerStreams(read, hints), onCopy);
    const { found, problems, archives, sets = [] } = collected;
    for (const { text } of read.warnings ?? []) existing.warnings.push(text);
    const backups = new Set([...sets, ...archives.map(({ path }) => dirname(path))]);
    const isOutsideBackups = ({ file }: { file: string }) => !isInBackup(file, folder, backups);
    for (const each of found) if (await belongsToArchive(each)) existing.archiveFiles.add(existing.nameOf(each.file));
    const updatable = found
      .filter(
        ({ form, file }) =>
          form === 'plain' ||
          form === 'wrapped' ||
          (form === 'backupJson' && !existing.archiveFiles.has(existing.nameOf(file))),
      )
      .filter(isOutsideBackups);
    const withPlainFile = new Set(updatable.filter(({ form }) => form !== 'backupJson').map(entityKey));
    for (const each of updatable) {
      // A plain file takes precedence, as it does in a plan.
      if (each.form !== 'backupJson' || !withPlainFile.has(entityKey(each))) existing.add(each.file, each);
      if (each.inference) existing.inferred.set(existing.nameOf(each.file), each);
    }
    for (const [file, original] of copies) {
      // A link follows its target.
      if (!isOutsideBackups({ file }) || (await realPathOf(file)) === (await realPathOf(original))) continue;
      const name = existing.nameOf(original);
      existing.copiesByName.set(name, [...existing.listCopies(name), existing.nameOf(file)]);
    }
    for (const problem of problems.filter(isOutsideBackups)) {
      const { file, defines } = problem;
      if (defines?.stream !== undefined) existing.add(file, { ...defines, stream: defines.stream });
      else if (!isConfigurationFileName(basename(file))) {
        existing.skipped.push(problem);
        if (defines?.consumer !== undefined) existing.unassigned.set(defines.consumer, problem);
      }
    }
    return existing;
  }

  /** Returns whether a file defines the stream or consumer. */
  has(entity: EntityName): boolean {
    return this.namesByEntity.has(entityKey(entity));
  }

  /**
   * Returns the name of a stream's file, which is `defaultName` if no other file defines the stream. The name gets a
   * hash if the volume does not distinguish it from the name of another file.
   *
   * @throws BackupError `notABackup` if the choice is ambiguous, or if the default name is taken by another stream.
   */
  async chooseStreamFile(stream: string, defaultName: string): Promise<string> {
    const name =
      this.findFile({ stream }, defaultName) ??
      ((await this.isTakenInOtherCase(defaultName)) ? streamFileName(hashedStreamPartOf(stream)) : defaultName);
    if (this.archiveFiles.has(name)) throw this.takenError(name, 'an archive');
    const owner = this.entitiesByName.get(name);
    if (owner === undefined || owner.consumer !== undefined || owner.stream === stream) return name;
    throw this.takenError(name, `stream ${owner.stream}`);
  }

  /**
   * Returns the name of a consumer's file. A new file is placed next to the stream's file and named after it. Its name
   * gets a hash if the volume does not distinguish it from the name of another file.
   *
   * @throws BackupError `notABackup` if the choice is ambiguous, or if the name is taken by a consumer of another stream.
   */
  async chooseConsumerFile(consumer: Required<EntityName>, defaultName: string, streamFile: string): Promise<string> {
    const newName = placeNextTo(streamFile, defaultName);
    const found = this.findFile(consumer, newName);
    if (found !== undefined) return found;
    // A new file could be a duplicate of the file whose stream is unknown.
    const unassigned = this.unassigned.get(consumer.consumer);
    if (unassigned !== undefined) throw unassigned.error;
    const owner = this.entitiesByName.get(newName);
    if (owner?.consumer !== undefined && owner.stream !== consumer.stream)
      throw this.takenError(newName, `consumer ${owner.consumer} of stream ${owner.stream}`);
    if (!(await this.isTakenInOtherCase(newName))) return newName;
    return placeNextTo(
      streamFile,
      consumerFileName(hashedStreamPartOf(consumer.stream), hashedConsumerPartOf(consumer.consumer)),
    );
  }

  /** Returns the files such as `orders.conf` that are equal copies of a `.json` file. */
  listCopies(name: string): string[] {
    return this.copiesByName.get(name) ?? [];
  }

  /** Returns the file that defines the stream of a consumer file, preferring one in the same folder. */
  findStreamFileOf(name: string): string | undefined {
    const entity = this.entitiesByName.get(name);
    if (entity?.consumer === undefined) return undefined;
    const names = this.namesByEntity.get(entity.stream) ?? [];
    return names.find((each) => posix.dirname(each) === posix.dirname(name)) ?? names[0];
  }

  private add(file: string, entity: EntityName): void {
    const name = this.nameOf(file);
    const key = entityKey(entity);
    this.entitiesByName.set(name, entity);
    this.foldedNames.add(foldCase(name));
    this.namesByEntity.set(key, [...(this.namesByEntity.get(key) ?? []), name]);
  }

  private nameOf(file: string): string {
    return relative(this.folder, file).replaceAll(sep, '/');
  }

  private takenError(name: string, owner: string): BackupError {
    const text =
      `Cannot overwrite ${join(this.folder, name)} because it is the configuration of ${owner}. ` +
      `Move it elsewhere, or choose another folder.`;
    return new BackupError('notABackup', text);
  }

  private async isTakenInOtherCase(name: string): Promise<boolean> {
    if (this.entitiesByName.has(name) || !this.foldedNames.has(foldCase(name))) return false;
    const path = join(this.folder, name);
    return (await withFileErrors('read the file', path, () => ifExists(lstat(path)))) !== undefined;
  }

  private findFile(entity: EntityName, preferredName: string): string | undefined {
    const names = this.namesByEntity.get(entityKey(entity)) ?? [];
    if (names.includes(preferredName)) return preferredName;
    if (names.length <= 1) return names[0];
    const { stream, consumer } = entity;
    const what = consumer === undefined ? `stream ${stream}` : `consumer ${consumer} of stream ${stream}`;
    const paths = names.slice(0, 2).map((name) => join(this.folder, name));
    const text =
      `Cannot choose a file to update because ${what} is defined in both ${paths.join(' and ')}. ` +
      `Keep only the file you want, or choose another folder.`;
    throw new BackupError('notABackup', text);
  }
}

/** Returns whether a file has the stream info that a backup saved next to its archive. */
async function belongsToArchive({ kind, form, file }: SourceConfiguration): Promise<boolean> {
  if (kind !== 'stream' || form !== 'backupJson') return false;
  const name = basename(file);
  if (!isConfigurationFileName(name)) return name === backupJsonName;
  const archives = listStandaloneArchives(await listFolder(dirname(file)));
  return archives.some((archive) => archive.startsWith(name.replace(/json$/i, '')));
}

function isInBackup(file: string, folder: string, backups: ReadonlySet<string>): boolean {
  let parent = folder;
  for (const segment of relative(folder, file).split(sep).slice(0, -1)) {
    parent = join(parent, segment);
    // The name also identifies a set that has lost its manifest.
    if (backups.has(parent) || isSetFolderName(segment)) return true;
  }
  return false;
}

/** Moves the name of a consumer's file next to the stream's file, and names it after that file unless it would be too long. */
function placeNextTo(streamFile: string, consumerFile: string): string {
  const name = fileStemOf(streamFile) + consumerFile.slice(consumerFile.indexOf('_consumer_'));
  return posix.join(posix.dirname(streamFile), Buffer.byteLength(name) <= maxFileNameBytes ? name : consumerFile);
}
