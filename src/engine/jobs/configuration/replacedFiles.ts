import { dirname, join } from 'node:path';
import { writeUndoRecord } from '../../backupSet/configuration/undoRecord';
import { formatSetFolderName } from '../../backupSet/layout/layout';
import type { ExistingFiles } from './existingFiles';
import {
  decodeConfiguration,
  maxConfigurationBytes,
  readConfigurationFile,
} from '../../backupSet/configuration/readConfigurationFile';
import { createPrivateFolder, flush, writePrivateFile } from '../../disk/privateFile';
import { readSmallFile } from '../../disk/readJson';
import { createUndoFolder } from '../../backupSet/configuration/saveConfigurations';
import { withStreamName } from '../../config/text/streamFieldEdits';

/**
 * Saves the contents of files before they are overwritten or removed, because they may contain uncommitted edits. The
 * undo folder is created for the first saved file and can be restored directly.
 */
export class ReplacedFiles {
  private folder: Promise<string> | undefined;
  private createdFolder: string | undefined;
  private readonly savedNames = new Set<string>();

  /**
   * @param directory Absolute path of the folder that contains the files.
   * @param undoFolder Absolute path. See `undoFolderOf`.
   */
  constructor(
    private readonly directory: string,
    private readonly undoFolder: string,
    private readonly existing: ExistingFiles,
    private readonly now = new Date(),
  ) {}

  /** Absolute path of the created folder, or undefined if no file was saved. */
  get path(): string | undefined {
    return this.createdFolder;
  }

  /**
   * Saves the first version of a file. The copy of a consumer file must identify its stream, so an inferred stream is
   * written into the copy. Otherwise the stream file is saved with it. Callers must therefore save a stream's file
   * before its consumer files.
   *
   * @throws BackupError `diskFull`, `fileAccess`
   */
  async saveOriginal(name: string, text: string): Promise<void> {
    if (this.savedNames.has(name)) return;
    const inferred = this.existing.inferred.get(name);
    if (inferred !== undefined) return await this.write(name, withStreamName(text, inferred.stream));
    await this.write(name, text);
    const streamFile = this.existing.findStreamFileOf(name);
    if (streamFile === undefined || this.savedNames.has(streamFile)) return;
    const path = join(this.directory, streamFile);
    // A missing or unrelated file does not identify a stream.
    if (!('parsed' in (await readConfigurationFile(path)))) return;
    await this.write(streamFile, decodeConfiguration(await readSmallFile(path, maxConfigurationBytes), path));
  }

  private async createFolder(): Promise<string> {
    const folder = await createUndoFolder(this.undoFolder, formatSetFolderName(this.now));
    await writeUndoRecord(folder, { operation: 'export', updates: [], losses: [], directory: this.directory });
    return folder;
  }

  private async write(name: string, text: string): Promise<void> {
    this.savedNames.add(name);
    this.folder ??= this.createFolder();
    this.createdFolder = await this.folder;
    const path = join(this.createdFolder, name);
    await createPrivateFolder(dirname(path));
    await writePrivateFile(path, text);
    await flush(path, 'file');
  }
}
