import { BackupError } from '../engine';
import { listAcceptedFlags, type CommandName } from './commandTable';
import { flagVariables, type FlagName, type FlagValues } from './flags';

type VariableFlag = keyof typeof flagVariables;

/** The values of the variables that stand in for a flag. */
export type Variables = Partial<Record<VariableFlag, string>>;

/** The further flags that replace a variable. */
const otherReplacements: Partial<Record<VariableFlag, readonly FlagName[]>> = {
  'recipients-file': ['recipient', 'no-encryption'],
};

/**
 * Returns the variables that no flag replaces. That includes those of flags that only a suggested command accepts.
 *
 * @throws BackupError `invalidOption` if a variable of the command is empty, as it is after a mistake in a script.
 */
export function readVariables(command: CommandName, flags: FlagValues, env: NodeJS.ProcessEnv): Variables {
  const variables: Variables = {};
  for (const flag of Object.keys(flagVariables) as VariableFlag[]) {
    const value = env[flagVariables[flag]];
    if (value === undefined || [flag, ...(otherReplacements[flag] ?? [])].some((name) => name in flags)) continue;
    // Any other copy keeps the encryption of its source.
    if (command === 'copy' && flag === 'recipients-file' && !flags.all) continue;
    if (value !== '') variables[flag] = value;
    else if (listAcceptedFlags(command).includes(flag))
      throw new BackupError('invalidOption', `${flagVariables[flag]} is empty. Set it to a path, or unset it.`);
  }
  return variables;
}

/** Returns the flag or the variable from which a value comes, for a message. */
export function originOf(flag: VariableFlag, variables: Variables): string {
  return variables[flag] === undefined ? `--${flag}` : flagVariables[flag];
}
