import assert from 'node:assert/strict';
import { crc32c, maskCrc } from '../../../../src/engine/archive/s2/crc32c';

/** Computes the reference CRC one bit at a time. */
function computeReferenceCrc(bytes: Uint8Array): number {
  let crc = -1;
  for (const byte of bytes) {
    crc ^= byte;
    for (let bit = 0; bit < 8; bit++) crc = crc & 1 ? (crc >>> 1) ^ 0x82f63b78 : crc >>> 1;
  }
  return ~crc >>> 0;
}

describe('crc32c', () => {
  it('matches the test vectors of RFC 3720', () => {
    const ascendingBytes = Uint8Array.from({ length: 32 }, (_, i) => i);
    assert.equal(crc32c(new Uint8Array(32), 0, 32), 0x8a9136aa);
    assert.equal(crc32c(new Uint8Array(32).fill(255), 0, 32), 0x62a8ab43);
    assert.equal(crc32c(ascendingBytes, 0, 32), 0x46dd794e);
    assert.equal(crc32c(ascendingBytes.toReversed(), 0, 32), 0x113fdb5c);
    assert.equal(crc32c(Buffer.from('123456789'), 0, 9), 0xe3069283);
  });

  it('matches the reference implementation at every alignment and length', () => {
    const bytes = Uint8Array.from({ length: 80 }, (_, i) => (i * 73 + 41) & 255);
    for (let start = 0; start < 20; start++) {
      for (let end = start; end <= bytes.length; end++) {
        assert.equal(crc32c(bytes, start, end), computeReferenceCrc(bytes.subarray(start, end)), `${start} to ${end}`);
      }
    }
  });

  it('matches the reference implementation for inputs large enough to be folded', () => {
    const bytes = Uint8Array.from({ length: 50_000 }, (_, i) => (i * i + 3 * i) >>> 3);
    // Lengths around the folding threshold and around the ends of a folding window.
    for (const length of [10_559, 10_560, 10_561, 13_467, 13_483, 18_747, 18_763, 26_955, bytes.length]) {
      for (const start of [0, 1]) {
        assert.equal(
          crc32c(bytes, start, length),
          computeReferenceCrc(bytes.subarray(start, length)),
          `${start} to ${length}`,
        );
      }
    }
  });

  it('masks a CRC as the S2 format specifies', () => {
    assert.equal(maskCrc(0), 0xa282ead8);
    assert.equal(maskCrc(0xffffffff), 0xa282ead7);
  });
});
