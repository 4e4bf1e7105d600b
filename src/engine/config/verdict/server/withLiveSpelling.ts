import type { JsonObject, StreamConfig } from '../../../model';
import { isSameValue } from '../../fields/differences';
import { toNormalForm } from './normalForm';

/**
 * The fields that the server compares literally with their current values. Another order of the tags moves a stream. Another time zone
 * or an empty list in a mirror gets the update rejected.
 */
const literalFields = ['placement', 'mirror'];

/** Gives a stream the server's value of each such field in which a plan shows no difference. */
export function withLiveSpelling(config: StreamConfig, live: JsonObject | undefined): StreamConfig {
  const fields = literalFields.filter((field) => config[field] && live?.[field]);
  if (live === undefined || fields.length === 0) return config;
  const desired = toNormalForm('stream', config);
  const current = toNormalForm('stream', live);
  const unchanged = fields.filter((field) => isSameValue(field, current[field], desired[field]));
  return { ...config, ...Object.fromEntries(unchanged.map((field) => [field, live[field]])) };
}
