import { uvarint } from '../../unit/archive/makeArchive';
import type { SeededRandom } from './seededRandom';

/** Boundary values at which a number's encoding or type changes. */
const boundaryValues = [
  0n,
  1n,
  2n,
  127n,
  128n,
  2n ** 31n,
  2n ** 32n,
  2n ** 53n,
  2n ** 62n - 1n,
  2n ** 62n,
  2n ** 63n,
  2n ** 64n - 1n,
];

/** Changes, deletes, truncates, duplicates or moves some bytes, to simulate disk and software faults. */
export function mutateBytes(bytes: Buffer, random: SeededRandom): Buffer {
  const at = random.intBelow(bytes.length);
  const end = Math.min(bytes.length, at + 1 + random.intBelow(random.oneIn(2) ? 8 : 600));
  const before = bytes.subarray(0, at);
  const part = bytes.subarray(at, end);
  const after = bytes.subarray(end);
  switch (random.intBelow(7)) {
    case 0:
      return Buffer.concat([before, after]);
    case 1:
      return Buffer.concat([before, part, part, after]);
    case 2:
      return Buffer.from(before);
    case 3: {
      const to = random.intBelow(after.length);
      return Buffer.concat([before, after.subarray(0, to), part, after.subarray(to)]);
    }
    case 4:
      return Buffer.concat([before, Buffer.from(uvarint(random.pick(boundaryValues))), bytes.subarray(at + 1)]);
    default: {
      const changed = Buffer.from(bytes);
      if (changed.length > 0) changed[at]! ^= random.oneIn(2) ? 1 << random.intBelow(8) : 1 + random.intBelow(255);
      return changed;
    }
  }
}

/** Returns a copy of a list with one element removed, duplicated or moved. */
export function mutateOrder<T>(values: readonly T[], random: SeededRandom): T[] {
  const changed = [...values];
  const from = random.intBelow(values.length);
  const to = random.intBelow(values.length);
  const removed = changed.splice(from, 1);
  if (random.oneIn(3)) return changed;
  if (random.oneIn(2)) changed.splice(from, 0, ...removed);
  changed.splice(to, 0, ...removed);
  return changed;
}

/** Changes one number or a few characters in a JSON text. */
export function mutateJson(bytes: Buffer, random: SeededRandom): Buffer {
  const text = bytes.toString();
  const numbers = [...text.matchAll(/(?<=[:,[])-?\d+/g)];
  if (numbers.length === 0 || random.oneIn(4)) return mutateBytes(bytes, random);
  const { index, 0: found } = random.pick(numbers);
  const value = random.oneIn(2) ? random.pick(boundaryValues) : BigInt(found) + BigInt(random.intBelow(5) - 2);
  return Buffer.from(`${text.slice(0, index)}${value}${text.slice(index + found.length)}`);
}
