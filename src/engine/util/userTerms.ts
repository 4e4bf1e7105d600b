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

/** Returns an option's name for a message: `"config"` in the API, and `--config` in the command-line tool. */
export function optionName(name: string): string {
  return readTerms()?.options.get(name) ?? `"${name}"`;
}

/** Returns the option that specifies the stream of a consumer file. Undefined in VS Code, which prompts instead. */
export function consumerStreamOptionName(): string | undefined {
  return readTerms() === undefined ? undefined : '--stream';
}
