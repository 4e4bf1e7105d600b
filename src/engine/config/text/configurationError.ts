import type { JSONPath } from 'jsonc-parser';
import { BackupError, type ErrorCode, type ErrorDetails } from '../../errors';
import type { JsonObject } from '../../model';
import type { ConfigurationKind } from '../../results/configurationResults';
import { countOf } from '../../util/text/format';

/** An error in the contents of a configuration file. */
export class ConfigurationError extends BackupError {
  /** 1-based line number, or undefined if the error has no position. */
  readonly line: number | undefined;

  /**
   * Creates an error whose message starts with the file name and line number.
   *
   * @param file Absolute path of the file.
   * @param text Message text that follows the file name and includes a remedy: `is empty. Remove it.`
   */
  constructor(code: ErrorCode, file: string, text: string, line?: number, details?: ErrorDetails) {
    super(code, `${file}${line === undefined ? '' : `, line ${line},`} ${text}`, details);
    this.line = line;
  }
}

/** A mistake in one field. `message` follows the position: `has an invalid value for "max_age": …`. */
export interface FieldMistake {
  path: JSONPath;
  message: string;
}

/** A configuration as its file has it. `lineOf` returns the 1-based line of a field. */
export interface WrittenConfiguration {
  kind: ConfigurationKind;
  config: JsonObject;
  lineOf: (path: JSONPath) => number | undefined;
}

const maxListedMistakes = 10;

/** An error that names the mistakes in a file's fields, in the order of their lines. */
export class InvalidFieldsError extends ConfigurationError {
  constructor(
    file: string,
    readonly written: WrittenConfiguration,
    readonly mistakes: readonly FieldMistake[],
  ) {
    const located = mistakes
      .map(({ path, message }) => ({ message, line: written.lineOf(path) ?? written.lineOf([]) }))
      .sort((a, b) => (a.line ?? 0) - (b.line ?? 0));
    const sentences = located
      .slice(0, maxListedMistakes)
      .map(({ message, line }, index) => (index === 0 ? message : `${line ? `Line ${line}` : 'It also'} ${message}`));
    const omitted = located.length - sentences.length;
    if (omitted > 0) sentences.push(`The file has ${countOf(omitted, 'more mistake')}.`);
    super('notABackup', file, sentences.join(' '), located[0]?.line);
  }
}

/**
 * Returns the error for a file that lists several configurations. Such files belong to deployment scripts, most of which
 * have their own units, so splitting one would change its values.
 */
export function createListError(file: string, problem: string, line?: number): ConfigurationError {
  const text = `${problem}, which is not read. Deploy it as usual, then export the server's configuration to a separate folder.`;
  return new ConfigurationError('notABackup', file, text, line, { steps: [{ kind: 'saveConfiguration' }] });
}
