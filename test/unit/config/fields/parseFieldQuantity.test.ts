import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import { parseFieldQuantity } from '../../../../src/engine/config/fields/parseFieldQuantity';
import { formatDuration } from '../../../../src/engine/util/text/format';
import { assertProperty } from '../../../support/properties';

const second = 1_000_000_000n;
const day = 86_400n * second;

describe('parseFieldQuantity', () => {
  const cases: Record<string, Record<string, bigint | undefined>> = {
    max_age: {
      '2w': 14n * day,
      '1m': 60n * second,
      '1M': 30n * day,
      '1y': 365n * day,
      '1h30m': 5400n * second,
      '1.5h': 5400n * second,
      '0': 0n,
      unlimited: 0n,
      '3600': undefined,
      '-1h': undefined,
      '1h30': undefined,
      '1GB': undefined,
      '0.1ns': undefined,
      '300y': undefined,
      '1,5h': undefined,
      '': undefined,
    },
    max_bytes: {
      '1GB': 2n ** 30n,
      '1 GiB': 2n ** 30n,
      '1g': 2n ** 30n,
      '1.5k': 1536n,
      '2TB': 2n ** 41n,
      '10B': 10n,
      '100': 100n,
      '-1': -1n,
      Unlimited: -1n,
      '0.5B': undefined,
      '7d': undefined,
      '1,000MB': undefined,
    },
    max_msg_size: { '1GB': 2n ** 30n, '2GB': undefined },
    max_msgs: { '1000': 1000n, '1k': undefined },
    description: { '7d': undefined, '1': undefined },
  };
  it('reads back every duration that a plan shows', () =>
    assertProperty({ digits: fc.bigInt(0n, 9_000_000n), power: fc.bigInt(0n, 12n) }, ({ digits, power }) => {
      const duration = digits * 10n ** power;
      assert.equal(parseFieldQuantity('stream', ['max_age'], formatDuration(duration)), duration);
    }));

  for (const [field, values] of Object.entries(cases)) {
    it(`converts text for ${field} only if it is unambiguous and fits the field`, () => {
      for (const [text, value] of Object.entries(values))
        assert.equal(parseFieldQuantity('stream', [field], text), value, text);
    });
  }
});
