/**
 * A new replica of an interest stream can replay the stream's log before it has the consumers, and then drops the messages
 * that seem to have no interest (`noInterest` in `stream.go`). It still counts as current.
 */
import { serverRules } from '../../nats/api/serverRules';

/** The advice for every step that starts an empty server under the name of a lost one. The name concerns all accounts. */
export const reusedNameAdvice =
  'An empty server under an old name can lose waiting messages. Protect the interest streams of all accounts first, ' +
  'and check them afterward with a system context: see "Reuse a server name" in the manual.';

/** A gain of replicas. */
interface ScaleUp {
  hasInterestRetention: boolean | undefined;
  from: number;
  to: number;
}

/** Returns whether the new replicas of a stream are likely to drop messages. A stream that already has several gains more without a loss. */
export function isRiskyScaleUp({ hasInterestRetention, from, to }: ScaleUp, serverVersion: string): boolean {
  const { newReplicasDropInterestMessages } = serverRules(serverVersion);
  return hasInterestRetention === true && newReplicasDropInterestMessages && from === 1 && to > 1;
}

/**
 * Returns the warning for streams that the server, or a client without the steps of an apply, is about to scale up.
 *
 * @param streams The formatted names of the streams.
 */
export function describeScaleUpRisk(streams: string): string {
  return (
    `Stop the publishers of ${streams} until the new replicas are current. ` +
    'Otherwise, an interest stream that is scaled up from one replica can lose messages.'
  );
}
