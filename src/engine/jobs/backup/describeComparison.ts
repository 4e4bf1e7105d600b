import type { StreamBackupResult } from '../../results/runResults';
import { countOf, groupDigits } from '../../util/text/format';

type ComparedStream = Pick<
  StreamBackupResult,
  'name' | 'messages' | 'announced' | 'compared' | 'notComparedBecause' | 'differsBecause'
>;

/**
 * Returns a warning if an archive was not compared with the server or has fewer messages than announced, otherwise
 * undefined.
 */
export function describeComparison(stream: ComparedStream): string | undefined {
  const { name, messages, announced = messages, compared, notComparedBecause, differsBecause } = stream;
  if (compared === 'notCompared') {
    return `Stream ${name} was backed up and verified, but not compared with the server. ${notComparedBecause}`;
  }
  // Extra messages were published during the snapshot and need no warning.
  if (messages >= announced) return undefined;
  const messageCountText = `${groupDigits(messages)} of ${countOf(announced, 'message')}`;
  return `Stream ${name}: the backup contains ${messageCountText} that existed when it began: ${differsBecause}.`;
}
