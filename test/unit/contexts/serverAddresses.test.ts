import assert from 'node:assert/strict';
import { formatUrlForDisplay, parseServerAddresses } from '../../../src/engine/contexts/serverAddresses';

const parse = (url: string) => parseServerAddresses(url, 'prod');

describe('formatUrlForDisplay', () => {
  it('shows the path of a WebSocket address, but not its credentials or query', () =>
    assert.equal(formatUrlForDisplay('wss://anna:geheim@demo/nats?key=geheim'), 'demo/nats'));
});

describe('parseServerAddresses', () => {
  const validCases: [url: string, expected: object[]][] = [
    ['', [{ scheme: 'nats', host: '127.0.0.1', port: 4222 }]],
    ['demo.nats.io', [{ scheme: 'nats', host: 'demo.nats.io', port: 4222 }]],
    ['demo:1234', [{ scheme: 'nats', host: 'demo', port: 1234 }]],
    ['tls://demo', [{ scheme: 'tls', host: 'demo', port: 4222 }]],
    ['TLS://demo/', [{ scheme: 'tls', host: 'demo', port: 4222 }]],
    ['nats://[::1]', [{ scheme: 'nats', host: '[::1]', port: 4222 }]],
    ['nats://[fe80::1]:5222', [{ scheme: 'nats', host: '[fe80::1]', port: 5222 }]],
    ['wss://demo', [{ scheme: 'wss', host: 'demo', port: 443, path: '/' }]],
    ['ws://demo:1/é?a=b', [{ scheme: 'ws', host: 'demo', port: 1, path: '/%C3%A9?a=b' }]],
    [
      'ws://a?x,b:2',
      [
        { scheme: 'ws', host: 'a', port: 80, path: '/?x' },
        { scheme: 'ws', host: 'b', port: 2, path: '/' },
      ],
    ],
    [
      ' nats://a:1 , ,tls://b:2,',
      [
        { scheme: 'nats', host: 'a', port: 1 },
        { scheme: 'tls', host: 'b', port: 2 },
      ],
    ],
    ['nats://anna:geheim@a', [{ scheme: 'nats', host: 'a', port: 4222, user: 'anna', password: 'geheim' }]],
    ['nats://anna:@a', [{ scheme: 'nats', host: 'a', port: 4222, user: 'anna', password: '' }]],
    ['nats://s3cr3t@a:1', [{ scheme: 'nats', host: 'a', port: 1, token: 's3cr3t' }]],
    ['nats://a%40b:p%2Fw:d%25@a', [{ scheme: 'nats', host: 'a', port: 4222, user: 'a@b', password: 'p/w:d%' }]],
    ['nats://anna:p@ss@a', [{ scheme: 'nats', host: 'a', port: 4222, user: 'anna', password: 'p@ss' }]],
  ];
  for (const [url, expected] of validCases) {
    it(`parses ${JSON.stringify(url)}`, () => assert.deepEqual(parse(url), expected));
  }

  const invalidCases: [url: string, message: RegExp][] = [
    ['http://demo', /has a scheme other than nats/],
    ['nats://demo:0', /port outside the range 1 to 65535\./],
    ['nats://demo:65536', /port outside the range/],
    ['nats://demo:port', /cannot be parsed/],
    ['nats://', /cannot be parsed/],
    ['nats://a b', /cannot be parsed/],
    ['nats://::1', /cannot be parsed/],
    ['wss://demo/?user=geheim@other', /has an @ after a \/ or \?/],
    ['ws://demo/a\r\nHost: b', /cannot be parsed/],
    ['nats://demo/path', /cannot be parsed/],
    ['nats://a,nats://anna:ge,heim@demo', /number 2 of 3/],
    ['SUACSSL3UAHUDXKFSNVUZRF5UHPMWZ6BFDTJ7M6USDXIEDNPPQYYYCU3VY', /has a key in place of the host name/],
    ['nats://anna:geheim@demo:x', /cannot be parsed\..*%40/],
    ['nats://anna:geheim%zz@demo', /credentials that are not URL-encoded/],
    ['nats://anna:ge#heim@demo:99999', /port outside the range/],
  ];
  for (const [url, message] of invalidCases) {
    it(`rejects ${JSON.stringify(url)} without exposing a secret`, () => {
      assert.throws(
        () => parse(url),
        (error: Error & { code?: string }) => {
          assert.equal(error.code, 'invalidContext');
          assert.match(error.message, message);
          assert.match(error.message, /^Context "prod": "url"/);
          assert.doesNotMatch(error.message, /heim/);
          return true;
        },
      );
    });
  }
});
