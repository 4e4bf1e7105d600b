import type { JsonObject } from '../../model';
import { fieldsOf, structFields, type FieldTable } from './knownFields';

/**
 * The known properties of a JSON object in output order. Each value is the field order of that property's nested
 * object.
 */
export interface FieldOrder {
  readonly [key: string]: FieldOrder;
}

function buildFieldOrder(fields: FieldTable): FieldOrder {
  return Object.fromEntries(
    Object.entries(fields).map(([name, { members }]) => [name, buildFieldOrder(structFields[members ?? ''] ?? {})]),
  );
}

/**
 * Field order of `StreamConfig` in the newest nats-server. Fields that only older servers have keep their original
 * position.
 */
export const streamConfigOrder: FieldOrder = buildFieldOrder(fieldsOf('stream'));

/**
 * Field order of `ConsumerConfig` in the newest nats-server. Fields that only older servers have keep their original
 * position.
 */
export const consumerConfigOrder: FieldOrder = buildFieldOrder(fieldsOf('consumer'));

/** Top-level fields with which a consumer file can name its stream. They are never sent to a server. */
export const streamFields: readonly string[] = ['stream_name', 'stream'];

export function withoutStreamFields(consumer: JsonObject): JsonObject {
  return Object.fromEntries(Object.entries(consumer).filter(([field]) => !streamFields.includes(field)));
}
