import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { ConfigurationError } from '../../../../src/engine/config/text/configurationError';
import { parseConfiguration } from '../../../../src/engine/config/text/parseConfiguration';

const file = '/backup/stream_ORDERS.json';

describe('parseConfiguration', () => {
  /** Parses invalid text and returns the error's code, line and message. */
  function captureParseError(text: string): { code: string; line: number | undefined; message: string } {
    try {
      parseConfiguration(text, file);
    } catch (error) {
      assert.ok(error instanceof ConfigurationError, String(error));
      const { code, line, message } = error;
      assert.ok(message.startsWith(file), message);
      if (line !== undefined) assert.ok(message.includes(`line ${line},`), message);
      return { code, line, message };
    }
    throw new Error('expected parsing to fail');
  }

  function assertParseError(text: string, code: string, line: number | undefined, message: RegExp): void {
    const found = captureParseError(text);
    assert.deepEqual([found.code, found.line], [code, line], found.message);
    assert.match(found.message, message);
  }

  const buildEnvelope = (type: string, configuration: object | string, checksum?: string) => {
    const bytes = typeof configuration === 'string' ? configuration : JSON.stringify(configuration, null, 2);
    const sum = checksum ?? createHash('sha256').update(bytes).digest('hex');
    const fields = { type, time: '2022-01-01T00:00:00Z', configuration: Buffer.from(bytes).toString('base64') };
    return JSON.stringify({ ...fields, checksum: sum }, null, 2);
  };

  it('distinguishes streams from consumers by their contents', () => {
    const parseSummary = (text: string) => {
      const { kind, name, form, line } = parseConfiguration(text, file);
      return [kind, name, form, line];
    };
    assert.deepEqual(parseSummary('{\n  "name": "ORDERS",\n  "subjects": ["orders.>"]\n}'), [
      'stream',
      'ORDERS',
      'plain',
      2,
    ]);
    assert.deepEqual(parseSummary('{"name": "ORDERS"}'), ['stream', 'ORDERS', 'plain', 1]);
    assert.deepEqual(parseSummary('{"durable_name":"NEW",\n"ack_policy":"explicit"}'), ['consumer', 'NEW', 'plain', 1]);
    assert.deepEqual(parseSummary('{"name":"NEW","durable_name":"NEW","deliver_policy":"all"}'), [
      'consumer',
      'NEW',
      'plain',
      1,
    ]);
    const backupJson = '{"config":{"name":"A","unknown":1},"state":{"messages":3}}';
    assert.deepEqual(parseSummary(backupJson), ['stream', 'A', 'backupJson', 1]);
    assert.deepEqual(parseSummary('{"name":"A","subjects":null,"max_age":null}'), ['stream', 'A', 'plain', 1]);
  });

  it('keeps unknown fields and integers beyond 2^53', () => {
    const { config } = parseConfiguration(
      '{"name":"A","max_bytes":9223372036854775807,"new":{"a":[18446744073709551615]}}',
      file,
    );
    assert.deepEqual(config, { name: 'A', max_bytes: 9223372036854775807n, new: { a: [18446744073709551615n] } });
  });

  it('treats a null field as missing, as the server does', () => {
    const fields = '"name":"A","mirror":null,"sources":[{"name":"B","external":null}],"placement":{"tags":null}';
    const { config } = parseConfiguration(`{${fields},"metadata":{"owner":null}}`, file);
    // The server stores a null metadata value as an empty string.
    const input = { name: 'A', sources: [{ name: 'B' }], placement: {}, metadata: { owner: null } };
    assert.deepEqual(config, input);
    const consumer = parseConfiguration('{"durable_name":"C","name":null,"backoff":null}', file);
    assert.deepEqual(consumer.config, { durable_name: 'C' });
    const inBackup = parseConfiguration(`{"config":{${fields}},"state":{}}`, file);
    assert.deepEqual(inBackup.config, { name: 'A', sources: [{ name: 'B' }], placement: {} });
  });

  it('reads envelopes written by the legacy NATS CLI', () => {
    const stream = parseConfiguration(buildEnvelope('stream', { name: 'ORDERS', max_age: 1 }), file);
    assert.deepEqual(stream, {
      kind: 'stream',
      name: 'ORDERS',
      form: 'envelope',
      config: { name: 'ORDERS', max_age: 1 },
    });
    const inner = { name: 'NEW', stream: 'ORDERS', config: { durable_name: 'NEW', ack_policy: 'none' } };
    const consumer = parseConfiguration(buildEnvelope('consumer', inner), file);
    assert.deepEqual(consumer, {
      kind: 'consumer',
      name: 'NEW',
      stream: 'ORDERS',
      form: 'envelope',
      config: inner.config,
    });
  });

  it('rejects a modified or invalid envelope, a template, and a stream owned by a template', () => {
    const wrongChecksum = buildEnvelope('stream', { name: 'A' }, 'ab'.repeat(32));
    assertParseError(wrongChecksum, 'archiveDamaged', 5, /checksum/);
    const text = buildEnvelope('stream', { name: 'ORDERS', max_msgs: 10 });
    const inside = text.replace(
      /"configuration": "(.)/,
      (_, first: string) => `"configuration": "${first === 'e' ? 'f' : 'e'}`,
    );
    assertParseError(inside, 'archiveDamaged', 5, /checksum/);
    assertParseError(buildEnvelope('stream_template', { name: 'T' }), 'notSupported', 2, /template "T"/);
    assertParseError(
      buildEnvelope('stream', { name: 'A', template_owner: 'T' }),
      'notSupported',
      undefined,
      /"A", which belongs to the template "T"/,
    );
    assertParseError(buildEnvelope('account', { name: 'A' }), 'notABackup', 2, /"account"/);
    assertParseError(buildEnvelope('stream', 'no json'), 'notABackup', 1, /is not valid JSON/);
    assertParseError(
      buildEnvelope('consumer', { name: 'A', config: {} }),
      'notABackup',
      undefined,
      /stream name or configuration is missing/,
    );
    assertParseError(buildEnvelope('stream', { name: '../../etc' }), 'notABackup', undefined, /two consecutive dots/);
  });

  it('reads stream info and consumer info responses', () => {
    const stream =
      '{"config":{"name":"A"},"created":"2026-01-01T00:00:00Z","state":{},"sources":[{"name":"B","lag":0}]}';
    assert.deepEqual(parseConfiguration(stream, file).config, { name: 'A' });
    const parseConsumerInfo = (config: string) =>
      parseConfiguration(`{"stream_name":"A","name":"C","config":${config},"num_pending":3}`, file);
    const durable = { kind: 'consumer', stream: 'A', name: 'C', form: 'backupJson', line: 1 };
    assert.deepEqual(parseConsumerInfo('{"durable_name":"C"}'), { ...durable, config: { durable_name: 'C' } });
    // Older servers report an ephemeral consumer's name only outside its configuration.
    assert.deepEqual(parseConsumerInfo('{"ack_policy":"none"}').config, { ack_policy: 'none', name: 'C' });
    assertParseError('{"stream_name":"a b","name":"C","config":{}}', 'notABackup', 1, /whitespace/);
  });

  it('rejects a configuration field that is outside the "config" object', () => {
    const inside = '{"config":{"name":"A"},\n"sources":[{"name":"B"}]}';
    assertParseError(inside, 'notABackup', 2, /has "sources" at the same level as "config"/);
    assertParseError(
      '{"ack_wait":1,"config":{"durable_name":"A"}}',
      'notABackup',
      1,
      /has "ack_wait" at the same level as "config"/,
    );
  });

  it('reports the line and cause of invalid JSON', () => {
    assertParseError('', 'notABackup', undefined, /is empty/);
    assertParseError(' \n', 'notABackup', undefined, /is empty/);
    assertParseError('{\n  "name": "A",\n  "max_msgs": }', 'notABackup', 3, /a value is missing/);
    assertParseError('{\n  "name": "A",\n}', 'notABackup', 2, /a trailing comma is not allowed/);
    assertParseError('{\r"subjects": ["a",\r\r]}', 'notABackup', 2, /a trailing comma is not allowed/);
    assertParseError('{\n“name”: “A”}', 'notABackup', 2, /straight double quotes/);
    assertParseError('{\n\u00a0"name": "A"}', 'notABackup', 2, /invisible character/);
    assertParseError('{\n<<<<<<< HEAD\n"name": "A"}', 'notABackup', 2, /merge conflict/);
    assertParseError('{"name": "A",\n"sealed": True}', 'notABackup', 2, /in lowercase/);
    assertParseError('{\n  // mine\n  "name": "A"}', 'notABackup', 2, /comment/);
    assertParseError('{"name": "A"}\n{"name": "B"}', 'notABackup', 2, /unexpected text after the end/);
    assertParseError('{"name": "A",\n"subjects": ["a"', 'notABackup', 2, /is not valid JSON/);
    assertParseError('name: ORDERS\nsubjects:\n  - orders.>\n', 'notABackup', 1, /is not valid JSON/);
    assertParseError('["name"]', 'notABackup', 1, /does not contain a JSON object/);
    assertParseError('{"name":\n"A\0"}', 'notABackup', 2, /NUL byte/);
    assertParseError(`{"name":"A","x":\n${'['.repeat(5000)}`, 'notABackup', 2, /levels deep/);
  });

  it('rejects a duplicate property', () => {
    assertParseError('{"name":"A",\n"max_age":1,\n"max_age":2}', 'notABackup', 3, /a duplicate property "max_age"/);
    assertParseError('{"name":"A",\n"metadata":{"a":"1",\n"a":"1"}}', 'notABackup', 3, /a duplicate property "a"/);
  });

  it('reads a field name in any letter case at any depth, as the NATS CLI does', () => {
    for (const text of [
      '{"NAME":"a","MAX_MSGS":1,"Mirror":{"Name":"b"}}',
      '{"name":"a","sources":[{"name":"b"},{"name":"c","external":{"API":"js"}}]}',
      '{"name":"a","consumer_limits":{"max_ac\u212a_pending":1}}',
      '{"durable_name":"a","Ack_Wait":1}',
      '{"state":{},"config":{"name":"a","MAX_MSGS":1}}',
    ])
      assert.deepEqual(parseConfiguration(text, file), parseConfiguration(text.toLowerCase(), file));
    const metadata = { Name: 'x', compression: '' };
    assert.deepEqual(parseConfiguration(JSON.stringify({ name: 'A', metadata }), file).config['metadata'], metadata);
  });

  it('rejects a field name in the wrong case if it is a duplicate or is in an envelope', () => {
    assertParseError('{"name":"A","max_msgs":-1,\n"MAX_MSGS":1}', 'notABackup', 2, /both "max_msgs" and "MAX_MSGS"/);
    assertParseError(
      buildEnvelope('stream', '{"name":"A","MAX_MSGS":1}'),
      'notABackup',
      undefined,
      /reads as "max_msgs"/,
    );
  });

  it('rejects integers that exceed 64 bits', () => {
    assertParseError('{"name":"A",\n"max_bytes":18446744073709551616}', 'limitExceeded', 2, /18446744073709551616/);
    assertParseError(
      '{"name":"A",\n"max_bytes":-9223372036854775809}',
      'limitExceeded',
      2,
      /outside the server's 64-bit range/,
    );
    assertParseError('{"name":"A",\n"max_bytes":1e400}', 'limitExceeded', 2, /1e400/);
    assertParseError(`{"name":"A",\n"max_bytes":${'9'.repeat(100_000)}}`, 'limitExceeded', 2, /9…/);
  });

  it('rejects invalid stream and consumer names', () => {
    const rejected: [name: string, why: RegExp][] = [
      ['', /is empty/],
      ['a.b', /a dot/],
      ['..', /two consecutive dots/],
      ['a/b', /a slash/],
      ['a\\b', /a backslash/],
      ['a b', /whitespace/],
      ['a\tb', /whitespace/],
      ['a*', /a wildcard/],
      ['>', /a wildcard/],
      ['a\0', /a NUL byte/],
      ['x'.repeat(256), /256 bytes/],
    ];
    for (const [name, expectedMessage] of rejected) {
      assertParseError(`{\n"name":${JSON.stringify(name)},\n"subjects":[]}`, 'notABackup', 2, expectedMessage);
    }
    for (const [name, expectedMessage] of rejected.slice(1)) {
      assertParseError(
        `{"ack_policy":"none",\n"durable_name":${JSON.stringify(name)}}`,
        'notABackup',
        2,
        expectedMessage,
      );
    }
    assertParseError('{"subjects":["a"],\n"name":7}', 'notABackup', 2, /"name": it must be a string/);
    assertParseError('{"subjects":["a"]}', 'notABackup', 1, /does not specify a stream name/);
    assertParseError('{"ack_policy":"none"}', 'notABackup', 1, /does not specify a consumer name/);
    assertParseError('{"durable_name":"A",\n"name":"B"}', 'notABackup', 2, /must be the same/);
    for (const name of ['CON', 'a:b', 'ä€😀', 'x'.repeat(255)]) {
      assert.equal(parseConfiguration(JSON.stringify({ name }), file).name, name);
    }
  });

  it("does not mistake another tool's JSON file for a stream", () => {
    assertParseError('{"name":"my-app","version":"1.0.0","dependencies":{}}', 'notABackup', 1, /another tool/);
    assertParseError('{"name":"x","description":"y","private":true}', 'notABackup', 1, /another tool/);
    assertParseError('{}', 'notABackup', 1, /does not specify a stream name/);
  });

  it('gives the value to write for a quantity, number or flag that is written as text', () => {
    const assertAdvice = (field: string, advice: RegExp) =>
      assertParseError(`{"name":"A",\n${field}}`, 'notABackup', 2, advice);
    assertAdvice('"max_age":"24h"', /nanoseconds\. Write 86400000000000 instead of "24h"/);
    assertAdvice('"max_bytes":"1GB"', /bytes.*Write 1073741824 instead of "1GB"/);
    assertAdvice('"max_msgs":"100"', /Write 100 instead/);
    assertAdvice('"sealed":"True"', /Write true instead/);
    assertAdvice('"backoff":[5,"1s"]', /Write \[5, 1000000000\] instead/);
    assertAdvice(
      '"consumer_limits":{"inactive_threshold":"1h"}',
      /"consumer_limits\.inactive_threshold".*3600000000000/,
    );
  });

  it('rejects a misspelled enum value, but accepts one that a newer server may know', () => {
    assertParseError('{"name":"A",\n"retention":"Limits"}', 'notABackup', 2, /Write "limits" instead of "Limits"/);
    assertParseError('{"name":"A",\n"retention":"work_queue"}', 'notABackup', 2, /Write "workqueue"/);
    assertParseError('{"name":"A",\n"deliver_policy":"LastPerSubject"}', 'notABackup', 2, /Write "last_per_subject"/);
    assert.equal(parseConfiguration('{"name":"A","compression":"zstd"}', file).name, 'A');
  });

  it('rejects a field that has the wrong type', () => {
    assertParseError(
      '{"name":"A",\n"subjects":"orders.>"}',
      'notABackup',
      2,
      /invalid value for "subjects": it must be an array of strings/,
    );
    assertParseError('{"name":"A",\n"max_age":"1h"}', 'notABackup', 2, /must be an integer/);
    assertParseError('{"name":"A",\n"max_age":1.5}', 'notABackup', 2, /must be an integer/);
    assertParseError('{"name":"A",\n"mirror":"B"}', 'notABackup', 2, /must be an object/);
    assertParseError('{"durable_name":"A",\n"backoff":[1,"2"]}', 'notABackup', 2, /must be an array of integers/);
  });
});
