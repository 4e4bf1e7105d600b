import { withOverrides, type RestoreOverrides } from '../../../config/fields/overrides';
import { dropUnsupportedFields } from '../../../config/fields/serverFields';
import { withoutServerMetadata } from '../../../config/text/canonicalJson';
import type { ArchiveSummary, StreamConfig } from '../../../model';
import { removeUnsafeRepublish } from '../../configuration/plan/commandChecks';
import type { TargetServer } from './targetServer';

/**
 * Returns the configuration to send: the backup's configuration with the overrides applied, minus the fields that this
 * server does not support.
 */
export function buildRestoreConfig(
  config: StreamConfig,
  summary: ArchiveSummary,
  overrides: RestoreOverrides,
  server: Pick<TargetServer, 'rules' | 'apiPrefix'>,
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
  return { config: supportedConfig, warnings: [...republishWarnings, ...warnings] };
}
