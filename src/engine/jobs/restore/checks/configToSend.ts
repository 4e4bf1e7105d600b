import { knownToServer } from '../../../config/fields/serverFields';
import { withoutServerMetadata } from '../../../config/text/canonicalJson';
import { usualConsumersReached } from '../../../config/verdict/consumers/consumerStream';
import type { ArchiveSummary, StreamConfig } from '../../../model';
import { withholdRepublish } from '../../configuration/plan/commandChecks';
import { withOverrides, type RestoreOverrides } from '../../configuration/plan/overrides';
import type { TargetServer } from './targetServer';
import { groupDigits } from '../../../util/groupDigits';

/** A `max_consumers` value that no stream reaches in practice. */
const asManyConsumersAsWanted = 1_000_000;

/**
 * Returns the configuration to send: the backup's configuration with the overrides applied, minus the fields that this
 * server does not support.
 */
export function configToSend(
  config: StreamConfig,
  summary: ArchiveSummary,
  overrides: RestoreOverrides,
  server: Pick<TargetServer, 'rules' | 'apiPrefix' | 'clustered' | 'account' | 'streams'>,
): { config: StreamConfig; warnings: string[] } {
  const wanted = withoutServerMetadata(withOverrides(config, overrides));
  // If `first_seq` is above the first message of a V1 archive, the server reports success but restores an empty stream.
  if (wanted.first_seq !== undefined && summary.messages > 0 && BigInt(wanted.first_seq) > summary.firstSeq) {
    delete wanted.first_seq;
  }
  const { version } = server.rules;
  const withheld = withholdRepublish(wanted, server.apiPrefix);
  const { config: known, dropped } = knownToServer(wanted, version);
  const warnings =
    dropped.length === 0
      ? []
      : [
          `The stream is restored without settings that nats-server ${version} does not support: ${dropped.join(', ')}.`,
        ];
  return { config: known, warnings: [...withheld, ...warnings, ...makeRoomForConsumers(known, summary, server)] };
}

/**
 * Sets `max_consumers` if the archive exceeds the server's default limit, and returns a warning if so. A standalone
 * server (2.15+) allows 1,000 consumers on a stream that has no limit, and clients cannot see whether that default was
 * raised. The stream's own limit takes precedence.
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
    `The stream is restored with max_consumers ${groupDigits(asManyConsumersAsWanted)}, because it has ` +
      `${groupDigits(consumers.length)} consumers. By default, the server allows only 1,000 on a stream without that setting.`,
  ];
}
