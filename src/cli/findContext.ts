import { statSync } from 'node:fs';
import { basename, sep } from 'node:path';
import { BackupError, configRoot, ContextStore, messageOf, readContextFile, type ContextFile } from '../engine';
import { isContextFolder, resolveLocalPath, usageError, type Invocation } from './readArguments';

/** A context of the NATS CLI, or a context file anywhere else. */
export interface ContextReference {
  name: string;
  /** Absolute path of the file. Undefined for a context in the NATS CLI's folder. */
  path?: string;
}

/**
 * Returns the context from `--context`, then `NATS_CONTEXT`, then the selected one, as the NATS CLI does. With `--server`,
 * the selected context is not used, because that server's backups do not belong in its folder.
 *
 * @throws BackupError `invalidOption`, `fileAccess`
 */
export async function findContext({
  context,
  flags,
}: Pick<Invocation, 'context' | 'flags'>): Promise<ContextReference | undefined> {
  if (flags['no-context']) return undefined;
  if (context !== undefined) return parseContextReference(context, '--context');
  if (process.env['NATS_CONTEXT']) return parseContextReference(process.env['NATS_CONTEXT'], 'NATS_CONTEXT');
  if (flags.server !== undefined || configRoot() === undefined) return undefined;
  const name = await new ContextStore().readSelectedName().catch((error: unknown) => {
    throw new BackupError('fileAccess', `${messageOf(error)} To use no context, pass --no-context.`, { cause: error });
  });
  return name === undefined ? undefined : { name };
}

/** Returns the value of `--context` with which a suggested command uses the same context. */
export async function findContextArgument(invocation: Invocation): Promise<string | undefined> {
  const context = await findContext(invocation);
  return context?.path ?? context?.name;
}

/**
 * Classifies a value as the NATS CLI does: an existing file whose name ends with `.json` is a context file, and the rest
 * of its name is the context's name. A value with a folder cannot be a name, so it is a path even if the file is missing.
 *
 * @param option Flag or variable that has the value, for errors.
 * @throws BackupError `invalidOption`
 */
export function parseContextReference(value: string, option: string): ContextReference {
  const hasFolder = value.includes('/') || value.includes(sep);
  const hasExtension = hasJsonExtension(value);
  if (!hasFolder && !(hasExtension && isExistingFile(value))) return { name: value };
  // The value is not quoted, because it could be a server's URL with a password.
  if (!hasExtension)
    throw usageError(
      isContextFolder(value)
        ? `${option} is a folder, but only one context is possible here. Specify one of its files.`
        : `${option} must be a context's name, or the path of a file that ends with .json. No folder has that path either.`,
    );
  return { name: basename(value).replace(/(?<=.)\.json$/i, ''), path: resolveLocalPath(value, option) };
}

export function hasJsonExtension(name: string): boolean {
  return /\.json$/i.test(name);
}

/** @throws BackupError `contextNotFound`, `invalidContext`, `invalidOption`, `fileAccess` */
export async function readContext({ name, path }: ContextReference): Promise<ContextFile> {
  if (path !== undefined) return await readContextFile(path, name);
  if (configRoot() !== undefined) return await new ContextStore().read(name);
  const advice =
    'Specify the path of a context file instead of a name, or set XDG_CONFIG_HOME to the folder that contains nats/context.';
  throw new BackupError('contextNotFound', `Cannot find context "${name}": this user has no home folder. ${advice}`);
}

function isExistingFile(path: string): boolean {
  try {
    return !statSync(path).isDirectory();
  } catch {
    return false;
  }
}
