import assert from 'node:assert/strict';
import type { SchemaObject } from 'ajv';
import { getLanguageService, TextDocument } from 'vscode-json-languageservice';
import { draftSchemaText, schemaText } from '../../../../scripts/schema/schemaText';
import {
  readSchema,
  listSchemaFields,
  findSchemaProblems,
  type ConfigurationKind,
} from '../../../support/verdicts/configurationSchemas';

for (const kind of ['stream', 'consumer'] as const) {
  describe(`${kind} file schema`, () => {
    const fields = listSchemaFields(kind);

    it('matches the schema generated from the field table (npm run fields -- --schemas)', () => {
      const formatJson = (value: unknown) => JSON.stringify(value, null, 1);
      assert.equal(formatJson(readSchema(kind)), formatJson(JSON.parse(schemaText(kind))));
    });

    it('documents each field with a description and the server versions that support it', () => {
      for (const [path, { markdownDescription }] of fields) {
        const text = String(markdownDescription);
        assert.match(
          text,
          /(Supported by server 2\.9 and later|Requires server 2\.\d+ or later|Supported up to server 2\.\d+)\.$/,
          path,
        );
        assert.match(text, /^[A-Z][^]{15,}\.\n\n/, path);
        assert.doesNotMatch(text, /undefined|NaN/, path);
      }
    });

    it('completes a field that is being typed in a new file, unless the file belongs to another tool', async () => {
      const service = getLanguageService({});
      service.configure({
        schemas: [{ uri: 'test:/schema', fileMatch: ['*'], schema: readSchema(kind) }],
      });
      const canComplete = async (start: string) => {
        const text = TextDocument.create('test:/new.json', 'json', 1, `${start}" }`);
        const list = await service.doComplete(text, text.positionAt(start.length), service.parseJSONDocument(text));
        return list?.items.some(({ label }) => label === 'num_replicas');
      };
      assert.equal(await canComplete('{ "name": "A", "num'), true);
      assert.equal(await canComplete('{ "name": "A", "description": "B", "'), true);
      assert.equal(await canComplete('{ "name": "A", "version": 1, "num'), false);
    });

    it('states the unit of each integer field', () => {
      const integers = [...fields].filter(([, field]) => field.type === 'integer' || isIntegerArray(field));
      const fieldsWithoutUnit = integers.filter(
        ([, field]) => !/Unit: [^.]+\./.test(String(field.markdownDescription)),
      );
      assert.deepEqual(
        fieldsWithoutUnit.map(([path]) => path),
        [],
      );
    });
  });
}

describe('draft schema', () => {
  it('matches the schema generated from the field table (npm run fields -- --schemas)', () => {
    assert.deepEqual(readSchema('draft'), JSON.parse(draftSchemaText()));
  });
});

const stream = (fields: object) => ({ name: 'S', storage: 'file', ...fields });
const consumer = (fields: object) => ({ durable_name: 'C', ack_policy: 'explicit', ...fields });

const validCases: [what: string, kind: ConfigurationKind, config: unknown][] = [
  ['a typical handwritten stream', 'stream', stream({ subjects: ['a.>'], max_age: 3_600_000_000_000 })],
  ['limits beyond 2^53', 'stream', stream({ max_bytes: 9007199254740994, first_seq: Number('18446744073709551615') })],
  ['unknown fields', 'stream', stream({ tomorrow: { a: 1 }, mirror: { name: 'M', later: true } })],
  ['an age of 0', 'stream', stream({ max_age: 0 })],
  ['a name with a slash, which 2.9 allows', 'stream', stream({ name: 'a/b' })],
  ['a file from another tool', 'stream', { id: 7, url: 'https://example.com', items: [] }],
  ['an array from another tool', 'stream', [1, 2]],
  ['an envelope from the old NATS CLI', 'stream', { type: 'stream', checksum: '00', configuration: 'e30=' }],
  ['a wrapped stream', 'stream', { config: stream({ subjects: ['a'] }) }],
  ['the info of a mirror', 'stream', { config: stream({ mirror: { name: 'M' } }), state: {}, mirror: { lag: 0 } }],
  ['a wrapped file from another tool', 'stream', { config: { id: 7, url: 'https://example.com' } }],
  ['a wrapped consumer', 'consumer', { config: consumer({}) }],
  ['a consumer that is named next to its wrapper', 'consumer', { name: 'C', config: { ack_policy: 'none' } }],
  ['a typical handwritten consumer', 'consumer', consumer({ backoff: [1_000_000_000], sample_freq: '30%' })],
  ['a consumer named by name only', 'consumer', { name: 'C', ack_policy: 'none' }],
  ["a stream's configuration under a consumer's name", 'consumer', stream({ max_bytes: -1, num_replicas: 1 })],
];

