import type { ConfigurationKind } from '../../configurationResults';
import { stringifyJson } from '../../util/json/losslessJson';
import type { Field, FieldType } from '../fields/fieldTypes';
import { structFields } from '../fields/knownFields';
import * as checks from './checks';
import { describeInSchema, sinceServer, unknownField } from './describeInSchema';
import { fieldTexts, type ChoiceText, type FieldText } from './fieldTexts';

const frames = {
  stream: {
    struct: 'StreamConfig',
    telling:
      'subjects retention storage discard max_msgs max_bytes max_age max_consumers duplicate_window mirror sources',
    more: {},
  },
  consumer: {
    struct: 'ConsumerConfig',
    telling:
      'durable_name deliver_policy ack_policy replay_policy ack_wait max_deliver deliver_subject filter_subject filter_subjects max_ack_pending',
    more: { anyOf: [{ required: ['durable_name'] }, { required: ['name'] }] },
  },
};

/**
 * Generates the JSON schema in media/schemas for a configuration kind from the field table and the field documentation.
 * Only `npm run fields` and a test call this. Nothing in this folder is bundled.
 */
export function schemaText(kind: ConfigurationKind): string {
  const { struct, telling, more } = frames[kind];
  return stringifyJson(
    {
      $schema: 'http://json-schema.org/draft-07/schema#',
      title: `JetStream ${kind}`,
      $comment:
        `Written by \`npm run fields\`. The names of these files are those that other tools may use too. What looks like ` +
        `no ${kind} is none, so nothing is said of it. A field that is not listed is no error but a warning: it survives ` +
        `everywhere here, and a newer server may know it.`,
      if: {
        type: 'object',
        anyOf: [{ maxProperties: 1 }, ...telling.split(' ').map((name) => ({ required: [name] }))],
      },
      then: { $ref: `#/definitions/${struct}`, ...more },
      definitions: {
        ...Object.fromEntries([...structsIn(struct)].map((each) => [each, schemaOfStruct(each)])),
        unknownField: { doNotSuggest: true, deprecationMessage: unknownField },
      },
    },
    2,
  );
}

/**
 * Generates the JSON schema for the extension's drafts, which can contain any stream fields, comments and trailing
 * commas. A null value removes a field.
 */
export function draftSchemaText(): string {
  const stream = 'stream.schema.json#/definitions';
  const fields = Object.keys(structFields['StreamConfig'] ?? {});
  const orNull = (name: string) => ({
    anyOf: [{ $ref: `${stream}/StreamConfig/properties/${name}` }, { type: 'null' }],
  });
  return stringifyJson(
    {
      $schema: 'http://json-schema.org/draft-07/schema#',
      title: 'JetStream draft',
      $comment: 'Written by `npm run fields`.',
      allowComments: true,
      allowTrailingCommas: true,
      type: 'object',
      properties: Object.fromEntries(fields.map((name) => [name, orNull(name)])),
      additionalProperties: { $ref: `${stream}/unknownField` },
    },
    2,
  );
}

/** Returns the struct and all structs nested in it. */
function structsIn(struct: string): Set<string> {
  const found = new Set([struct]);
  for (const each of found) {
    for (const { members } of Object.values(structFields[each] ?? {})) if (members !== undefined) found.add(members);
  }
  return found;
}

function schemaOfStruct(struct: string): object {
  const texts: Readonly<Record<string, string | FieldText | ChoiceText>> =
    fieldTexts[struct as keyof typeof fieldTexts];
  const fields = Object.entries(structFields[struct] ?? {}).map(([name, field]) => {
    const text = texts?.[name];
    if (text === undefined) throw new Error(`${struct}.${name} has no text in src/engine/config/schema/fieldTexts.ts`);
    return { name, field, text: typeof text === 'string' ? { text } : text };
  });
  const required = fields.filter(({ text }) => 'required' in text).map(({ name }) => name);
  return {
    type: 'object',
    ...(required.length === 0 ? {} : { required }),
    properties: Object.fromEntries(fields.map(({ name, field, text }) => [name, schemaOfField(field, text)])),
    additionalProperties: { $ref: '#/definitions/unknownField' },
  };
}

function schemaOfField(field: Field, text: FieldText | ChoiceText): object {
  const { type, default: missing, usual = missing } = field;
  const described = { markdownDescription: describeInSchema(field, text) };
  if (typeof type === 'object') return { ...choice(type, text as ChoiceText), default: missing, ...described };
  const { least, most, hidden, check } = text as FieldText;
  return {
    ...plainSchema(type, field),
    ...(least === undefined ? {} : { anyOf: [{ const: 0 }, { minimum: least }] }),
    ...(most === undefined ? {} : { maximum: most }),
    ...check,
    ...(typeof usual === 'number' || typeof usual === 'boolean' ? { default: usual } : {}),
    ...described,
    ...(hidden ? { doNotSuggest: true } : {}),
  };
}

function choice({ choice: words, alias }: Exclude<FieldType, string>, text: ChoiceText): object {
  const meanings = Object.entries(words).map(([word, since]) =>
    since === 0 ? text.words[word] : `${text.words[word]} ${sinceServer(since)}`,
  );
  const first = Object.keys(words)[0];
  return {
    enum: [...Object.keys(words), ...(alias === undefined ? [] : [alias])],
    markdownEnumDescriptions: [...meanings, ...(alias === undefined ? [] : [`The same as \`${first}\`.`])],
  };
}

function plainSchema(type: Extract<FieldType, string>, { members, special }: Field): object {
  const integer = { type: 'integer', minimum: special !== undefined && '-1' in special ? -1 : 0 };
  switch (type) {
    case 'text':
      return { type: 'string' };
    case 'texts':
      return { type: 'array', items: { type: 'string' } };
    case 'flag':
      return { type: 'boolean' };
    case 'integer':
      return { ...integer, maximum: 2n ** 63n - 1n };
    case 'shortInteger':
      return { ...integer, maximum: 2n ** 31n - 1n };
    case 'count':
      return { ...integer, maximum: 2n ** 64n - 1n };
    case 'duration':
      return integer;
    case 'durations':
      return { type: 'array', items: integer };
    case 'time':
      return { type: 'string', ...checks.time };
    case 'labels':
      return { type: 'object', additionalProperties: { type: 'string' } };
    case 'object':
      return { $ref: `#/definitions/${members}` };
    case 'objects':
      return { type: 'array', items: { $ref: `#/definitions/${members}` } };
  }
}
