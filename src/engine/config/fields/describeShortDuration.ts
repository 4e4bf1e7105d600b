import type { ConfigurationKind, FieldValue } from '../../results/configurationResults';
import { fieldAt } from './knownFields';

/** Returns the number to write if a duration is below a limit in nanoseconds, because it was probably meant as seconds. */
export function describeShortDuration(
  kind: ConfigurationKind,
  { field, value }: FieldValue,
  limitNanos: number,
): string | undefined {
  const short = [value].flat().find((each) => typeof each === 'number' && each > 0 && each < limitNanos);
  if (typeof short !== 'number' || fieldAt(kind, field)?.unit !== 'nanoseconds') return undefined;
  return `Durations are in nanoseconds. For ${short} s, write ${short}000000000.`;
}
