import type { JsonValue } from '../../model';
import { isObject } from '../../util/isObject';

/** Returns the value at a path such as `placement.cluster`. Pass an array of names if a name can contain a dot. */
export function valueAt(value: JsonValue | undefined, path: string | readonly string[]): JsonValue | undefined {
  const names = typeof path === 'string' ? path.split('.') : path;
  return names.reduce<JsonValue | undefined>((each, name) => (isObject(each) ? each[name] : undefined), value);
}
