import { relatedStreamName } from '../../../config/names/origins';
import type { ServerDefaults } from '../../../config/verdict/formatToMatch';
import type { JetStreamApi } from '../../../nats/api/jetstreamApi';
import type { NamedConfiguration } from '../read/liveAccount';

/**
 * Reads the server properties that determine the defaults of a live configuration. Anything that the user is not
 * permitted to read is omitted, so a value inherited from it appears to be set explicitly.
 */
export async function readServerDefaults(api: JetStreamApi, live?: NamedConfiguration): Promise<ServerDefaults> {
  const name = live && relatedStreamName(live);
  const [account, related] = await Promise.all([
    live?.kind === 'consumer' ? api.accountInfo().catch(() => undefined) : undefined,
    name === undefined ? undefined : api.findStream(name).catch(() => undefined),
  ]);
  return {
    version: api.rules.version,
    clustered: api.clustered,
    ...(account === undefined ? {} : { account }),
    ...(related === undefined ? {} : { related: related.config }),
  };
}
