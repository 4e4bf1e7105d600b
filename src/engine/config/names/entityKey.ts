/** The name of a stream, or of one of its consumers. */
export interface EntityName {
  stream: string;
  consumer?: string;
}

/** Returns only the name of an item, for use in a result. */
export function entityNameOf({ stream, consumer }: EntityName): EntityName {
  return { stream, ...(consumer !== undefined && { consumer }) };
}

/**
 * Returns a unique key for a stream or consumer. A stream sorts before its consumers, because names cannot contain NUL.
 */
export function entityKey({ stream, consumer }: EntityName): string {
  return consumer === undefined ? stream : `${stream}\0${consumer}`;
}

/** Returns the name in a key from {@link entityKey}. */
export function parseEntityKey(key: string): EntityName {
  const [stream = '', consumer] = key.split('\0');
  return { stream, ...(consumer !== undefined && { consumer }) };
}
