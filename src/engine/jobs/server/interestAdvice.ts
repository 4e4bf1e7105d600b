/**
 * A new replica of an interest stream can replay the stream's log before it has the consumers, and then drops the messages
 * that seem to have no interest (`noInterest` in `stream.go`). It still counts as current.
 */
import { serverRules } from '../../nats/api/serverRules';

/** The advice for every step that starts an empty server under the name of a lost one. The name concerns all accounts. */
export const reusedNameAdvice =
  'An empty server under an old name can lose waiting messages. Protect the interest streams of all accounts first, ' +
  'and check them afterward with a system context: see "Reuse a server name" in the manual.';

/** The warning of a plan that may move an interest stream. It names no stream, so that a plan shows it once for all of them. */
export const interestMoveWarning =
  'The new placement may move this interest stream, which can lose its messages. A backup does not protect those that are ' +
  'published during the move. To keep them all, use three separate applies: set retention to "limits", change the ' +
  'placement, and set the retention back once the move has ended. See "Move an interest stream" in the manual.';

/** A change of the servers that hold a stream. */
interface ReplicaChange {
  hasInterestRetention: boolean | undefined;
  /** Numbers of replicas before and after the change. */
  from: number;
  to: number;
  /** Whether the stream gets another placement that is not empty. The server then selects all of its replicas again. */
  hasNewPlacement?: boolean;
}

/**
 * Returns how a change can make the new replicas of a stream drop messages, or undefined if it is safe. A stream that already has
 * several replicas gains more without a loss.
 */
export function findNewReplicaRisk(
  { hasInterestRetention, from, to, hasNewPlacement }: ReplicaChange,
  serverVersion: string,
): 'move' | 'scaleUp' | undefined {
  if (!hasInterestRetention || !serverRules(serverVersion).newReplicasDropInterestMessages) return undefined;
  if (hasNewPlacement) return 'move';
  return from === 1 && to > 1 ? 'scaleUp' : undefined;
}

/**
 * Returns the warning for the streams that are about to take a risk of {@link findNewReplicaRisk}, or have just taken it.
 *
 * @param streams The formatted names of the streams.
 */
export function describeNewReplicaRisk(risk: 'move' | 'scaleUp', streams: string): string {
  return risk === 'move'
    ? `${streams} can lose messages until the move has ended. Stop the publishers until then, to limit the loss.`
    : `Stop the publishers of ${streams} until the new replicas are current. ` +
        'Otherwise, an interest stream that is scaled up from one replica can lose messages.';
}
