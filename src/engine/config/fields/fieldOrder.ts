import { fieldsOf, structFields, type Fields } from './knownFields';

/**
 * The known properties of a JSON object in output order. Each value is the field order of that property's nested
 * object.
 */
export interface Shape {
  readonly [key: string]: Shape;
}

function shapeOf(fields: Fields): Shape {
  return Object.fromEntries(
    Object.entries(fields).map(([name, { members }]) => [name, shapeOf(structFields[members ?? ''] ?? {})]),
  );
}

/**
 * Field order of `StreamConfig` in the newest nats-server. Fields that only older servers have keep their original
 * position.
 */
export const streamConfigOrder: Shape = shapeOf(fieldsOf('stream'));

/**
 * Field order of `ConsumerConfig` in the newest nats-server. Fields that only older servers have keep their original
 * position.
 */
export const consumerConfigOrder: Shape = shapeOf(fieldsOf('consumer'));
