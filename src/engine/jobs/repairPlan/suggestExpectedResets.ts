import { joinFirstNames } from '../../util/text/format';
import { optionName } from '../../util/userTerms';

const maxListedStreams = 5;

/** Returns the advice for losses that may be routine. It is not a step, because the option belongs in the user's own job. */
export function suggestExpectedResets(streams: readonly string[]): string[] {
  if (streams.length === 0) return [];
  const names = joinFirstNames(streams, maxListedStreams);
  return [
    `If an application routinely deletes the messages of ${names}, accept the loss, and name ${streams.length === 1 ? 'the stream' : 'each stream'} in ${optionName('expectResets')} on every backup.`,
  ];
}
