import assert from 'node:assert/strict';
import { checkContextFile } from '../../../src/engine/contexts/checkContextFile';
import { registerContextSecrets } from '../../../src/engine/contexts/registerContextSecrets';
import { formatProxyForDisplay, parseSocksProxy } from '../../../src/engine/contexts/serverAddresses';
import { redact } from '../../../src/engine/redact';

describe('"socks_proxy"', () => {
  const validCases: [url: string, expected: object][] = [
    ['socks5://proxy', { host: 'proxy', port: 1080 }],
    ['socks5h://[::1]:9050/', { host: '[::1]', port: 9050 }],
    ['socks5://anna:p%40ss@proxy', { host: 'proxy', port: 1080, user: 'anna', password: 'p@ss' }],
    ['socks5://anna@proxy', { host: 'proxy', port: 1080, user: 'anna', password: '' }],
  ];
  for (const [url, expected] of validCases)
    it(`parses ${url}`, () => assert.deepEqual(parseSocksProxy(url, 'prod'), expected));

  const invalidCases: [url: string, message: RegExp][] = [
    ['anna:production@proxy:1080', /scheme other than socks5/],
    ['http://anna:production@proxy', /scheme other than socks5/],
    ['socks5://anna:production', /cannot be parsed/],
    ['socks5://anna:production%@proxy', /not URL-encoded/],
    [`socks5://anna:production${'é'.repeat(125)}@proxy`, /longer than 255 bytes/],
  ];
  for (const [url, message] of invalidCases) {
    it(`rejects ${url.slice(0, 32)} without showing the password`, () => {
      const check = () => checkContextFile({ socks_proxy: url }, 'prod');
      assert.throws(check, { code: 'invalidContext', message });
      assert.throws(check, ({ message: text }: Error) => !text.includes('production'));
      assert.equal(formatProxyForDisplay(url), 'invalid address');
    });
  }

  it('has its password redacted once the context is loaded', () => {
    const url = 'socks5://anna:tun%2Fnel-9@proxy';
    registerContextSecrets('prod', { socks_proxy: url });
    assert.equal(redact('tun/nel-9 and tun%2Fnel-9'), '… and …');
    assert.equal(formatProxyForDisplay(url), 'proxy:1080');
  });
});
