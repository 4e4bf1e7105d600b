import assert from 'node:assert/strict';
import { parseTtlSeconds, readTtlHeader } from '../../../../src/engine/archive/bytes/messageTtl';

const isValidTtl = (ttl: string) => parseTtlSeconds(ttl) !== undefined;

describe('per-message TTL', () => {
  it('extracts the raw value from the message headers', () => {
    const extractTtl = (headers: string) => readTtlHeader(Buffer.from(`##${headers}##`), 2, 2 + headers.length);
    assert.equal(extractTtl('NATS/1.0\r\nA: b\r\nNats-TTL: 1h30m\r\nC: d\r\n\r\n'), '1h30m');
    assert.equal(extractTtl('NATS/1.0\r\nNats-TTL:5\r\n\r\n'), '5');
    assert.equal(extractTtl('NATS/1.0\r\nOther-Nats-TTL: 5\r\n\r\n'), undefined);
  });

  // Expected results follow the source code of nats-server 2.15.2.
  for (const ttl of ['never', 'NEVER', '60', '1s', '1500ms', '1h2m3.5s', '.5m', '+2s', '']) {
    it(`accepts the TTL value ${JSON.stringify(ttl)}`, () => assert.equal(isValidTtl(ttl), true));
  }
  for (const ttl of ['soon', '0', '-1', '999ms', '-5s', '1.5', '5 s', '1d', '10s later']) {
    it(`rejects the TTL value ${JSON.stringify(ttl)}`, () => assert.equal(isValidTtl(ttl), false));
  }
});
