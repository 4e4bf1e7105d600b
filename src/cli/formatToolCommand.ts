import { findCommandNeeds, identifySource, type CommandNeeds, type IdentifiedSource } from '../engine';
import { connectionPlaceholder, ShellCommand, type ShellWord } from '../engine/helpers';
import { recipients, type CommandSpec } from './commandSpec';
import { commandTable } from './commandTable';
import { findContext } from './findContext';
import { connectionFlags, flagVariables, storageFlags } from './flags';
import { formatFlag, hideSecrets, namesOf, repeatFlags } from './formatFlags';
import { assertUsableSafetyLocation, findBackupLocation, findSafetyLocation } from './locations';
import type { Invocation } from './readArguments';
import { unnamedServer } from './resolveConnection';

/** The words of a step's command, and the groups of options that it takes from the invocation. */
export interface Command {
  goal: string;
  words: string[];
  /** True if the command needs no server. */
  isOffline?: true;
  /** True if the command's arguments are its locations, so that it needs only the flags of object storage. */
  namesLocations?: true;
  /** True if the command rejects the flags of object storage. */
  isLocal?: true;
  /** Whether the command reads archives or only writes them. */
  archives?: 'reads' | 'writes';
  /** The backups that determine the keys. Default: those of the invocation. */
  backups?: Parameters<typeof findCommandNeeds>[0];
  /** The data that the command saves in the safety location. Only `records` may go to a new default folder. */
  saves?: 'messages' | 'records';
}

/** The server and the backups of an invocation. */
export interface Scope {
  invocation: Invocation;
  source: IdentifiedSource | undefined;
  /** Value of `--context`. Undefined if the invocation used no context. */
  context: string | undefined;
  /** False if the invocation has examined only backups, which may have been taken with other connection flags. */
  hasConnected: boolean;
  location: string;
  /** Name of the backups in the location. */
  name: string;
  findCommandNeeds(backups: Command['backups']): Promise<CommandNeeds | undefined>;
}

export async function findScope(invocation: Invocation, signal: AbortSignal | undefined): Promise<Scope> {
  const { command, flags } = invocation;
  const spec: CommandSpec = commandTable[command];
  // With `--name`, a command without a server uses no context, so the selected one may belong to another server.
  const isUnrelated = !spec.connects && flags.name !== undefined && flags.context === undefined;
  const context = isUnrelated ? undefined : await findContext(invocation).catch(() => undefined);
  const source =
    invocation.source === undefined ? undefined : await identifySource(invocation.source).catch(() => undefined);
  const location = findBackupLocation(invocation, source);
  const name = flags.name ?? context?.name ?? source?.set?.context ?? unnamedServer;
  const find = (backups: NonNullable<Command['backups']>) => findCommandNeeds(backups, signal).catch(() => undefined);
  let ownNeeds: Promise<CommandNeeds | undefined> | undefined;
  return {
    invocation,
    source,
    context: context?.path ?? context?.name,
    hasConnected: spec.connects === true,
    location,
    name,
    findCommandNeeds: (backups) =>
      backups === undefined ? (ownNeeds ??= find({ location, context: name })) : find(backups),
  };
}

/** Returns a command with the keys, the location and the connection of its scope. */
export async function formatToolCommand(command: Command, scope: Scope): Promise<ShellCommand> {
  const { flags } = scope.invocation;
  if (command.namesLocations)
    return new ShellCommand([
      'jetstream-backup',
      ...command.words,
      ...repeatFlags(flags, ['allow-programs', ...namesOf(storageFlags)]),
    ]);
  const words = [
    ...command.words,
    ...(await formatSafetyFlags(command, scope)),
    ...(await formatKeyFlags(command, scope)),
    ...formatFlag('no-encryption', mustReplaceRecipients(command, scope)),
    ...repeatFlags(flags, ['allow-programs']),
    ...formatLocationFlags(command, scope),
    ...(command.isLocal ? [] : repeatFlags(flags, namesOf(storageFlags))),
  ];
  const connection = command.isOffline ? formatFlag('context', scope.context) : await formatConnection(scope);
  return new ShellCommand(['jetstream-backup', ...words, ...connection]);
}

/** Returns whether a command would otherwise use the recipients of a variable that the invocation has replaced. */
function mustReplaceRecipients({ words, archives, saves }: Command, { invocation: { flags } }: Scope): boolean {
  const isReplaced = flags['no-encryption'] === true && process.env[flagVariables['recipients-file']] !== undefined;
  return isReplaced && (archives ?? saves) !== undefined && !words.includes('--no-encryption');
}

async function formatSafetyFlags({ saves }: Command, { invocation, source, name }: Scope): Promise<string[]> {
  if (saves === undefined) return [];
  try {
    const location = findSafetyLocation(invocation, source);
    if (invocation.flags['safety-directory'] !== undefined) return ['--safety-directory', location];
    await assertUsableSafetyLocation(invocation, { location, context: name }, saves === 'records');
    return [];
  } catch {
    return ['--safety-directory', '<SAFETY FOLDER>'];
  }
}

async function formatKeyFlags({ archives, backups }: Command, scope: Scope): Promise<string[]> {
  if (archives === undefined) return [];
  const { flags, variables } = scope.invocation;
  const publicKeys = repeatFlags(flags, recipients);
  if (archives === 'writes') {
    // The keys in a manifest are not suggested, because anyone who can write to the location can change them.
    const isMissing = publicKeys.length === 0 && (await scope.findCommandNeeds(backups))?.needsRecipients;
    return isMissing ? ['--recipient', '<PUBLIC KEY>'] : publicKeys;
  }
  // A safety backup that is encrypted to the recipients needs the private key too.
  const isMissing =
    flags.identity === undefined && (publicKeys.length > 0 || (await scope.findCommandNeeds(backups))?.needsIdentity);
  const identity = isMissing ? [variables.identity ?? '<KEY FILE>'] : flags.identity;
  return [...repeatFlags({ identity }, ['identity']), ...publicKeys];
}

/** Returns the flags that select the backups. An address already includes the time of `--as-of`. A variable becomes a flag, because a job's log is read in another shell. */
function formatLocationFlags({ backups }: Command, { invocation, context, location, name }: Scope): string[] {
  const { flags, variables, directory } = invocation;
  const hasSource = backups !== undefined && 'source' in backups;
  const needsName = flags.name !== undefined || (context === undefined && !hasSource);
  const needsDirectory = (flags.directory ?? variables.directory) !== undefined || location !== directory;
  return [...(needsName ? ['--name', name] : []), ...(needsDirectory ? ['--directory', location] : [])];
}

/** Returns the flags that lead to the same server and account, with placeholders for secrets. */
async function formatConnection(scope: Scope): Promise<ShellWord[]> {
  const { context, hasConnected } = scope;
  const { flags } = scope.invocation;
  const shown = hideSecrets(flags);
  const words = [...formatFlag('context', context), ...repeatFlags(shown, ['no-context', ...namesOf(connectionFlags)])];
  const isServerKnown = context !== undefined || flags.server !== undefined;
  const isComplete =
    isServerKnown && (hasConnected || !(await scope.findCommandNeeds(undefined))?.needsConnectionOptions);
  return isComplete ? words : [...words, connectionPlaceholder];
}
