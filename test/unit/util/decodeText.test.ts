import assert from 'node:assert/strict';
import { decodeText, EncodingError, toUtf8 } from '../../../src/engine/util/text/decodeText';
import { textEncodings } from '../../support/disk/textEncodings';

describe('decodeText and toUtf8', () => {
  const text = '{\n"description": "Größe 😀"}\n';

  for (const [name, encode] of Object.entries(textEncodings)) {
    it(`decode ${name}`, () => {
      assert.equal(decodeText(encode(text)), text);
      assert.deepEqual(toUtf8(encode(text)), Buffer.from(text));
    });
  }

  for (const [name, hex] of Object.entries({
    'Latin-1': '7be47d',
    'truncated UTF-16': 'fffe7b007d',
    'ASCII text in UTF-16 without a byte order mark': '7b007d00',
  })) {
    it(`reject ${name}`, () => {
      for (const decode of [decodeText, toUtf8]) assert.throws(() => decode(Buffer.from(hex, 'hex')), EncodingError);
    });
  }
});
