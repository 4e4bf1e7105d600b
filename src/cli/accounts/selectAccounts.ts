import { readdir } from 'node:fs/promises';
import { basename, dirname, join, sep } from 'node:path';
import { BackupError, ContextStore, findContextNameProblem, listBackupNames, messageOf } from '../../engine';
import { foldCase, joinNames, matchesPattern } from '../../engine/helpers';
import { applyAsOf } from '../applyAsOf';
import { listCredentialSources } from '../connectionFields';
import { hasJsonExtension, findContext, parseContextReference } from '../findContext';
import { warnOfResult } from '../output';
import { isContextFolder, resolveLocalPath, usageError, type Invocation } from '../readArguments';

/** The invocation of a command for one of several accounts. */
export type AccountInvocation = Invocation & { account: string };

/**
 * Returns one invocation for each account, or undefined if the command line is about a single one. A pattern without a match is
 * kept as a name, so that it fails like an account and does not stop the others.
 *
 * @throws BackupError `invalidOption`; an error of the location
 */
export async function selectAccounts(
  invocation: Invocation,
  signal: AbortSignal,
): Promise<AccountInvocation[] | undefined> {
  const { selection = await selectAllByDefault(invocation), flags, directory } = invocation;
  if (selection === undefined) return undefined;
  checkSelection(invocation, selection.flag);
  const toInvocation = (account: string, value: string): AccountInvocation => ({
    ...invocation,
    flags: { ...flags, [selection.flag]: value },
    context: selection.flag === 'context' ? value : undefined,
    selection: undefined,
    account,
  });
  if (selection.flag === 'name') {
    const listsNames = selection.values.length === 0 || selection.values.some((value) => value.includes('*'));
    const location =
      flags['as-of'] === undefined ? directory : applyAsOf({ ...invocation, source: undefined }).directory;
    const known = listsNames ? await listBackupNames(location, signal) : [];
    const names = selection.values.length === 0 ? known : selection.values.flatMap((value) => match(known, value));
    return [...new Set(names)].map((name) => toInvocation(name, name));
  }
  const values = (await Promise.all(selection.values.map((value) => expandContext(value, invocation)))).flat();
  const references = values.map((value) => parseContextReference(value, '--context'));
  const accounts = new Map(references.map(({ name, path }) => [path ?? name, name]));
  for (const [first, second] of Map.groupBy([...accounts], ([, name]) => foldCase(name)).values())
    if (first && second) {
      const problem = first[1] === second[1] ? 'have the same name' : 'have names that differ only in case';
      throw usageError(
        `The contexts ${first[0]} and ${second[0]} ${problem}, so their backups could share a folder. Rename one.`,
      );
    }
  return [...accounts].map(([value, name]) => toInvocation(name, value));
}

/** Only a command that changes nothing covers the whole location if it has no name. */
async function selectAllByDefault(invocation: Invocation): Promise<Invocation['selection']> {
  const { command, flags } = invocation;
  const isUnnamed =
    (command === 'status' || command === 'list') && (flags.name ?? (await findContext(invocation))) === undefined;
  return isUnnamed ? { flag: 'name', values: [] } : undefined;
}

/** Rejects everything that would lead several names to one account or one backup. */
function checkSelection(
  { command, flags, positionals: [source = 'latest'] }: Invocation,
  flag: 'context' | 'name',
): void {
  const several = flag === 'context' ? 'Several contexts' : 'Several names';
  const conflicts = [
    ...((flag === 'context' ? flags.name && ['--name'] : flags.context && ['--context']) || []),
    ...(command === 'backup' ? listCredentialSources(flags, process.env) : []),
  ];
  if (conflicts.length > 0) {
    const advice =
      flag === 'context'
        ? 'Each context has its own name, address and credentials.'
        : 'Select the accounts with one of these flags.';
    throw usageError(`${several} cannot be combined with ${joinNames(conflicts)}. ${advice}`);
  }
  if (source !== 'latest') throw usageError(`${several} need the source latest. To choose a day, add --before.`);
}

/** Returns the values of `--context` that a name, a pattern, a path or a folder stands for. */
async function expandContext(value: string, invocation: Invocation): Promise<string[]> {
  const hasFolder = value.includes('/') || value.includes(sep);
  if (isContextFolder(value)) {
    const folder = resolveLocalPath(value, '--context');
    const files = await listContextFiles(folder, invocation);
    if (files.length === 0)
      throw new BackupError('fileAccess', `The folder ${folder} has no context file, whose name must end with .json.`);
    return files.map((file) => join(folder, file));
  }
  if (!(hasFolder ? basename(value) : value).includes('*')) return [value];
  if (!hasFolder && !hasJsonExtension(value)) {
    const paths = new Map((await new ContextStore().list()).map(({ name, path }) => [name, path]));
    // The path makes the account fail with the advice to rename its file.
    return match([...paths.keys()], value).map((name) => (findContextNameProblem(name) && paths.get(name)) || name);
  }
  const folder = resolveLocalPath(dirname(value), '--context');
  return match(await listContextFiles(folder, invocation), basename(value)).map((file) => join(folder, file));
}

/** Hidden files are omitted, because editors and archives leave them next to the originals. */
async function listContextFiles(folder: string, invocation: Invocation): Promise<string[]> {
  const files = await readdir(folder).catch((error: unknown) => {
    throw new BackupError('fileAccess', `Could not list the context files in ${folder}. ${messageOf(error)}`, {
      cause: error,
    });
  });
  const visible = files.filter((file) => !file.startsWith('.')).sort();
  for (const file of visible.filter((each) => /\.json\.txt$/i.test(each)))
    warnOfResult(invocation, `${join(folder, file)} is ignored, because its name does not end with .json. Rename it.`);
  return visible.filter(hasJsonExtension);
}

/** A name can contain `*`, and then selects only itself. */
function match(names: readonly string[], pattern: string): string[] {
  const matches = names.includes(pattern) ? [] : names.filter((name) => matchesPattern(name, pattern));
  return matches.length > 0 ? matches : [pattern];
}
