import type { Integer } from '../../model';
import { isObject } from '../../util/isObject';
import { isInteger } from '../../util/json/isInteger';

const numericFields = ['max_msg_size', 'max_consumers', 'max_age', 'max_msgs', 'max_bytes'] as const;

/** The fields of a stream that can have a temporary value for its upload. */
export const uploadFields = ['retention', 'discard', ...numericFields] as const;

/** A field of a stream's configuration that has another value while the stream is uploaded. */
export interface TemporaryValue {
  field: (typeof uploadFields)[number];
  /** The value during the upload. */
  relaxed: number | 'new' | 'limits';
  /** The value that the restored stream must have. */
  planned: Integer | 'old' | 'interest';
}

export function isTemporaryValue(value: unknown): value is TemporaryValue {
  if (!isObject(value)) return false;
  const { field, relaxed, planned } = value;
  if (field === 'discard') return relaxed === 'new' && planned === 'old';
  if (field === 'retention') return relaxed === 'limits' && planned === 'interest';
  return numericFields.some((each) => each === field) && Number.isInteger(relaxed) && isInteger(planned);
}

/** Returns a phrase that continues "set", such as "max_bytes to 1024 and discard to old". */
export function describePlannedValues(values: readonly TemporaryValue[]): string {
  return values.map(({ field, planned }) => `${field} to ${planned}`).join(' and ');
}

/** Returns a phrase such as "max_bytes -1 instead of 1024". */
export function describeTemporaryValues(values: readonly TemporaryValue[]): string {
  return values.map(({ field, relaxed, planned }) => `${field} ${relaxed} instead of ${planned}`).join(' and ');
}