const invalidCases: [what: string, kind: ConfigurationKind, config: unknown, problem: string][] = [
  ['an unknown retention', 'stream', stream({ retention: 'forever' }), '/retention must be equal to one of'],
  ['an unknown storage', 'stream', stream({ storage: 'disk' }), '/storage must be equal to one of'],
  ['an unknown discard', 'stream', stream({ discard: 'none' }), '/discard must be equal to one of'],
  ['an unknown compression', 'stream', stream({ compression: 'zip' }), '/compression must be equal to one of'],
  ['an unknown persist_mode', 'stream', stream({ persist_mode: 'sync' }), '/persist_mode must be equal to one of'],
  ['a duration as a string', 'stream', stream({ max_age: '24h' }), '/max_age must be integer'],
  ['an age below 100 ms', 'stream', stream({ max_age: 99_999_999 }), '/max_age must be >= 100000000'],
  ['a negative age', 'stream', stream({ max_age: -1 }), '/max_age must be >= 0'],
  ['a fraction', 'stream', stream({ max_msgs: 1.5 }), '/max_msgs must be integer'],
  ['six replicas', 'stream', stream({ num_replicas: 6 }), '/num_replicas must be <= 5'],
  ['subjects as a string', 'stream', stream({ subjects: 'a' }), '/subjects must be array'],
  ['a duplicate subject', 'stream', stream({ subjects: ['a', 'a'] }), '/subjects must NOT have duplicate items'],
  ['a name with a dot', 'stream', stream({ name: 'a.b' }), '/name must match pattern'],
  ['no name', 'stream', { subjects: ['a'] }, " must have required property 'name'"],
  ['a nested field of the wrong type', 'stream', stream({ placement: { tags: 'a' } }), '/placement/tags must be array'],
  ['a mirror by name only', 'stream', stream({ mirror: 'M' }), '/mirror must be object'],
  ['an invalid time', 'stream', stream({ mirror: { name: 'M', opt_start_time: 'now' } }), '/mirror/opt_start_time'],
  ['metadata that is not a string', 'stream', stream({ metadata: { a: 1 } }), '/metadata/a must be string'],
  ['an unknown deliver_policy', 'consumer', consumer({ deliver_policy: 'first' }), '/deliver_policy must be equal'],
  ['an unknown ack_policy', 'consumer', consumer({ ack_policy: 'some' }), '/ack_policy must be equal to one of'],
  ['an unknown replay_policy', 'consumer', consumer({ replay_policy: 'fast' }), '/replay_policy must be equal'],
  ['an unknown priority_policy', 'consumer', consumer({ priority_policy: 'x' }), '/priority_policy must be equal'],
  ['a backoff delay as a string', 'consumer', consumer({ backoff: ['1s'] }), '/backoff/0 must be integer'],
  ['a nonnumeric sample_freq', 'consumer', consumer({ sample_freq: 'half' }), '/sample_freq must match pattern'],
  ['a group with a space', 'consumer', consumer({ priority_groups: ['a b'] }), '/priority_groups/0 must match'],
  ['a typo in a wrapped stream', 'stream', { config: stream({ storage: 'disk' }) }, '/config/storage must be equal'],
  ['a typo in a wrapped consumer', 'consumer', { config: consumer({ ack_policy: 'x' }) }, '/config/ack_policy must be'],
  ['a wrapped consumer without a name', 'consumer', { config: { ack_policy: 'none' } }, '/config must have required'],
  ['no name at all', 'consumer', { ack_policy: 'none' }, " must have required property 'durable_name'"],
];

describe('configuration schemas', () => {
  for (const [description, kind, config] of validCases) {
    it(`accept ${description}`, () => assert.deepEqual(findSchemaProblems(kind, config), []));
  }
  for (const [description, kind, config, problem] of invalidCases) {
    it(`reject ${description}`, () => {
      const found = findSchemaProblems(kind, config);
      assert.ok(
        found.some((each) => each.startsWith(problem)),
        found.join('\n'),
      );
    });
  }
});

function isIntegerArray(field: SchemaObject): boolean {
  return field.type === 'array' && (field.items as SchemaObject).type === 'integer';
}
