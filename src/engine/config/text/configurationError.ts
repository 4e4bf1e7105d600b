import { BackupError, type ErrorCode, type ErrorDetails } from '../../errors';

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

/**
 * Returns the error for a file that lists several configurations. Such files belong to deployment scripts, most of which
 * have their own units, so splitting one would change its values.
 */
export function createListError(file: string, problem: string, line?: number): ConfigurationError {
  const text = `${problem}, which is not read. Deploy it as usual, then export the server's configuration to a separate folder.`;
  return new ConfigurationError('notABackup', file, text, line, { steps: [{ kind: 'saveConfiguration' }] });
}
