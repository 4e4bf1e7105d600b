import { knownToServer } from '../../../config/fields/serverFields';
import { withoutServerMetadata } from '../../../config/text/canonicalJson';
import { usualConsumersReached } from '../../../config/verdict/consumers/consumerStream';
import type { ArchiveSummary, StreamConfig } from '../../../model';
import { withholdRepublish } from '../../configuration/plan/commandChecks';
import { withOverrides, type RestoreOverrides } from '../../configuration/plan/overrides';
import type { TargetServer } from './targetServer';
import { groupDigits } from '../../../util/groupDigits';

/** A limit that no stream reaches. */
const asManyConsumersAsWanted = 1_000_000;

/** The configuration that is sent: the backup's with the overrides, without what this server does not know. */
export function configToSend(
  config: StreamConfig,
  summary: ArchiveSummary,
  overrides: RestoreOverrides,
  server: Pick<TargetServer, 'rules' | 'apiPrefix' | 'clustered' | 'account' | 'streams'>,
): { config: StreamConfig; warnings: string[] } {
  const wanted = withoutServerMetadata(withOverrides(config, overrides));
  // A first_seq above the archive's first message restores an empty stream with a success reply (V1).
  if (wanted.first_seq !== undefined && summary.messages > 0 && BigInt(wanted.first_seq) > summary.firstSeq) {
    delete wanted.first_seq;
  }
  const { version } = server.rules;
  const withheld = withholdRepublish(wanted, server.apiPrefix);
  const { config: known, dropped } = knownToServer(wanted, version);
  const warnings =
    dropped.length === 0
      ? []
      : [`nats-server ${version} does not know ${dropped.join(', ')}: the stream is restored without.`];
  return { config: known, warnings: [...withheld, ...warnings, ...makeRoomForConsumers(known, summary, server)] };
}

/**
 * A server by itself takes 1,000 consumers of a stream that has no limit (2.15+), and nobody tells a client where it is
 * told to take more. It goes by the stream's own limit where there is one.
 */
function makeRoomForConsumers(
  known: StreamConfig,
  { consumers }: ArchiveSummary,
  server: Pick<TargetServer, 'rules' | 'clustered' | 'account' | 'streams'>,
): string[] {
  const judged = { ...server, version: server.rules.version, stream: known };
  if (server.clustered || usualConsumersReached(judged, 0, consumers.length - 1) === undefined) return [];
  known['max_consumers'] = asManyConsumersAsWanted;
  return [
    `The stream is restored with max_consumers ${groupDigits(asManyConsumersAsWanted)}: of a stream without ` +
      `that limit the server takes 1,000 consumers, unless it is told otherwise, and this one has ` +
      `${groupDigits(consumers.length)}.`,
  ];
}
