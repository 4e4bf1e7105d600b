import type { JsonObject } from '../../model';

/** Top-level fields with which a consumer file can name its stream. They are never sent to a server. */
export const streamFields: readonly string[] = ['stream_name', 'stream'];

export function withoutStreamFields(consumer: JsonObject): JsonObject {
  return Object.fromEntries(Object.entries(consumer).filter(([field]) => !streamFields.includes(field)));
}
