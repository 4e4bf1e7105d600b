import assert from 'node:assert/strict';
import { decodeText, decodeTextLeniently } from '../../../src/engine/util/text/decodeText';
import { textEncodings } from '../../support/disk/textEncodings';

describe('decodeText', () => {
  const text = '{\n"description": "Größe 😀"}\n';

  for (const [name, encode] of Object.entries(textEncodings)) {
    it(`decodes ${name}`, () => {
      assert.equal(decodeText(encode(text)), text);
      assert.equal(decodeTextLeniently(encode(text)), text);
    });
  }

  it('names the first line that is not valid UTF-8', () => {
    assert.throws(() => decodeText(Buffer.from('{\n\n"Größe"\n"é"', 'latin1')), { line: 3, message: /UTF-8/ });
    assert.equal(decodeTextLeniently(Buffer.from('# é\nkey', 'latin1')), '# \uFFFD\nkey');
  });

  it('names UTF-32 and truncated UTF-16 as the cause', () => {
    assert.throws(() => decodeText(Buffer.from('fffe00007b000000', 'hex')), /UTF-32/);
    assert.throws(() => decodeText(Buffer.from('fffe7b007d', 'hex')), /not valid UTF-16/);
  });
});
