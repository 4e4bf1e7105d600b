import type { JsonObject } from '../../model';
import { isObject } from '../../util/isObject';
import { memberFields } from './knownFields';

/**
 * Removes null fields from a configuration, including those in known nested objects. The server treats a null field as
 * missing. Every reader of user-written configuration calls this, so that later code does not have to handle null.
 * Metadata values are kept, because null means an empty string there.
 */
export function withoutNull<T extends JsonObject>(config: T): T {
  const given = Object.entries(config).filter(([, value]) => value !== null);
  return Object.fromEntries(
    given.map(([name, value]) => {
      if (!Object.hasOwn(memberFields, name)) return [name, value];
      if (isObject(value)) return [name, withoutNull(value)];
      return [name, Array.isArray(value) ? value.map((each) => (isObject(each) ? withoutNull(each) : each)) : value];
    }),
  ) as T;
}
