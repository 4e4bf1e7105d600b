import { lstat } from 'node:fs/promises';
import { basename, dirname, join, posix, relative, sep } from 'node:path';
import { entityKey } from '../../config/names/entityKey';
import { BackupError } from '../../errors';
import { isSetFolderName } from '../../backupSet/layout/layout';
import { listFolderIfExists } from '../../backupSet/layout/listFolder';
import {
  consumerFileName,
  hashedConsumerPartOf,
  hashedStreamPartOf,
  streamFileName,
} from '../../backupSet/layout/names';
import { readFolderConfigurations } from '../../backupSet/sources/fromFolder';
import { withFileErrors } from '../../disk/fileError';
import { ifExists } from '../../disk/readJson';
import { foldCase } from '../../util/text/foldCase';

interface Entity {
  stream: string;
  consumer?: string;
}

const maxFileNameBytes = 255;

/**
 * The files of a configuration folder by the stream or consumer that they define, because users rename and move them.
 * All names are relative to the folder and use `/` as the separator.
 */
export class ExistingFiles {
  private readonly namesByEntity = new Map<string, string[]>();
  private readonly entitiesByName = new Map<string, Entity>();
  private readonly foldedNames = new Set<string>();

  private constructor(private readonly folder: string) {}

  /**
   * Finds the files that a drift check reads, except those that belong to a backup. Invalid files are included, so
   * that no second file is created for their stream or consumer.
   *
   * @param folder Absolute path. The folder does not have to exist.
   * @throws BackupError `fileAccess`
   */
  static async read(folder: string): Promise<ExistingFiles> {
    const existing = new ExistingFiles(folder);
    const listing = await listFolderIfExists(folder);
    if (listing === undefined) return existing;
    if ('problem' in listing) throw listing.problem;
    const { found, problems, archives, sets = [] } = await readFolderConfigurations(listing);
    const backups = new Set([...sets, ...archives.map(({ path }) => dirname(path))]);
    const add = (file: string, entity: Entity) => {
      const segments = relative(folder, file).split(sep);
      let parent = folder;
      for (const segment of segments.slice(0, -1)) {
        parent = join(parent, segment);
        // The name also identifies a set that has lost its manifest.
        if (backups.has(parent) || isSetFolderName(segment)) return;
      }
      const name = segments.join('/');
      const key = entityKey(entity);
      existing.entitiesByName.set(name, entity);
      existing.foldedNames.add(foldCase(name));
      existing.namesByEntity.set(key, [...(existing.namesByEntity.get(key) ?? []), name]);
    };
    for (const each of found) if (each.form === 'plain') add(each.file, each);
    for (const { file, defines } of problems) {
      if (defines?.stream !== undefined) add(file, { ...defines, stream: defines.stream });
    }
    return existing;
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
    const owner = this.entitiesByName.get(name);
    if (owner === undefined || owner.consumer !== undefined || owner.stream === stream) return name;
    const text =
      `Cannot overwrite ${join(this.folder, name)} because it is the configuration of stream ${owner.stream}. ` +
      `Move it elsewhere, or choose another folder.`;
    throw new BackupError('notABackup', text);
  }

  /**
   * Returns the name of a consumer's file. A new file is placed next to the stream's file and named after it. Its name
   * gets a hash if the volume does not distinguish it from the name of another file.
   *
   * @throws BackupError `notABackup` if the choice is ambiguous.
   */
  async chooseConsumerFile(consumer: Required<Entity>, defaultName: string, streamFile: string): Promise<string> {
    const newName = placeNextTo(streamFile, defaultName);
    const found = this.findFile(consumer, newName);
    if (found !== undefined || !(await this.isTakenInOtherCase(newName))) return found ?? newName;
    return placeNextTo(
      streamFile,
      consumerFileName(hashedStreamPartOf(consumer.stream), hashedConsumerPartOf(consumer.consumer)),
    );
  }

  /** Returns the file that defines the stream of a consumer file, preferring one in the same folder. */
  findStreamFileOf(name: string): string | undefined {
    const entity = this.entitiesByName.get(name);
    if (entity?.consumer === undefined) return undefined;
    const names = this.namesByEntity.get(entity.stream) ?? [];
    return names.find((each) => posix.dirname(each) === posix.dirname(name)) ?? names[0];
  }

  private async isTakenInOtherCase(name: string): Promise<boolean> {
    if (this.entitiesByName.has(name) || !this.foldedNames.has(foldCase(name))) return false;
    const path = join(this.folder, name);
    return (await withFileErrors('read the file', path, () => ifExists(lstat(path)))) !== undefined;
  }

  private findFile(entity: Entity, preferredName: string): string | undefined {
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

/** Moves the name of a consumer's file next to the stream's file, and names it after that file unless it would be too long. */
function placeNextTo(streamFile: string, consumerFile: string): string {
  const name = basename(streamFile).replace(/\.json$/i, '') + consumerFile.slice(consumerFile.indexOf('_consumer_'));
  return posix.join(posix.dirname(streamFile), Buffer.byteLength(name) <= maxFileNameBytes ? name : consumerFile);
}
