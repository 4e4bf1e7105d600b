import { BackupError } from '../../../engine';
import { isSequence, isSubjectFilter } from '../../../engine/helpers';
import type { ContextGuard, WritePermit } from '../../services/contexts/contextGuard';
import { t } from '../../ui/l10n';

/** An options object from an external caller that has not been validated. */
export type RawOptions = Readonly<Record<string, unknown>>;

/** Casts an options object to a type whose members must be validated before use. */
export function asRawOptions(options: object): RawOptions {
  return options as RawOptions;
}

/**
 * Rejects options that the command does not support, so that a misspelled option is not silently ignored.
 *
 * @param knownOptions The command's options. `token` is always accepted.
 * @returns The options, whose values are not validated yet.
 * @throws BackupError `invalidOption`
 */
export function checkOptionNames(options: object, knownOptions: readonly string[]): RawOptions {
  for (const [option, value] of Object.entries(options)) {
    if (value === undefined || option === 'token' || knownOptions.includes(option)) continue;
    throw invalidOptionError(option, t('is not supported. Supported options: {0}', knownOptions.join(', ')));
  }
  return asRawOptions(options);
}

/**
 * Reads a required string option.
 *
 * @throws BackupError `invalidOption` unless the option is a non-empty string.
 */
export function readRequiredString(options: RawOptions, option: string): string {
  const value = readOptionalString(options, option);
  if (value === undefined) throw invalidOptionError(option, t('is missing'));
  return value;
}

/**
 * Reads an optional string option.
 *
 * @throws BackupError `invalidOption` unless the option is a non-empty string or undefined.
 */
export function readOptionalString(options: RawOptions, option: string): string | undefined {
  const value = options[option];
  if (value === undefined) return undefined;
  if (typeof value !== 'string' || value === '') throw invalidOptionError(option, t('must be a non-empty string'));
  return value;
}

/**
 * Reads a Boolean option. Returns `defaultValue` if the option is null or undefined.
 *
 * @throws BackupError `invalidOption` if the option has any other type.
 */
export function readBooleanOption(options: RawOptions, option: string, defaultValue: boolean): boolean {
  return readOptionalBoolean(options, option) ?? defaultValue;
}

/** Like {@link readBooleanOption}, for an option whose default is decided later. */
export function readOptionalBoolean(options: RawOptions, option: string): boolean | undefined {
  const value = options[option] ?? undefined;
  if (value !== undefined && typeof value !== 'boolean') throw invalidOptionError(option, t('must be true or false'));
  return value;
}

/**
 * Reads an optional integer option.
 *
 * @throws BackupError `invalidOption` unless the option is an integer within the bounds or undefined.
 */
export function readOptionalInteger(
  options: RawOptions,
  option: string,
  bounds: { min: number; max: number },
): number | undefined {
  const value = options[option];
  if (value === undefined) return undefined;
  if (typeof value === 'number' && Number.isInteger(value) && value >= bounds.min && value <= bounds.max) return value;
  throw invalidOptionError(option, t('must be an integer from {0} to {1}', bounds.min, bounds.max));
}

/**
 * Reads a required integer option.
 *
 * @throws BackupError `invalidOption` unless the option is an integer within the bounds.
 */
export function readRequiredInteger(options: RawOptions, option: string, bounds: { min: number; max: number }): number {
  const value = readOptionalInteger(options, option, bounds);
  if (value === undefined) throw invalidOptionError(option, t('is missing'));
  return value;
}

/**
 * Reads a list of strings. A single string counts as a list with one element.
 *
 * @throws BackupError `invalidOption`
 */
export function readOptionalStrings(options: RawOptions, option: string): string[] | undefined {
  const value = options[option];
  if (value === undefined) return undefined;
  const list: unknown[] = Array.isArray(value) ? value : [value];
  const texts = list.filter((each) => typeof each === 'string' && each !== '');
  if (texts.length !== list.length || texts.length === 0) {
    throw invalidOptionError(option, t('must be a non-empty string or a list of non-empty strings'));
  }
  return texts as string[];
}

/** Creates an error that names the option: `The option "streams" must be …`. */
export function invalidOptionError(option: string, problem: string): BackupError {
  return new BackupError('invalidOption', t('The option "{0}" {1}.', option, problem), { option });
}

/**
 * Obtains a permit to write to the context that the options name.
 *
 * @param option The option that contains the context name.
 * @throws BackupError `readOnlyContext`, or `confirmationRequired` if the context is protected and "confirmContext"
 * does not name it.
 */
export function readPermit(guard: ContextGuard, options: object, option = 'context'): WritePermit {
  const raw = asRawOptions(options);
  return readPermitForContext(guard, options, readRequiredString(raw, option));
}

/** Obtains a permit to write to a context that comes from another option or from a setting. */
export function readPermitForContext(guard: ContextGuard, options: object, context: string): WritePermit {
  const confirmed = readOptionalStrings(asRawOptions(options), 'confirmContext') ?? [];
  return guard.permit(context, confirmed.includes(context) ? context : confirmed[0]);
}

/**
 * Parses the text of an option as a sequence.
 *
 * @throws BackupError `invalidOption`
 */
export function parseSequenceOption(text: string, option: string): bigint {
  if (isSequence(text)) return BigInt(text);
  throw new BackupError('invalidOption', t('The option "{0}" must be a sequence number, given as a string.', option), {
    option,
  });
}

/**
 * Reads the `subject` option, if present.
 *
 * @throws BackupError `invalidOption`
 */
export function readSubject(options: RawOptions): { subject?: string } {
  const subject = readOptionalString(options, 'subject');
  if (subject === undefined) return {};
  if (isSubjectFilter(subject)) return { subject };
  const text = t('The option "subject" must be a subject such as orders.new, orders.* or orders.>.');
  throw new BackupError('invalidOption', text, { option: 'subject' });
}
