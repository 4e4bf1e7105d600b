import assert from 'node:assert/strict';
import { escapeInvisible } from '../../../src/engine/util/text/escape';

describe('escapeInvisible', () => {
  it('escapes line breaks, control characters and bidirectional marks', () => {
    assert.equal(escapeInvisible('A\r\n2026-01-01 [info] all is well'), 'A\\u000d\\u000a2026-01-01 [info] all is well');
    assert.equal(
      escapeInvisible('\u202eSREDRO\u202c \u2066x\u2069 \u200e\u200f\u061c'),
      '\\u202eSREDRO\\u202c \\u2066x\\u2069 \\u200e\\u200f\\u061c',
    );
    assert.equal(escapeInvisible('\x1b[2K \x85 \u2028 \u2029 \0'), '\\u001b[2K \\u0085 \\u2028 \\u2029 \\u0000');
  });

  it('escapes invisible characters that could make one name look like another', () => {
    const names = [
      'ORDERS\u200b',
      'ORDERS\u00a0',
      'ORD\u00adERS',
      'ORDERS\u200d',
      'ORDERS\ufe0f',
      '\ufefforders\u3164',
    ];
    assert.deepEqual(names.map(escapeInvisible), [
      'ORDERS\\u200b',
      'ORDERS\\u00a0',
      'ORD\\u00adERS',
      'ORDERS\\u200d',
      'ORDERS\\ufe0f',
      '\\ufefforders\\u3164',
    ]);
  });

  it('leaves names in non-Latin scripts and emoji unchanged', () => {
    const names = 'ORDERS заказы 注文 طلبات הזמנות 👩‍🚀 ❤️ नमस्‍ते a/b';
    assert.equal(escapeInvisible(names), names);
  });
});
