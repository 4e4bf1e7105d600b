import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import {
  assignConsumerFileNameParts,
  assignStreamFileNameParts,
  consumerFileName,
  contextFolderName,
  isConsumerPart,
  isStreamFileName,
  parseConfigurationFileName,
  streamFileName,
} from '../../../../src/engine/backupSet/layout/names';
import { assertProperty, joinedFrom } from '../../../support/properties';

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

  const pieces = ['a', 'A', '_consumer', '_CONSUMER_', '_', '.', '/', '%2F', '~', '\u00e9', 'e\u0301', 'nul', '\ud800'];
  const names = fc.array(joinedFrom([...pieces, ...[...'a:注😀'].map((character) => character.repeat(120))]), {
    minLength: 1,
  });
  it('gives all streams and consumers distinct, portable file names that identify them', () =>
    assertProperty(
      { names },
      ({ names }) => {
        const files = [...assignStreamFileNameParts(names)].flatMap(([name, stream]) => {
          assert.ok(isStreamFileName(streamFileName(stream), name));
          const consumerFiles = [...assignConsumerFileNameParts(names)].map(([consumerName, consumer]) => {
            const file = consumerFileName(stream, consumer);
            assert.deepEqual(parseConfigurationFileName(file), { stream, consumer });
            assert.ok(isConsumerPart(consumer, consumerName) && Buffer.byteLength(file) <= 255);
            assert.match(file, /^(?:[^%:/\p{Cs}]|%[0-9A-F]{2}|%uD800)*$/u);
            return file;
          });
          return [streamFileName(stream), ...consumerFiles];
        });
        assert.equal(new Set(files.map((file) => file.toUpperCase().normalize())).size, files.length);
      },
      100,
    ));

  it('maps any context name to a single folder name', () => {
    assert.equal(contextFolderName('prod eu'), 'prod eu');
    assert.equal(contextFolderName('..'), '%2E%2E');
    assert.ok(Buffer.byteLength(contextFolderName('x'.repeat(300))) < 200);
  });
});
