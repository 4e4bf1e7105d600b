import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads';

/** The names by which the user of this process knows the product's options and commands. */
interface UserTerms {
  /** Spellings of the API's options, by name. Any other option keeps the API's spelling. */
  options: ReadonlyMap<string, string>;
}

const key = 'jetstream-backup/userTerms';
const readTerms = () => getEnvironmentData(key) as UserTerms | undefined;

/** Replaces the terms of VS Code and the API, in this thread and in every thread that starts afterward. */
export function setUserTerms(terms: UserTerms): void {
  setEnvironmentData(key, terms);
}

/** Returns an option's name for a message: `"config"` in the API, and `--config` in the command-line tool. */
export function optionName(name: string): string {
  return readTerms()?.options.get(name) ?? `"${name}"`;
}

/** Returns the command that turns a store directory into a backup. Only the command-line tool sets its own terms. */
export function salvageCommandName(): string {
  return readTerms() === undefined ? '"Salvage Store Directory…"' : '"jetstream-backup salvage"';
}

/** Returns the command that restores streams with their messages. */
export function restoreCommandName(): string {
  return readTerms() === undefined ? '"Restore Streams…"' : '"jetstream-backup restore"';
}

/** Returns the command that writes a server's configuration to files. */
export function saveCommandName(): string {
  return readTerms() === undefined ? '"Save Configuration…"' : '"jetstream-backup export"';
}

/** Returns the option that specifies the stream of a consumer file. Undefined in VS Code, which prompts instead. */
export function consumerStreamOptionName(): string | undefined {
  return readTerms() === undefined ? undefined : '--stream';
}

/** Returns a complete command line of the tool, with the connection and location options of the current command. */
type FormatCommand = (words: readonly string[]) => string;

let formatCommand: FormatCommand | undefined;

/** Makes the messages of this thread suggest command lines of the tool. */
export function setCommandFormat(format: FormatCommand): void {
  formatCommand = format;
}

/**
 * Returns the command that puts a consumer back at a position.
 *
 * @param source The backup that has the position. Default: the latest such backup in the location.
 */
export function consumerRestoreCommandName(stream = '<STREAM>', consumer = '<CONSUMER>', source?: string): string {
  const words = ['restore', ...(source === undefined ? [] : [source]), '--stream', stream, '--consumer', consumer];
  return `"${formatCommand?.(words) ?? 'Restore Consumer…'}"`;
}

/** Returns the command that moves a consumer back to the first message of its stream. */
export function consumerRewindCommandName(stream: string, consumer: string, needsStartSequence: boolean): string {
  const position = ['--until', '0', ...(needsStartSequence ? ['--start-sequence'] : [])];
  return `"${formatCommand?.(['restore', '--stream', stream, '--consumer', consumer, ...position]) ?? 'Restore Consumer…'}"`;
}

/**
 * Returns the command that finishes or rolls back the interrupted operation on a stream.
 *
 * @param location The folder that has the operation's record, if it is known.
 */
export function resolveCommandName(stream: string, resolution: 'finish' | 'roll-back', location?: string): string {
  if (readTerms() === undefined) return '"Resolve Unfinished Operation"';
  const folder = location === undefined ? [] : ['--safety-directory', location];
  const line = formatCommand?.(['restore', '--resolve', resolution, '--stream', stream, ...folder]);
  return `"${line ?? `jetstream-backup restore --resolve ${resolution}`}"`;
}
