import assert from 'node:assert/strict';
import {
  assignConsumerFileNameParts,
  assignStreamFileNameParts,
  consumerFileName,
  contextFolderName,
  streamFileName,
} from '../../../../src/engine/backupSet/layout/names';

const encodeStreamName = (name: string) => assignStreamFileNameParts([name]).get(name);

describe('file and folder naming', () => {
  it('leaves ordinary names unchanged', () => {
    for (const name of ['ORDERS', 'KV_settings', 'a-b_c', 'größe', '注文', 'CONSOLE', 'consumer_B']) {
      assert.equal(encodeStreamName(name), name);
    }
  });

  it('escapes names and characters that a file system rejects or treats specially', () => {
    const expected: Record<string, string> = {
      CON: '%43ON',
      'nul.txt': '%6Eul.txt',
      com1: '%63om1',
      'a:b': 'a%3Ab',
      'a<b>c"d|e?f': 'a%3Cb%3Ec%22d%7Ce%3Ff',
      'a%3Ab': 'a%253Ab',
      'ORDERS~1': 'ORDERS%7E1',
      'end.': 'end%2E',
      'end ': 'end%20',
      '.git': '%2Egit',
      '.': '%2E',
      '..': '%2E%2E',
      '../../etc/passwd': '%2E.%2F..%2Fetc%2Fpasswd',
      'C:\\Windows': 'C%3A%5CWindows',
      'a\u0000b\nc\u007f': 'a%00b%0Ac%7F',
      'in\u200bvisible': 'in%E2%80%8Bvisible',
      '\ud800': '%uD800',
      '': '%',
    };
    for (const [name, part] of Object.entries(expected)) assert.equal(encodeStreamName(name), part);
  });

  it('adds a hash to names that differ only in case or Unicode form, independent of other names', () => {
    const names = assignStreamFileNameParts(['ORDERS', 'orders', 'Orders', 'caf\u00e9', 'cafe\u0301', 'OTHER']);
    assert.match(names.get('ORDERS') ?? '', /^ORDERS~[0-9a-f]{8}$/);
    assert.match(names.get('orders') ?? '', /^orders~[0-9a-f]{8}$/);
    assert.equal(names.get('OTHER'), 'OTHER');
    assertDistinct([...names.values()]);
    assert.deepEqual(assignStreamFileNameParts(['orders', 'Orders', 'ORDERS']).get('ORDERS'), names.get('ORDERS'));
  });

  it('detects name collisions for every character that has an uppercase or lowercase variant', () => {
    // File systems fold case further than a single conversion does: ẞ lowercases to ß, and ß uppercases to SS.
    const names = ['straße', 'STRAẞE', 'STRASSE', 'ǰ', 'J̌', 'ﬀ', 'FF', 'ς', 'σ', 'Σ'];
    const parts = assignStreamFileNameParts(names);
    for (const name of names) assert.match(parts.get(name) ?? '', /~[0-9a-f]{8}$/, name);
    const codePoints = Array.from({ length: 0x1ffff }, (_, code) => code).filter(
      (code) => code < 0xd800 || code > 0xdfff,
    );
    for (const character of codePoints.map((code) => String.fromCodePoint(code))) {
      for (const other of [character.toLowerCase(), character.toUpperCase()]) {
        if (other === character || other === '') continue;
        const [one, two] = assignStreamFileNameParts([`x${character}`, `x${other}`]).values();
        assert.ok(one?.includes('~') && two?.includes('~'), `${character} and ${other}`);
      }
    }
  });

  it('shortens long names to distinct names without splitting a character or an escape', () => {
    const longNames = [...'ab:é注😀'].map((character) => character.repeat(255));
    const longerNames = longNames.map((name) => `${name}x`);
    const names = assignStreamFileNameParts([...longNames, ...longerNames]);
    for (const part of names.values()) {
      assert.match(part, /^(?:[^%]|%[0-9A-F]{2})*~[0-9a-f]{8}$/u);
      assert.equal(Buffer.from(part).toString(), part);
      assert.ok(Buffer.byteLength(consumerFileName(part, part)) <= 255);
    }
    assertDistinct([...names.values()]);
  });

  it('never gives a consumer the same file name as a stream or another consumer', () => {
    const parts = [
      'A',
      'B',
      'A_consumer',
      'consumer',
      'consumer_B',
      '_consumer_B',
      'A_CONSUMER_B',
      'A_consumer_consumer',
    ];
    const names = [...parts, ...parts.flatMap((a) => parts.map((b) => `${a}_consumer_${b}`))];
    const streams = assignStreamFileNameParts(names);
    const consumers = assignConsumerFileNameParts(names);
    const files = [...streams.values()].flatMap((stream) => [
      streamFileName(stream),
      ...[...consumers.values()].map((consumer) => consumerFileName(stream, consumer)),
    ]);
    assertDistinct(files);
    for (const stream of streams.values()) {
      for (const consumer of consumers.values()) {
        const file = consumerFileName(stream, consumer);
        assert.equal(/^(stream_.+?)_consumer_/i.exec(file)?.[1], `stream_${stream}`);
      }
    }
  });

  it('maps any context name to a single folder name', () => {
    assert.equal(contextFolderName('prod eu'), 'prod eu');
    assert.equal(contextFolderName('..'), '%2E%2E');
    assert.ok(Buffer.byteLength(contextFolderName('x'.repeat(300))) < 200);
  });
});

/** Asserts that the names are distinct, ignoring case and Unicode form. */
function assertDistinct(names: string[]): void {
  assert.equal(new Set(names.map((name) => name.toUpperCase().normalize('NFC'))).size, names.length);
}
