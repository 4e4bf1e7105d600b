import type { SeenStream } from '../../../results/recoveryResults';
import { countOf } from '../../../util/text/format';

/** Returns the sentences about a stream's salvaged set, with a leading space, or an empty string if none is of use. */
export function describeSalvage({
  name: stream,
  lastVerifiedBackup: backup,
  repair,
}: Pick<SeenStream, 'name' | 'lastVerifiedBackup' | 'repair'>): string {
  if (backup?.safety === 'salvage')
    return ` The only copy of ${stream} was salvaged from a store directory, and may be older or incomplete: ${backup.directory}.`;
  if (backup?.salvaged === undefined) return '';
  const { directory, messages, lastSeq } = backup.salvaged;
  const contents = `${countOf(messages, 'message')} of ${stream}, up to sequence ${lastSeq}`;
  const comparison = backup.isDamaged ? '' : ', and some are newer than the backup';
  const advice = repair?.backup?.directory === directory ? 'It is used instead:' : 'To use it instead, restore from';
  return ` A salvaged set has ${contents}${comparison}. ${advice} ${directory}.`;
}
