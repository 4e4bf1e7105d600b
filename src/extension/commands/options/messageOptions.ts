import { BackupError, isSubjectFilter } from '../../../engine';
import { t } from '../../ui/l10n';
import { optionalText, type RawOptions } from './readOptions';

/** Whether a text is a number that a server can take for a sequence. */
export function isSequence(text: string): boolean {
  return /^\d{1,20}$/.test(text) && BigInt(text) < 2n ** 64n;
}

/** The sequence that is the text of an option. @throws BackupError `invalidOption` */
export function toSequence(text: string, option: string): bigint {
  if (isSequence(text)) return BigInt(text);
  throw new BackupError('invalidOption', t('The option "{0}" must be a sequence, as text.', option), { option });
}

/** The option `subject`, where it is given. @throws BackupError `invalidOption` */
export function readSubject(options: RawOptions): { subject?: string } {
  const subject = optionalText(options, 'subject');
  if (subject === undefined) return {};
  if (isSubjectFilter(subject)) return { subject };
  const text = t('The option "subject" must be a subject such as orders.new, orders.* or orders.>.');
  throw new BackupError('invalidOption', text, { option: 'subject' });
}
