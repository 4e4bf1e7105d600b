import { withOverrides, type RestoreOverrides } from '../../../config/fields/overrides';
import { dropUnsupportedFields } from '../../../config/fields/serverFields';
import { withoutServerMetadata } from '../../../config/text/canonicalJson';
import { defaultConsumerLimitWarning } from '../../../config/verdict/consumers/consumerLimitRules';
import type { ArchiveSummary, StreamConfig } from '../../../model';
import { groupDigits } from '../../../util/text/format';
import { removeUnsafeRepublish } from '../../configuration/plan/commandChecks';
import type { TargetServer } from './targetServer';

/** A `max_consumers` value that no stream reaches in practice. */
const effectivelyUnlimitedConsumers = 1_000_000;

/**
 * Returns the configuration to send: the backup's configuration with the overrides applied, minus the fields that this
 * server does not support.
 */
export function buildRestoreConfig(
  config: StreamConfig,
  summary: ArchiveSummary,
  overrides: RestoreOverrides,
  server: Pick<TargetServer, 'rules' | 'apiPrefix' | 'clustered' | 'account' | 'streams'>,
): { config: StreamConfig; warnings: string[] } {
  const requested = withoutServerMetadata(withOverrides(config, overrides));
  // If `first_seq` is above the first message of a V1 archive, the server reports success but restores an empty stream.
  if (requested.first_seq !== undefined && summary.messages > 0 && BigInt(requested.first_seq) > summary.firstSeq) {
    delete requested.first_seq;
  }
  const { version } = server.rules;
  const republishWarnings = removeUnsafeRepublish(requested, server.apiPrefix);
  const { config: supportedConfig, dropped } = dropUnsupportedFields(requested, version);
  const warnings =
    dropped.length === 0
      ? []
      : [
          `The stream is restored without settings that nats-server ${version} does not support: ${dropped.join(', ')}.`,
        ];
  return {
    config: supportedConfig,
    warnings: [...republishWarnings, ...warnings, ...raiseConsumerLimit(supportedConfig, summary, server)],
  };
}

/**
 * Sets `max_consumers` if the archive exceeds the server's default limit, and returns a warning if so. A standalone
 * server (2.15+) allows 1,000 consumers on a stream that has no limit, and clients cannot see whether that default was
 * raised. The stream's own limit takes precedence.
 */
function raiseConsumerLimit(
  supportedConfig: StreamConfig,
  { consumers }: ArchiveSummary,
  server: Pick<TargetServer, 'rules' | 'clustered' | 'account' | 'streams'>,
): string[] {
  const validationContext = { ...server, version: server.rules.version, stream: supportedConfig };
  if (server.clustered || defaultConsumerLimitWarning(validationContext, 0, consumers.length - 1) === undefined)
    return [];
  supportedConfig['max_consumers'] = effectivelyUnlimitedConsumers;
  return [
    `The stream is restored with max_consumers ${groupDigits(effectivelyUnlimitedConsumers)}, because it has ` +
      `${groupDigits(consumers.length)} consumers. By default, the server allows only 1,000 on a stream without that setting.`,
  ];
}
