import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads';

/** The names by which the user of this process knows the product's options and commands. */
interface UserTerms {
  /** Spellings of the API's options, by name. Any other option keeps the API's spelling. */
  options: ReadonlyMap<string, string>;
  /** The command that finishes or rolls back an interrupted operation. */
  resolveCommand: string;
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

export function resolveCommandName(): string {
  return readTerms()?.resolveCommand ?? '"Resolve Unfinished Operation"';
}

/** Returns the command that turns a store directory into a backup. Only the command-line tool sets its own terms. */
export function salvageCommandName(): string {
  return readTerms() === undefined ? '"Salvage Store Directory…"' : '"jetstream-backup salvage"';
}

/** Returns the command that restores streams with their messages. */
export function restoreCommandName(): string {
  return readTerms() === undefined ? '"Restore Streams…"' : '"jetstream-backup restore"';
}

/** Returns the command that puts a consumer back at a position. A name that a shell would interpret is left to the user. */
export function consumerRestoreCommandName(stream = '', consumer = ''): string {
  if (readTerms() === undefined) return '"Restore Consumer…"';
  const toArgument = (name: string) => (/^\w[\w-]*$/.test(name) ? name : '<name>');
  return `"jetstream-backup restore --stream ${toArgument(stream)} --consumer ${toArgument(consumer)}"`;
}
