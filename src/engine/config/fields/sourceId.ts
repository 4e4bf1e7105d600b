import type { JsonObject } from '../../model';
import { isObject } from '../../util/isObject';
import { valueAt } from './valueAt';

/**
 * Returns a text with the settings by which a server tracks the position of a source: its origin, consumer, filters and
 * transforms. It is unique within a stream, and is only the origin's name for a plain source. Streams store it in
 * their metadata, so its form must not change.
 */
export function sourceIdOf(source: JsonObject): string {
  const list = source['subject_transforms'];
  const transforms = Array.isArray(list) ? list.filter(isObject) : [];
  const subjectsAt = (end: string) => transforms.map((each) => textAt(each, end) || '>').join(' ');
  const settings = Object.entries({
    api: textAt(source, 'external.api'),
    consumer: textAt(source, 'consumer.name'),
    filter: subjectsAt('src') || textAt(source, 'filter_subject'),
    dest: subjectsAt('dest'),
  }).filter(([, value]) => value !== '' && value !== '>');
  return [textAt(source, 'name'), ...settings.map((setting) => setting.join('='))].join(' ');
}

function textAt(object: JsonObject, field: string): string {
  const value = valueAt(object, field);
  return typeof value === 'string' ? value : '';
}
