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
