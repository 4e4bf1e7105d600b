/** The names by which the user of this process knows the product's options and commands. */
interface UserTerms {
  /** Returns the spelling of an option of the API, or undefined to use the API's own. */
  spellOption(name: string): string | undefined;
  /** The command that finishes or rolls back an interrupted operation. */
  resolveCommand: string;
}

let terms: UserTerms = { spellOption: () => undefined, resolveCommand: '"Resolve Unfinished Operation"' };

/** Replaces the terms of VS Code and the API. Call it before any operation runs. */
export function setUserTerms(userTerms: UserTerms): void {
  terms = userTerms;
}

/** Returns an option's name for a message: `"config"` in the API, and `--config` in the command-line tool. */
export function optionName(name: string): string {
  return terms.spellOption(name) ?? `"${name}"`;
}

export function resolveCommandName(): string {
  return terms.resolveCommand;
}
