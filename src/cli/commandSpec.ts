import type { FlagName } from './flags';

/** Another operation of a command, which a flag selects. */
export interface CommandMode {
  flag: FlagName;
  description: string;
  /** Whether the mode accepts the command's positional argument. */
  acceptsSource: boolean;
  /** A flag with which `flag` is an option of the default operation instead. */
  unless?: FlagName;
  /** The flags that only this mode accepts. */
  ownFlags?: readonly FlagName[];
  /** The flags of the command's default operation that this mode accepts too. */
  flags: readonly FlagName[];
  flagHelp?: CommandSpec['flagHelp'];
  examples: readonly string[];
}

/** Syntax and help of a command. This file must not import the engine, so that the help starts quickly. */
export interface CommandSpec {
  /** Positional arguments: `<name>` is required and `[name]` is optional. */
  arguments: readonly string[];
  summary: string;
  description: string;
  /** Whether the command connects to a server, and therefore accepts the connection flags. */
  connects?: true;
  /** Whether the command never reads or writes object storage, and therefore rejects its flags. */
  isLocal?: true;
  /** Whether credentials in variables that the context overrides are an error, unless `--context` is specified. */
  rejectsIgnoredCredentials?: true;
  /** The flags with which the command selects several accounts. They can be repeated, and accept patterns. */
  selectsAccounts?: readonly ('context' | 'name')[];
  /** The flags of the default operation and of all modes. */
  flags: readonly FlagName[];
  /** Flags by their heading in the help. The remaining flags are listed under "Options". */
  flagGroups?: Record<string, readonly FlagName[]>;
  /** If flags select several modes, the first one applies, and rejects the others. */
  modes?: readonly CommandMode[];
  /** Help of the flags that have another meaning in this command. */
  flagHelp?: Partial<Record<FlagName, string>>;
  examples: readonly string[];
}

// Flags that several commands share.
export const selection = ['stream', 'exclude'] as const;
export const fileSelection = [...selection, 'exclude-consumer'] as const;
export const approval = ['dry-run', 'yes'] as const;
export const recipients = ['recipient', 'recipients-file'] as const;
export const placement = ['replicas', 'cluster', 'tag', 'config'] as const;

export const selectsAccounts = ['context', 'name'] as const;
export const safety = ['safety-directory', ...recipients, 'no-encryption'] as const;
export const replacement = ['next-sequence', 'confirm', 'assume-lost', 'accept-damaged'] as const;
export const everyRestoreMode = ['as-of', 'identity', ...safety, ...approval] as const;
