import type { StreamBackupResult } from '../../results';
import { countOf } from '../../util/countOf';
import { groupDigits } from '../../util/groupDigits';

type Told = Pick<
  StreamBackupResult,
  'name' | 'messages' | 'announced' | 'compared' | 'notComparedBecause' | 'differsBecause'
>;

/** What a person should know where an archive is not simply what the server had; undefined for one that is. */
export function describeComparison(stream: Told): string | undefined {
  const { name, messages, announced = messages, compared, notComparedBecause, differsBecause } = stream;
  if (compared === 'notCompared') {
    return `Stream ${name} is backed up and verified, but not compared with the server. ${notComparedBecause}`;
  }
  // What was published meanwhile is no loss.
  if (messages >= announced) return undefined;
  const held = `${groupDigits(messages)} of ${countOf(announced, 'message')}`;
  return `Stream ${name}: the backup holds ${held} that were there when it began: ${differsBecause}.`;
}
