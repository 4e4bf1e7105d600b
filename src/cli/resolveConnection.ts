import { basename, dirname } from 'node:path';
import {
  BackupError,
  CatalogReader,
  contextFolderName,
  findMissingUrlWarning,
  isBackupError,
  registerContextSecrets,
  resolveContext,
  type ConnectionSettings,
  type ContextFile,
} from '../engine';
import { joinNames, quoteInSentence } from '../engine/helpers';
import type { CommandSpec } from './commandSpec';
import { commandTable } from './commandTable';
import { describeFieldProblem, findIgnoredCredentials, mergeConnectionFields } from './connectionFields';
import { findContext, parseContextReference, readContext, type ContextReference } from './findContext';
import { printLog, warnOfResult } from './output';
import { usageError, type Invocation } from './readArguments';

/** The fields of a connection, and those of its context before flags and variables were applied. */
interface ConnectionFields {
  merged: ContextFile;
  /** Undefined if there is no context. */
  saved: ContextFile | undefined;
}

/** Name of a server that has no context, for a command that stores nothing under the name. */
export const unnamedServer = 'server';

/**
 * Returns the name under which the backups are stored in the location: `--name`, or else the context's name.
 *
 * @throws BackupError `invalidOption`, `fileAccess`
 */
export async function resolveBackupName(invocation: Invocation): Promise<string> {
  const name = invocation.flags.name ?? (await findContext(invocation))?.name;
  if (name !== undefined) return name;
  const advice = "Specify one with --context or NATS_CONTEXT, or name the backups' folder with --name.";
  throw new BackupError(
    'invalidOption',
    `No context is selected. ${advice}${await describeBackupNames(invocation.directory)}`,
  );
}

/**
 * Returns a sentence that lists the names of the backups in a location, or an empty string if it has none.
 *
 * @param requested A name to omit, because the caller found no backups under it.
 */
export async function describeBackupNames(location: string, requested?: string): Promise<string> {
  const sets = await new CatalogReader().findSetsByContext([location]).catch(() => new Map<string, Set<string>>());
  const names = [...sets.keys()];
  const owner = names.find((name) => contextFolderName(name) === basename(location));
  const hasOwnSets = owner !== undefined && [...(sets.get(owner) ?? [])].some((set) => dirname(set) === location);
  if (hasOwnSets)
    return ` ${location} is the folder of one context. Pass its parent: --directory ${quoteInSentence(dirname(location)) ?? '<PARENT>'} --name ${quoteInSentence(owner) ?? '<CONTEXT>'}`;
  const others = names.filter((name) => name !== requested);
  return others.length === 0 ? '' : ` ${location} has backups of: ${others.sort().join(', ')}.`;
}

/**
 * Returns the settings for a connection that cannot change the server. Their `context` is the name under which the
 * backups are stored.
 *
 * @param defaultName Name to use if there is neither a context nor `--name`. Without it, that case is an error.
 * @throws BackupError if the settings cannot be used.
 */
export async function resolveReadOnlySettings(
  invocation: Invocation,
  signal: AbortSignal,
  defaultName?: string,
): Promise<ConnectionSettings> {
  const reference = await findContext(invocation);
  const context = reference?.name;
  const ignoredUrl = describeIgnoredUrl(invocation, context);
  if (ignoredUrl !== undefined) warnOfResult(invocation, `${ignoredUrl} To use it, pass --no-context.`);
  const fields = await readConnectionFields(invocation, reference);
  const name = invocation.flags.name ?? context ?? defaultName ?? (await resolveBackupName(invocation));
  return {
    ...(await resolveFields({ name: context ?? name }, fields, invocation, signal)),
    context: name,
    readOnly: true,
  };
}

/**
 * Returns the settings for a command that writes to the server. Their `context` is the name of the NATS context,
 * because `--name` then selects the backups to read, which can be those of another server.
 *
 * @param defaultName Name to use if there is neither a context nor `--name`. Without it, that case is an error.
 * @throws BackupError if the settings cannot be used, or if it is ambiguous which server is meant.
 */
export async function resolveWritableSettings(
  invocation: Invocation,
  signal: AbortSignal,
  defaultName?: string,
): Promise<ConnectionSettings> {
  const reference = await findContext(invocation);
  const context = reference?.name;
  const ignoredUrl = describeIgnoredUrl(invocation, context);
  if (ignoredUrl !== undefined) {
    const advice = `Pass --context ${quoteInSentence(reference?.path ?? context ?? '') ?? '<CONTEXT>'} to write to the context's server, or --no-context to write to NATS_URL.`;
    throw new BackupError('invalidOption', `${ignoredUrl} ${advice}`);
  }
  const fields = await readConnectionFields(invocation, reference);
  const name = context ?? invocation.flags.name ?? defaultName ?? (await resolveBackupName(invocation));
  const settings = await resolveFields({ name }, fields, invocation, signal);
  return invocation.flags['dry-run'] ? { ...settings, readOnly: true } : settings;
}

