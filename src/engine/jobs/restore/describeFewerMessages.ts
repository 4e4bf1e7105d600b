import type { StreamRestoreResult } from '../../results/runResults';
import { countOf, groupDigits, joinFirstNames } from '../../util/text/format';

/** Returns both numbers and the causes if restored streams have fewer messages than their archives for known reasons. */
export function describeFewerMessages(restored: readonly StreamRestoreResult[]): string | undefined {
  const reduced = restored.flatMap((stream) =>
    stream.explained
      .filter(({ kind, actual, expected }) => kind === 'messages' && Number(actual) < Number(expected))
      .map((difference) => ({ ...difference, stream })),
  );
  const [first, ...others] = reduced;
  if (first === undefined) return undefined;
  const sum = (field: 'actual' | 'expected') => reduced.reduce((total, each) => total + Number(each[field]), 0);
  const subject = others.length === 0 ? `${first.stream.restoredAs} has` : `${countOf(reduced.length, 'stream')} have`;
  const origin = reduced.some(({ stream }) => stream.merged ?? stream.filtered)
    ? 'that were uploaded'
    : 'in the backup';
  const causes = joinFirstNames([...new Set(reduced.map(({ because }) => because))], 3);
  return `${subject} ${groupDigits(sum('actual'))} of the ${countOf(sum('expected'), 'message')} ${origin}: ${causes}.`;
}
