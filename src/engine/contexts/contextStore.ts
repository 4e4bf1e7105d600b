import { readdir, readFile, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { withFileErrors } from '../disk/fileError';
import { createPrivateFolder } from '../disk/privateFile';
import { ifExists } from '../disk/readJson';
import { replaceFile } from '../disk/replaceFile';
import { removeWithRetry } from '../disk/retryWhileFileBusy';
import { missingHomeFolder } from '../disk/userFolders';
import { BackupError, isBackupError } from '../errors';
import { decodeText, EncodingError } from '../util/text/decodeText';
import { checkContextFile } from './checkContextFile';
import { configRoot } from './configRoot';
import {
  decodeContextFile,
  maxContextFileBytes,
  parseContextFile,
  serializeContextFile,
  type ContextFile,
} from './contextFile';
import { checkContextFileName, checkContextName } from './contextName';
import { registerContextSecrets } from './registerContextSecrets';

/** A context on disk, with its contents or the error that prevented reading it. */
export type ContextEntry =
  | { name: string; path: string; file: ContextFile; error?: undefined }
  | { name: string; path: string; file?: undefined; error: BackupError };

/**
 * Reads and writes the NATS CLI's context files. Nothing is cached, so each call sees changes made by other programs.
 * To be notified of changes, watch {@link folder}.
 */
export class ContextStore {
  /**
   * Path of `<config root>/nats`, which contains the context folder and the file that names the selected context. The
   * folder may not exist yet.
   */
  readonly root: string;
  /** Path of `<config root>/nats/context`. It may not exist yet. */
  readonly folder: string;

  /**
   * Creates a store for the contexts under a configuration root.
   *
   * @param config Configuration root. See {@link configRoot}. Without one, the store is empty.
   */
  constructor(config: string = configRoot() ?? missingHomeFolder) {
    this.root = join(config, 'nats');
    this.folder = join(this.root, 'context');
  }

  path(name: string): string {
    return join(this.folder, `${name}.json`);
  }

  /**
   * Lists all contexts, sorted by name. A file that is damaged or has an invalid name is listed with its error. An
   * empty file is skipped, as in the NATS CLI.
   *
   * @throws BackupError `fileAccess`
   */
  async list(): Promise<ContextEntry[]> {
    const names = (await this.listFileNames())
      .filter((file) => file.endsWith('.json'))
      .map((file) => file.slice(0, -'.json'.length))
      .filter((name) => name !== '');
    const entries = await Promise.all(names.sort().map((name) => this.readEntry(name)));
    return entries.filter((entry) => entry !== undefined);
  }

  /**
   * Reads a context and registers its secrets for redaction.
   *
   * @throws BackupError `contextNotFound`, `invalidContext`, `fileAccess`
   */
  async read(name: string): Promise<ContextFile> {
    checkContextName(name);
    const text = await readContextText(this.path(name), name);
    if (text === undefined) throw this.notFoundError(name);
    if (text === '')
      throw new BackupError(
        'contextNotFound',
        `Context "${name}" does not exist, because ${this.path(name)} is empty.`,
      );
    return parseAndRegisterSecrets(text, name);
  }

  /**
   * Writes a context file atomically. To edit a context, modify and pass the result of {@link read}, so that unknown
   * fields are preserved.
   *
   * @throws BackupError `invalidOption` if the name is invalid or, with `mustBeNew`, already in use; `invalidContext`
   * if the NATS CLI would reject the file; `fileAccess`, `diskFull`
   */
  async save(name: string, file: ContextFile, options: { mustBeNew?: boolean } = {}): Promise<void> {
    checkContextName(name);
    checkContextFile(file, name);
    if (options.mustBeNew && (await this.exists(name))) throw nameTakenError(name);
    await createPrivateFolder(this.folder);
    await replaceFile(this.path(name), serializeContextFile(file));
  }

  /**
   * Removes a context. If it was selected, clears the selection.
   *
   * @throws BackupError `contextNotFound`, `fileAccess`
   */
  async remove(name: string): Promise<void> {
    checkContextName(name);
    await this.removeFile(name);
    if ((await this.readSelectedName()) === name) await this.select(undefined);
  }

  /** Returns the name of the selected context, which may no longer exist. */
  async readSelectedName(): Promise<string | undefined> {
    const path = join(this.root, 'context.txt');
    const bytes = await withFileErrors('read the selected context', path, () => ifExists(readFile(path)));
    try {
      return (bytes && decodeText(bytes).trim()) || undefined;
    } catch (error) {
      throw error instanceof EncodingError ? new BackupError('fileAccess', `${path} ${error.message}.`) : error;
    }
  }

  /**
   * Selects a context, or clears the selection if `name` is undefined.
   *
   * @throws BackupError `contextNotFound`, `fileAccess`
   */
  async select(name: string | undefined): Promise<void> {
    if (name !== undefined && !(await this.exists(name))) throw this.notFoundError(name);
    await createPrivateFolder(this.root);
    const previousName = await this.readSelectedName();
    if (previousName !== undefined) await replaceFile(join(this.root, 'previous-context.txt'), previousName);
    const selection = join(this.root, 'context.txt');
    if (name !== undefined) await replaceFile(selection, name);
    else
      await withFileErrors('clear the selected context', selection, () => removeWithRetry(selection, { force: true }));
  }

  private async readEntry(name: string): Promise<ContextEntry | undefined> {
    const path = this.path(name);
    try {
      const text = await readContextText(path, name);
      if (text === undefined || text === '') return undefined;
      checkContextFileName(name);
      return { name, path, file: parseAndRegisterSecrets(text, name) };
    } catch (error) {
      if (isBackupError(error)) return { name, path, error };
      throw error;
    }
  }

  private async exists(name: string): Promise<boolean> {
    const path = this.path(name);
    return withFileErrors(`check for context "${name}"`, path, async () => (await ifExists(stat(path))) !== undefined);
  }

  private async listFileNames(): Promise<string[]> {
    // Report a file in place of the folder as an error, because it also prevents saving contexts.
    const names = () => ifExists(readdir(this.folder), ['ENOENT']);
    return (await withFileErrors('list the contexts', this.folder, names)) ?? [];
  }

  private async removeFile(name: string): Promise<void> {
    if (!(await this.exists(name))) throw this.notFoundError(name);
    const path = this.path(name);
    await withFileErrors(`remove context "${name}"`, path, () => removeWithRetry(path, { force: true }));
  }

  private notFoundError(name: string): BackupError {
    return new BackupError('contextNotFound', `Context "${name}" does not exist in ${this.folder}.`);
  }
}

/**
 * Reads a context file that can be outside the store, and registers its secrets for redaction.
 *
 * @throws BackupError `invalidOption`, `contextNotFound`, `invalidContext`, `fileAccess`
 */
export async function readContextFile(path: string, name: string): Promise<ContextFile> {
  checkContextFileName(name);
  const text = await readContextText(path, name);
  if (text) return parseAndRegisterSecrets(text, name);
  const problem = text === undefined ? 'does not exist' : 'is empty';
  throw new BackupError('contextNotFound', `The context file ${path} ${problem}. Check the path.`);
}

/** Returns the file's text, or undefined if the file does not exist. */
async function readContextText(path: string, name: string): Promise<string | undefined> {
  return withFileErrors(`read context "${name}"`, path, async () => {
    const info = await ifExists(stat(path));
    if (info === undefined) return undefined;
    if (!info.isFile() || info.size > maxContextFileBytes) {
      const reason = info.isFile() ? `is larger than ${maxContextFileBytes} bytes` : 'is not a regular file';
      throw new BackupError('invalidContext', `The file for context "${name}" (${path}) ${reason}.`, { context: name });
    }
    const bytes = await ifExists(readFile(path));
    return bytes && decodeContextFile(bytes, name);
  });
}

/**
 * Parses a context and registers its secrets for redaction, because any caller might include the context in a message.
 */
function parseAndRegisterSecrets(text: string, name: string): ContextFile {
  const file = parseContextFile(text, name);
  registerContextSecrets(name, file);
  return file;
}

function nameTakenError(name: string): BackupError {
  const message = `Context "${name}" already exists. Edit it, or choose another name.`;
  return new BackupError('invalidOption', message, { option: 'name' });
}
