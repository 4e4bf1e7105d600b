import { BackupError } from '../errors';

/**
 * Returns why a context name is invalid, as text that follows the name, or undefined if it is valid. Applies the rules
 * of the NATS CLI and of the file system on `platform`.
 */
export function findContextNameProblem(name: string, platform: NodeJS.Platform = process.platform): string | undefined {
  if (name === '') return 'is empty';
  if (name.includes('..')) return 'contains ".."';
  if (/[/\\]/.test(name)) return 'contains a slash or backslash';
  if (name.includes('\0')) return 'contains a NUL character';
  // Saving uses a temporary file whose name is up to 26 bytes longer.
  if (Buffer.byteLength(name) > 220) return 'is longer than 220 bytes';
  if (platform === 'win32' && isInvalidOnWindows(name)) return 'is not a valid file name on Windows';
  return undefined;
}

function isInvalidOnWindows(name: string): boolean {
  return /[<>:"|?*]|[. ]$/.test(name) || [...name].some((character) => character < ' ');
}

/**
 * Checks that a context name is valid.
 *
 * @throws BackupError `invalidOption`
 */
export function checkContextName(name: string): void {
  const problem = findContextNameProblem(name);
  if (problem === undefined) return;
  const message = `The context name ${JSON.stringify(name)} ${problem}. Choose another name.`;
  throw new BackupError('invalidOption', message, { option: 'name' });
}

/**
 * Checks the name that a context file gives its context.
 *
 * @throws BackupError `invalidOption`
 */
export function checkContextFileName(name: string): void {
  const problem = findContextNameProblem(name);
  if (problem !== undefined)
    throw new BackupError('invalidOption', `The name of the context file ${name}.json ${problem}. Rename the file.`);
}
