import { emptyContextFile, type ContextFile, type JsonValue } from '../../../engine';
import { t } from '../../ui/l10n';
import { asRawOptions, checkOptionNames, invalidOptionError, readRequiredString } from './readOptions';

/** Fields of a context file that are accepted as options. The additional option `name` is the context name. */
const contextFields = Object.keys(emptyContextFile);

/**
 * Reads the context name and the context fields from an options object. The combination of fields is validated when the
 * context is saved.
 *
 * @throws BackupError `invalidOption`
 */
export function readContextOptions(options: object): { name: string; given: ContextFile } {
  const raw = asRawOptions(options);
  // In these options, `token` is the context's authentication token. A cancellation token is not needed, and field
  // validation rejects one because it is not a string.
  checkOptionNames(options, ['name', ...contextFields]);
  const name = readRequiredString(raw, 'name');
  const given: ContextFile = {};
  for (const field of contextFields) {
    const value = raw[field];
    if (value !== undefined) given[field] = validateField(field, value);
  }
  return { name, given };
}

function validateField(field: string, value: unknown): JsonValue {
  if (field === 'windows_ca_certs_match') {
    if (value === null || (Array.isArray(value) && value.every((each) => typeof each === 'string'))) return value;
    throw invalidOptionError(field, t('must be a list of strings'));
  }
  const expectedType = typeof emptyContextFile[field];
  if (typeof value !== expectedType)
    throw invalidOptionError(field, expectedType === 'boolean' ? t('must be true or false') : t('must be a string'));
  return value as JsonValue;
}