/** Returns read-only settings for the context of `--system-context`. Connection flags and variables do not apply to it. */
export async function resolveOtherContext(
  value: string,
  invocation: Invocation,
  signal: AbortSignal,
): Promise<ConnectionSettings> {
  const reference = parseContextReference(value, '--system-context');
  const saved = await readContext(reference);
  return {
    ...(await resolveFields({ name: reference.name, usesFlags: false }, { merged: saved, saved }, invocation, signal)),
    readOnly: true,
  };
}

function describeIgnoredUrl({ flags }: Invocation, context: string | undefined): string | undefined {
  const isSettled = flags.context !== undefined || flags.server !== undefined;
  if (context === undefined || isSettled || !process.env['NATS_URL']) return undefined;
  return `NATS_URL is set, but context "${context}" takes precedence.`;
}

async function readConnectionFields(
  invocation: Invocation,
  reference: ContextReference | undefined,
): Promise<ConnectionFields> {
  const { flags } = invocation;
  const context = reference?.name;
  if (context === undefined && flags.server === undefined && !process.env['NATS_URL']) {
    throw usageError(
      'No context is selected. Specify one with --context or NATS_CONTEXT, or an address with --server or NATS_URL.',
    );
  }
  if (context !== undefined && flags.server !== undefined) {
    printLog(invocation, 'info', `The credentials of context "${context}" are not sent to the address from --server.`);
  }
  const file = reference && (await readContext(reference));
  const fields = mergeConnectionFields(flags, file, process.env);
  const warning = findMissingUrlWarning(fields, context ?? '');
  if (warning !== undefined) warnOfResult(invocation, warning);
  if (reference !== undefined) reportIgnoredCredentials(invocation, reference, fields);
  // In restic, this flag has the password that encrypts the backups.
  if (flags['password-file'] !== undefined && !fields.user)
    warnOfResult(
      invocation,
      '--password-file is ignored, because no NATS user is set. To encrypt backups, use --recipient.',
    );
  return { merged: fields, saved: file };
}

/** @throws BackupError `invalidOption` if the command does not accept any doubt about the account. */
function reportIgnoredCredentials(invocation: Invocation, { name, path }: ContextReference, fields: ContextFile): void {
  const { command, flags } = invocation;
  const ignored = findIgnoredCredentials(flags, fields, process.env);
  if (ignored.length === 0) return;
  const problem =
    `${joinNames(ignored)} ${ignored.length === 1 ? 'is' : 'are'} ignored, because context "${name}" takes precedence. ` +
    'The NATS CLI prefers variables, so it may use another account.';
  const advice = `To use the variables, pass --no-context${process.env['NATS_URL'] ? '' : ' and --server'}.`;
  const { rejectsIgnoredCredentials }: CommandSpec = commandTable[command];
  if (rejectsIgnoredCredentials && flags.context === undefined)
    throw new BackupError(
      'invalidOption',
      `${problem} ${advice} To use the context, pass --context ${quoteInSentence(path ?? name) ?? '<CONTEXT>'}.`,
    );
  warnOfResult(invocation, `${problem} ${advice}`);
}

async function resolveFields(
  { name, usesFlags = true }: { name: string; usesFlags?: boolean },
  { merged, saved }: ConnectionFields,
  invocation: Invocation,
  signal: AbortSignal,
): Promise<ConnectionSettings> {
  const { allowPrograms, flags } = invocation;
  const warn = (text: string) => warnOfResult(invocation, text);
  const canSendTokenAlone = usesFlags && Boolean(flags.token ?? flags['token-file']) && flags.creds === undefined;
  const onUnusableCreds = (error: BackupError) =>
    warn(`Only the token is sent. ${describeFieldProblem(error, merged, saved)}`);
  registerContextSecrets(name, merged);
  try {
    return await resolveContext(name, merged, {
      allowPrograms,
      allowPipes: true,
      allowRelativePaths: true,
      ...(canSendTokenAlone && { onUnusableCreds }),
      signal,
      warn,
    });
  } catch (error) {
    if (!isBackupError(error)) throw error;
    const text = describeFieldProblem(error, merged, saved);
    if (error.code === 'invalidContext')
      throw saved === undefined ? usageError(text) : new BackupError(error.code, text, error);
    if (error.option !== 'allowPrograms') throw error;
    throw new BackupError('invalidOption', `${text} To allow it, pass --allow-programs.`, { cause: error });
  }
}
