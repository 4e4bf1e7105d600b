import assert from 'node:assert/strict';
import { formatMessageLine } from '../../../../src/engine/archive/messages/formatMessageLine';
import { MessageRecord, type MessageFields } from '../../../../src/engine/archive/messages/messageSource';

describe('formatMessageLine', () => {
  const empty = Buffer.alloc(0);
  const format = (fields: Partial<MessageFields>) =>
    formatMessageLine(
      MessageRecord.from({
        seq: 1n,
        nanoseconds: 0n,
        subject: Buffer.from('a'),
        headers: empty,
        body: empty,
        ...fields,
      }),
    );
  const parse = (line: string) => JSON.parse(line) as Record<string, unknown>;

  it('keeps every digit of a sequence and a time', () => {
    assert.equal(
      format({ seq: 2n ** 62n + 1n, nanoseconds: 1_700_000_000_000_000_010n }),
      '{"seq":4611686018427387905,"time":"2023-11-14T22:13:20.000000010Z","subject":"a","headers":{},"data":""}\n',
    );
  });

  it('formats the earliest and the latest time, and one just before 1970', () => {
    assert.deepEqual(
      [-(2n ** 63n), -1n, 2n ** 63n - 1n].map((nanoseconds) => parse(format({ nanoseconds }))['time']),
      ['1677-09-21T00:12:43.145224192Z', '1969-12-31T23:59:59.999999999Z', '2262-04-11T23:47:16.854775807Z'],
    );
  });

  it('escapes an ASCII character that is alone in its text', () => {
    for (let code = 0; code < 0x80; code++) {
      const quoted = code === 0x7f ? '"\\u007f"' : JSON.stringify(String.fromCharCode(code));
      assert.ok(format({ body: Buffer.of(code) }).endsWith(`"data":${quoted}}\n`), `character ${code}`);
    }
  });

  it('escapes every control character without changing the text', () => {
    const text = `\ufeff😀${String.fromCharCode(...Array(0x3000).keys())}`;
    const bytes = Buffer.from(text);
    const line = format({ subject: bytes, body: bytes, headers: Buffer.from('NATS/1.0\r\n\x9b: \x1b\x7f\r\n\r\n') });
    assert.doesNotMatch(line.slice(0, -1), /[\p{Cc}\p{Zl}\p{Zp}\p{Bidi_Control}]/u);
    assert.deepEqual([parse(line)['subject'], parse(line)['data']], [text, text]);
  });

  it('lists the values of each header name in order', () => {
    const headers = Buffer.from('NATS/1.0\r\nA: 1\r\n__proto__: x:y\r\nA: 2\r\na:\r\n\r\n');
    assert.ok(format({ headers }).includes('"headers":{"A":["1","2"],"__proto__":["x:y"],"a":[""]}'));
  });

  it('gives the bytes of an invalid subject or header block, but not of one that contains U+FFFD', () => {
    const listBinaryFields = (fields: Partial<MessageFields>) => format(fields).match(/\w+(?=Base64)/g) ?? [];
    const valid = Buffer.from('\ufffd');
    assert.deepEqual(listBinaryFields({ subject: Buffer.of(0xff) }), ['subject']);
    assert.deepEqual(listBinaryFields({ headers: Buffer.of(0xff) }), ['headers']);
    assert.deepEqual(listBinaryFields({ subject: valid, headers: valid }), []);
  });

  it('gives the bytes of each part that is not UTF-8', () => {
    const bytes = Buffer.from([0xff]);
    const { data, dataBase64, subjectBase64, headersBase64 } = parse(
      format({ subject: bytes, headers: bytes, body: bytes }),
    );
    assert.deepEqual([data, dataBase64, subjectBase64, headersBase64], [undefined, '/w==', '/w==', '/w==']);
  });
});
