import assert from 'node:assert/strict';
import { parseContextFile, serializeContextFile } from '../../../src/engine/contexts/contextFile';

describe('context file format', () => {
  it('preserves unknown fields, including integers beyond 2^53', () => {
    const text = '{"url":"nats://a","lanes":{"left":[1,null,"x"]},"serial":18446744073709551615,"dry":true}';
    const roundTripped = parseContextFile(serializeContextFile(parseContextFile(text, 'a')), 'a');
    assert.deepEqual(roundTripped['lanes'], { left: [1, null, 'x'] });
    assert.equal(roundTripped['serial'], 18446744073709551615n);
    assert.equal(roundTripped['dry'], true);
  });

  it("writes every NATS CLI field in the CLI's order, followed by unknown fields", () => {
    const written = JSON.parse(serializeContextFile({ zebra: 1, user: 'anna', url: 'nats://a' })) as object;
    const keys = Object.keys(written);
    assert.deepEqual(keys.slice(0, 6), ['description', 'url', 'socks_proxy', 'token', 'user', 'password']);
    assert.equal(keys.at(-1), 'zebra');
    assert.equal(keys.length, 25);
  });

  it('writes the name field only if the context has one', () => {
    assert.match(serializeContextFile({ name: 'x' }), /^\{\n {2}"name": "x",\n {2}"description": ""/);
    assert.doesNotMatch(serializeContextFile({}), /"name"/);
  });

  it('ignores undefined values when writing', () => {
    const edited = { url: 'nats://a', password: undefined, odd: undefined };
    assert.deepEqual(
      JSON.parse(serializeContextFile(edited as never)),
      JSON.parse(serializeContextFile({ url: 'nats://a' })),
    );
  });

  it('accepts null as an unset field, as Go does', () => {
    assert.equal(parseContextFile('{"url":null,"tls_first":null,"windows_ca_certs_match":null}', 'a').url, null);
  });

  const invalidFiles: [title: string, text: string, message: RegExp][] = [
    ['text that is not JSON', '{"password":"geheim', /is not valid JSON/],
    ['an empty file', '', /is not valid JSON/],
    ['an array', '["geheim"]', /does not contain a JSON object/],
    ['null', 'null', /does not contain a JSON object/],
    ['a number for a string', '{"password":1234}', /field "password" that must be a string/],
    ['a string for a boolean', '{"tls_first":"true"}', /"tls_first" that must be true or false/],
    ['numbers in an array of strings', '{"windows_ca_certs_match":[1]}', /must be an array of strings/],
    ['a duplicate field', '{"url":"nats://a",\n"URL":"nats://elsewhere"}', /both "url" and "URL".*\(line 2\)/],
    ['a duplicate field whose name is a secret', '{"geheim":1,"geheim":2}', /has a duplicate field \(line 1\)/],
    ['a field with a letter that Go treats as s', '{"u\u017fer":"elsewhere"}', /must be spelled "user"/],
    ['a field in another case', '{"URL":"nats://elsewhere"}', /field "URL" that must be spelled "url"/],
  ];
  for (const [title, text, message] of invalidFiles) {
    it(`rejects ${title} without quoting the contents in the error`, () => {
      assert.throws(
        () => parseContextFile(text, 'prod'),
        (error: Error & { code?: string }) => {
          assert.equal(error.code, 'invalidContext');
          assert.match(error.message, message);
          assert.match(error.message, /context "prod"/);
          assert.doesNotMatch(`${error.message} ${String(error.cause)}`, /geheim|1234|elsewhere/);
          return true;
        },
      );
    });
  }
});
