import type { PlainError } from '../../../errors';
import { joinNames } from '../../../util/joinNames';

/**
 * Returns the error for a backup that lacks consumers because they did not respond, or undefined if the list is empty.
 */
export function offlineConsumersError(stream: string, consumers: readonly string[]): PlainError | undefined {
  if (consumers.length === 0) return undefined;
  const [noun, pronoun] = consumers.length === 1 ? ['consumer', 'it'] : ['consumers', 'they'];
  const message =
    `The backup of stream ${stream} is missing ${noun} ${joinNames(consumers)}, because ${pronoun} did not respond. ` +
    `Start the offline servers, or delete the ${noun} if those servers are lost, then back up again.`;
  return { code: 'timeout', message };
}

/**
 * Combines the errors that make a backup incomplete into one `error` field, which has the code of the first error.
 * Returns an empty object if there are none.
 */
export function mergeIntoErrorField(errors: readonly (PlainError | undefined)[]): { error?: PlainError } {
  const found = errors.filter((error) => error !== undefined);
  const [first] = found;
  return first === undefined ? {} : { error: { ...first, message: found.map(({ message }) => message).join(' ') } };
}
