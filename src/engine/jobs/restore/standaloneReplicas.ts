/** The streams of a cluster on a standalone server, which accepts only one replica. */
import type { PlainError } from '../../errors';
import type { StreamConfig } from '../../model';
import { stepsFieldOf, type Advice } from '../../nextStep';
import { joinFirstNames } from '../../util/text/format';

const maxNames = 3;

/** Returns the number of replicas that the target requires, or undefined if it may accept those of the backup. */
export function fitReplicas({ num_replicas: replicas = 1 }: StreamConfig, isStandalone: boolean): 1 | undefined {
  return isStandalone && replicas > 1 ? 1 : undefined;
}

/** Returns one refusal for all streams that have too many replicas, if there are several, and the other streams. */
export function combineReplicaRefusals<Stream extends { name: string; error?: PlainError }>(
  streams: readonly Stream[],
): { refusal?: Advice; others: readonly Stream[] } {
  const refused = streams.filter(hasTooManyReplicas);
  if (refused.length < 2) return { others: streams };
  const names = refused.map(({ name }) => name);
  const text = `Streams ${joinFirstNames(names, maxNames)} have several replicas, but this server is not in a cluster. Restore them with replicas set to 1.`;
  return {
    refusal: { text, ...stepsFieldOf(refused.map(({ error }) => error)) },
    others: streams.filter((each) => !hasTooManyReplicas(each)),
  };
}

export function hasTooManyReplicas({ error }: { error?: PlainError }): boolean {
  return error?.steps?.some((step) => 'replicas' in step) === true;
}
