import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import { parseMessagePosition } from '../../../src/engine/util/parseMessagePosition';
import { toUtcTime } from '../../../src/engine/util/parseUserTime';
import { formatNanosecondTime, parseTimeToNanoseconds } from '../../../src/engine/util/serverTime';
import { assertProperty } from '../../support/properties';

const utc = (year: number, month: number, ...rest: number[]) =>
  new Date(year, month, ...rest).toISOString().replace('.000', '');

describe('parsing a message position', () => {
  it('accepts a sequence or a time, which is local unless it has an offset', () => {
    assert.deepEqual(parseMessagePosition('2026'), { seq: 2026n });
    assert.deepEqual(parseMessagePosition('2026-12-23'), { time: utc(2026, 11, 23) });
    assert.deepEqual(parseMessagePosition('2026-12-23 10:05'), { time: utc(2026, 11, 23, 10, 5) });
    assert.deepEqual(parseMessagePosition('2026-12-23 10:05+01:00'), { time: '2026-12-23T10:05:00+01:00' });
  });

  const zones = { Z: 0n, ' UTC': 0n, '+01:00': 60n, '-0330': -210n, ' +0545 NPT': 345n, ' GMT-8': -480n };
  const format = { separator: fc.constantFrom('T', ' '), zone: fc.constantFrom(...Object.entries(zones)) };
  it('reads any time in any zone to the nanosecond', () =>
    assertProperty(
      { time: fc.bigInt(-(2n ** 63n), 2n ** 63n), ...format },
      ({ time, separator, zone: [zone, minutes] }) => {
        const text = formatNanosecondTime(time + minutes * 60_000_000_000n)
          .replace('T', separator)
          .replace('Z', zone);
        const { time: read } = parseMessagePosition(text) as { time: string };
        assert.deepEqual([read, toUtcTime(read)].map(parseTimeToNanoseconds), [time, time]);
      },
    ));

  it('reads a time without a date as today', () => {
    assert.deepEqual(parseMessagePosition('00:30', new Date(2026, 11, 23, 23, 59)), { time: utc(2026, 11, 23, 0, 30) });
  });

  it('keeps the nanoseconds of a local time', () => {
    const time = utc(2026, 11, 23, 10, 5, 7).replace('Z', '.123456789Z');
    assert.deepEqual(parseMessagePosition('2026-12-23 10:05:07.123456789'), { time });
  });

  const copiedTimes = {
    '2026/12/23 10:05:07': utc(2026, 11, 23, 10, 5, 7),
    '[41] 2026/12/23 10:05:07.123456 [INF] Server is ready': utc(2026, 11, 23, 10, 5, 7).replace('Z', '.123456Z'),
    '2026-12-23 10:05:07.5 +0000 UTC': '2026-12-23T10:05:07.5+00:00',
    '2026-12-23 9:05 UTC': '2026-12-23T09:05:00Z',
    '2026-12-23T10-05-07Z': '2026-12-23T10:05:07Z',
    '0:30 +02': '2026-12-24T00:30:00+02:00',
    '2026-12-23 2:30:00 UTC+2': '2026-12-23T02:30:00+02:00',
    '2H ago': '2026-12-23T21:00:00Z',
    '2h ago': '2026-12-23T21:00:00Z',
    '1 day 30 minutes ago': '2026-12-22T22:30:00Z',
  };
  for (const [text, time] of Object.entries(copiedTimes))
    it(`reads "${text}"`, () => assert.deepEqual(parseMessagePosition(text, new Date('2026-12-23T23:00Z')), { time }));

  it('rejects invalid or ambiguous input', () => {
    for (const text of [
      '',
      'order 12',
      '1,200',
      '-5',
      '25:00',
      '2h',
      '10:00-11:00',
      '6M ago',
      '2 months ago',
      '9999999999d ago',
      'UTC',
      '2026-12-23 10:00 CST',
      '12/23/2026',
      '10:05.5',
      '2026-02-30',
      '2026-12-23 10:00+99:99',
      String(2n ** 64n),
    ]) {
      assert.equal(parseMessagePosition(text), undefined, text);
    }
  });
});
