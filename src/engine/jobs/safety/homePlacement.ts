/**
 * A supercluster creates a stream in the client's cluster, unless its placement prevents that. A swap keeps a stream in another
 * cluster by naming that cluster in the placement of its uploads.
 */
import { withoutServerMetadata } from '../../config/text/canonicalJson';
import { messageOf } from '../../errors';
import type { StreamConfig, StreamInfo } from '../../model';
import type { JetStreamApi } from '../../nats/api/jetstreamApi';
import type { RestoreAdvice } from '../../results/runResults';
import { neverAborted } from '../../util/async/abort';
import { withFinalPeriod } from '../../util/text/format';
import { withApi, type ServerTarget } from '../server/withApi';

export type Placement = NonNullable<StreamConfig['placement']>;

/**
 * Returns the placement that keeps the successor of `live` in its cluster. Returns undefined if the successor stays there anyway,
 * or if it names a cluster or other tags.
 *
 * @param chosenCluster The cluster in which the servers would create the successor, if that is known.
 */
export function findHomePlacement(
  live: StreamInfo,
  successor: StreamConfig,
  chosenCluster: string | undefined,
): Placement | undefined {
  const cluster = live.cluster?.name;
  const { placement } = successor;
  if (!cluster || !chosenCluster || cluster === chosenCluster || placement?.cluster) return undefined;
  return tagsOf(placement) === '' || tagsOf(placement) === tagsOf(live.config.placement)
    ? { ...placement, cluster }
    : undefined;
}

/** Warns that a stream with tags may keep its home placement. Only the run can test whether the tags alone keep it in its cluster. */
export function warnOfHomePlacement(api: JetStreamApi, live: StreamInfo, successor: StreamConfig): string[] {
  const connected = connectedClusterOf(api);
  const home = findHomePlacement(live, successor, connected);
  if (home === undefined || tagsOf(home) === '') return [];
  return [
    `If cluster ${connected} has its tags too, the stream gets placement.cluster ${home.cluster}, and an application that creates it ` +
      `without that field then gets error 10058. To avoid that, connect to a server of cluster ${home.cluster}.`,
  ];
}

/** Returns the cluster in which the servers prefer to create this client's streams, if that is known. */
export function connectedClusterOf({ clustered, isHandledLocally, server }: JetStreamApi): string | undefined {
  return clustered && isHandledLocally ? server.clusterName : undefined;
}

/** Returns `config` itself if `home` does not apply to it. */
export function withHomePlacement(config: StreamConfig, home: Placement | undefined): StreamConfig {
  const applies = home !== undefined && !config.placement?.cluster && tagsOf(config.placement) === tagsOf(home);
  return applies ? { ...config, placement: home } : config;
}

/** Removes the placement that {@link withHomePlacement} has added to an upload. Returns a warning if it remains. Never throws. */
export async function removeHomePlacement(
  target: ServerTarget,
  { name, placement }: StreamConfig,
): Promise<RestoreAdvice[]> {
  const text = `Its placement now names cluster ${placement?.cluster}, so that it did not move.`;
  // A server moves a stream for every new placement that is not empty.
  if (tagsOf(placement) !== '')
    return [
      {
        text: `${text} Add that cluster to its configuration file and to its application's declaration, which otherwise gets error 10058. Removing it can move the stream.`,
      },
    ];
  try {
    await withApi(target, neverAborted, async (api) => {
      const config = withoutServerMetadata((await api.streamInfo(name)).config);
      delete config.placement;
      await api.updateStream(config);
    });
    return [];
  } catch (error) {
    return [{ text: `${text} ${withFinalPeriod(messageOf(error))} Removing the placement does not move the stream.` }];
  }
}

function tagsOf(placement: Placement | undefined): string {
  return (placement?.tags ?? []).toSorted().join();
}
