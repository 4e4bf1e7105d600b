import { BackupError } from '../../../engine';
import { isSequence, isSubjectFilter } from '../../../engine/helpers';
import { t } from '../../ui/l10n';
import { readOptionalString, type RawOptions } from './readOptions';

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
