import { BackupError } from '../../../engine';
import { t } from '../../ui/l10n';

/** An options object as it came from outside: nothing about it is known yet. */
export type RawOptions = Readonly<Record<string, unknown>>;

/** Sees an options object as what it is: nothing in it has been checked. */
export function rawOptions(options: object): RawOptions {
  return options as RawOptions;
}

/**
 * Refuses options that the command does not know, so that a misspelt one is not overlooked.
 *
 * @param known the command's options; `token` always is
 * @throws BackupError `invalidOption`
 */
export function refuseOthers(options: object, known: readonly string[]): void {
  for (const [option, value] of Object.entries(options)) {
    if (value === undefined || option === 'token' || known.includes(option)) continue;
    throw invalidOption(option, t('is not known. Known are: {0}', known.join(', ')));
  }
}

/** @throws BackupError `invalidOption` unless it is a text that is not empty */
export function requiredText(options: RawOptions, option: string): string {
  const value = optionalText(options, option);
  if (value === undefined) throw invalidOption(option, t('is missing'));
  return value;
}

/** @throws BackupError `invalidOption` for anything but a text that is not empty, or nothing */
export function optionalText(options: RawOptions, option: string): string | undefined {
  const value = options[option];
  if (value === undefined) return undefined;
  if (typeof value !== 'string' || value === '') throw invalidOption(option, t('must be a text that is not empty'));
  return value;
}

/** @throws BackupError `invalidOption` for anything but true, false or nothing */
export function flag(options: RawOptions, option: string, otherwise: boolean): boolean {
  const value = options[option] ?? otherwise;
  if (typeof value !== 'boolean') throw invalidOption(option, t('must be true or false'));
  return value;
}

/** @throws BackupError `invalidOption` for anything but an integer within the bounds, or nothing */
export function optionalInteger(
  options: RawOptions,
  option: string,
  bounds: { min: number; max: number },
): number | undefined {
  const value = options[option];
  if (value === undefined) return undefined;
  if (typeof value === 'number' && Number.isInteger(value) && value >= bounds.min && value <= bounds.max) return value;
  throw invalidOption(option, t('must be an integer from {0} to {1}', bounds.min, bounds.max));
}

/** @throws BackupError `invalidOption` unless it is an integer within the bounds */
export function requiredInteger(options: RawOptions, option: string, bounds: { min: number; max: number }): number {
  const value = optionalInteger(options, option, bounds);
  if (value === undefined) throw invalidOption(option, t('is missing'));
  return value;
}

/** A list of texts; one text is a list of one. @throws BackupError `invalidOption` */
export function optionalTexts(options: RawOptions, option: string): string[] | undefined {
  const value = options[option];
  if (value === undefined) return undefined;
  const list: unknown[] = Array.isArray(value) ? value : [value];
  const texts = list.filter((each) => typeof each === 'string' && each !== '');
  if (texts.length !== list.length || texts.length === 0) {
    throw invalidOption(option, t('must be a text or a list of texts, none of them empty'));
  }
  return texts as string[];
}

/** An error that names the option: `The option "streams" must be …`. */
export function invalidOption(option: string, problem: string): BackupError {
  return new BackupError('invalidOption', t('The option "{0}" {1}.', option, problem), { option });
}
