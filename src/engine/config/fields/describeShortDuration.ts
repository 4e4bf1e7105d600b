import type { ConfigurationKind, FieldValue } from '../../results/configurationResults';
import { fieldAt } from './knownFields';

const hourMs = 3_600_000;

/**
 * Returns the number to write if a duration was probably meant as seconds or milliseconds.
 *
 * @param isRejected Whether the server rejects the value. Any duration below 100 ms is then suspect, instead of below 1 ms.
 */
export function describeShortDuration(
  kind: ConfigurationKind,
  { field, value }: FieldValue,
  isRejected = false,
): string | undefined {
  if (fieldAt(kind, field)?.unit !== 'nanoseconds') return undefined;
  // 604800000 is a week in milliseconds, and an unlikely choice as 604.8 ms.
  const isHoursInMs = (number: number) => number % hourMs === 0 && number % 1e8 !== 0 && number < 1e11;
  const short = [value]
    .flat()
    .find((each) => typeof each === 'number' && each > 0 && (each < (isRejected ? 1e8 : 1e6) || isHoursInMs(each)));
  if (typeof short !== 'number') return undefined;
  const readings = [
    isHoursInMs(short) ? [] : `For ${short} s, write ${short}000000000.`,
    short % 1000 === 0 ? `For ${short} ms, write ${short}000000.` : [],
  ];
  return ['Durations are in nanoseconds.', ...readings.flat()].join(' ');
}
