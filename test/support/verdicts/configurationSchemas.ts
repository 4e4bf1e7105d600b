import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import Ajv, { type SchemaObject } from 'ajv';
import { repositoryRoot } from '../servers/tools';

export type ConfigurationKind = 'stream' | 'consumer';

/** VS Code's extensions to the JSON Schema keywords. Any other unknown keyword, such as a typo, is an error. */
const vscodeKeywords = [
  'markdownDescription',
  'markdownEnumDescriptions',
  'patternErrorMessage',
  'deprecationMessage',
  'doNotSuggest',
];

/** Reads a JSON schema that the extension contributes. */
export function readSchema(kind: ConfigurationKind | 'draft'): SchemaObject {
  const file = join(repositoryRoot, 'media', 'schemas', `${kind}.schema.json`);
  return JSON.parse(readFileSync(file, 'utf8')) as SchemaObject;
}

/** Returns every field of a schema in schema order, keyed by a path such as `outer.inner`. */
export function listSchemaFields(kind: ConfigurationKind): Map<string, SchemaObject> {
  const schema = readSchema(kind);
  const definitions = schema.definitions as Record<string, SchemaObject>;
  const resolveRef = (part: SchemaObject): SchemaObject => {
    const definition = definitions[String(part.$ref).replace('#/definitions/', '')];
    return part.$ref === undefined ? part : { ...definition, ...part };
  };
  const fields = new Map<string, SchemaObject>();
  const visit = (part: SchemaObject, prefix: string): void => {
    const items = part.items === undefined ? part : resolveRef(part.items as SchemaObject);
    for (const [name, field] of Object.entries((items.properties ?? {}) as Record<string, SchemaObject>)) {
      fields.set(`${prefix}${name}`, resolveRef(field));
      visit(resolveRef(field), `${prefix}${name}.`);
    }
  };
  visit(resolveRef(schema.then as SchemaObject), '');
  return fields;
}

/** Returns whether nats-server 2.`minor` supports a field, according to the field's description. */
export function isSupportedByMinorVersion(minor: number, description: string): boolean {
  const since = Number(/Requires server 2\.(\d+) or later\.$/.exec(description)?.[1] ?? 9);
  const until = Number(/Supported up to server 2\.(\d+)\.$/.exec(description)?.[1] ?? Infinity);
  return minor >= since && minor <= until;
}

/** Validates a configuration against its schema. Returns each error as `/path message`. */
export function findSchemaProblems(kind: ConfigurationKind, configuration: unknown): string[] {
  const validate = validators[kind]();
  validate(configuration);
  return (validate.errors ?? []).map(({ instancePath, message }) => `${instancePath} ${message}`);
}

const validators = {
  stream: memoize(() => compileValidator('stream')),
  consumer: memoize(() => compileValidator('consumer')),
};

function compileValidator(kind: ConfigurationKind) {
  const ajv = new Ajv({ strictTypes: false, allErrors: true });
  ajv.addVocabulary(vscodeKeywords);
  return ajv.compile(readSchema(kind));
}

function memoize<T>(create: () => T): () => T {
  let cached: T | undefined;
  return () => (cached ??= create());
}
