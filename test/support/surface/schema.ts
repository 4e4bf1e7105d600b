/** The part of JSON Schema that describes options, results, settings, task properties and tool inputs. */
export interface Schema {
  /** A JSON type, or `undefined`, `bigint` or `function`. A schema without a type accepts any value. */
  type?: string | string[];
  enum?: unknown[];
  anyOf?: Schema[];
  /** Name of an entry in {@link Definitions}. */
  $ref?: string;
  items?: Schema;
  properties?: Record<string, Schema>;
  required?: string[];
  additionalProperties?: Schema | boolean;
  default?: unknown;
  minimum?: number;
  maximum?: number;
  minItems?: number;
  maxItems?: number;
  pattern?: string;
  /** Configuration scope of a VS Code setting. */
  scope?: string;
}

/** Named types, which schemas refer to by `$ref`. */
export type Definitions = Record<string, Schema>;
