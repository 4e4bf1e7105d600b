import { defaultConsumerLimitWarning } from '../../../config/verdict/consumers/consumerLimitRules';
import { groupDigits } from '../../../util/text/format';
import type { TargetServer } from '../checks/targetServer';
import type { PreparedStream } from './prepareUpload';

/** A `max_consumers` value that no stream reaches in practice. */
const effectivelyUnlimitedConsumers = 1_000_000;

/**
 * Sets `max_consumers` if the archive exceeds the server's default limit, and offers the configuration without it. A standalone
 * server (2.15+) allows 1,000 consumers on a stream that has no limit, and clients cannot see whether that default was
 * raised. The stream's own limit takes precedence.
 */
export function raiseConsumerLimit(stream: PreparedStream, server: TargetServer): PreparedStream {
  if (!('upload' in stream) || server.clustered) return stream;
  const { name, upload, warnings, advice = [] } = stream;
  const { config } = upload;
  const { length: count } = upload.summary.consumers;
  const rules = { ...server, version: server.rules.version, stream: config };
  if (defaultConsumerLimitWarning(rules, 0, count - 1) === undefined) return stream;
  const text =
    `An application's create request fails with error 10058 because of max_consumers ${groupDigits(effectivelyUnlimitedConsumers)}, so set that back to -1 if the server's default_max_consumers is high enough. ` +
    `The stream gets this limit because it has ${groupDigits(count)} consumers, and by default the server allows only 1,000.`;
  return {
    ...stream,
    upload: { ...upload, config: { ...config, max_consumers: effectivelyUnlimitedConsumers } },
    warnings: [...warnings, text],
    advice: [...advice, { text }],
    displaced: {
      config: { ...config, max_consumers: -1 },
      goal: `set max_consumers of ${name} back to -1, if the server allows that many consumers`,
    },
  };
}
