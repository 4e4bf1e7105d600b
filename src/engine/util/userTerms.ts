import { AsyncLocalStorage } from 'node:async_hooks';
import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads';

/** The names by which the user of this process knows the product's options. */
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

const screenNames = new AsyncLocalStorage<UserTerms['options']>();

/** Runs work whose messages appear on a screen that has its own names for the options. */
export function withOptionNames<T>(names: UserTerms['options'], work: () => T): T {
  return screenNames.run(names, work);
}

/**
 * Returns an option's name for a message: `"config"` in the API, `--config` in the command-line tool, or a field's label.
 *
 * @param part The member of the option that is meant. A screen can have a separate field for it.
 */
export function optionName(name: string, part?: string): string {
  const names = screenNames.getStore() ?? readTerms()?.options;
  return (part && names?.get(`${name}.${part}`)) ?? names?.get(name) ?? `"${name}"`;
}

/** Returns whether messages may name the flags of the command-line tool. */
export function isCommandLine(): boolean {
  return readTerms() !== undefined;
}

/** Returns the option that specifies the stream of a consumer file. Undefined in VS Code, which prompts instead. */
export function consumerStreamOptionName(): string | undefined {
  return isCommandLine() ? '--stream' : undefined;
}

const remoteMachineKey = 'jetstream-backup/remoteMachine';

/** Records that this process serves a remote window, for this thread and every thread that starts afterward. */
export function setRemoteMachineName(name: string): void {
  setEnvironmentData(remoteMachineKey, name);
}

/** Returns the name of this machine if the user works at another one. */
export function remoteMachineName(): string | undefined {
  return getEnvironmentData(remoteMachineKey) as string | undefined;
}
