import type { JsonObject } from '../../model';
import { isObject } from '../../util/isObject';
import { memberFields } from './knownFields';

/**
 * Removes null fields from a configuration, including those in known nested objects. The server treats a null field as
 * missing. Every reader of user-written configuration calls this, so that later code does not have to handle null.
 * Metadata values are kept, because null means an empty string there.
 */
export function withoutNullFields<T extends JsonObject>(config: T): T {
  const nonNullEntries = Object.entries(config).filter(([, value]) => value !== null);
  return Object.fromEntries(
    nonNullEntries.map(([name, value]) => {
      if (!Object.hasOwn(memberFields, name)) return [name, value];
      if (isObject(value)) return [name, withoutNullFields(value)];
      return [
        name,
        Array.isArray(value) ? value.map((each) => (isObject(each) ? withoutNullFields(each) : each)) : value,
      ];
    }),
  ) as T;
}
