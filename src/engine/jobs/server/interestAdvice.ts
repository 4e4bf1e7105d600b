/**
 * A new replica of an interest stream can replay the stream's log before it has the consumers, and then drops the messages
 * that seem to have no interest (`noInterest` in `stream.go`). It still counts as current.
 */
import { serverRules } from '../../nats/api/serverRules';

/** The advice for every step that starts an empty server under the name of a lost one. The name concerns all accounts. */
export const reusedNameAdvice =
  'An empty server under an old name can lose waiting messages. Protect the interest streams of all accounts first, ' +
  'and check them afterward with a system context: see "Reuse a server name" in the manual.';

/**
 * Returns the warning for interest streams that are about to gain replicas after having only one, or undefined if the
 * server has no such fault.
 *
 * @param streams The formatted names of the streams.
 */
export function describeInterestScaleUp(streams: string, serverVersion: string): string | undefined {
  if (!serverRules(serverVersion).scaleUpDropsInterestMessages) return undefined;
  return (
    `Stop the publishers of ${streams} until the new replicas are current. ` +
    'Otherwise, an interest stream that is scaled up from one replica can lose messages.'
  );
}
