import { commandTable, type CommandSpec } from './commandTable';
import type { Invocation } from './readArguments';
import { usageError } from './usageError';

/**
 * Rejects the arguments that the selected mode of a command would ignore.
 *
 * @throws BackupError `invalidOption`
 */
export function checkMode({ command, flags, source }: Invocation): void {
  const { flags: declared, modes = [] }: CommandSpec = commandTable[command];
  const specified = declared.filter((name) => name in flags);
  const mode = modes.find(({ flag }) => flag in flags);
  for (const other of modes.filter((each) => each !== mode && !(each.flag in flags))) {
    const stray = other.ownFlags?.find((name) => name in flags);
    if (stray !== undefined) throw usageError(`--${stray} applies only with --${other.flag}.`);
  }
  if (mode === undefined) return;
  const accepted = [mode.flag, ...(mode.ownFlags ?? []), ...mode.flags];
  const rejected = specified.filter((name) => !accepted.includes(name)).map((name) => `--${name}`);
  if (source !== undefined && !mode.acceptsSource) rejected.unshift('a source');
  if (rejected.length > 0) throw usageError(`--${mode.flag} cannot be combined with ${rejected.join(' or ')}.`);
}
