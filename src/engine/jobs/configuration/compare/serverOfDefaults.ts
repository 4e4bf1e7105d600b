import { relatedStreamName } from '../../../config/names/feeds';
import type { ServerOfDefaults } from '../../../config/verdict/inFormOf';
import type { JetStreamApi } from '../../../nats/api/jetstreamApi';
import type { LiveConfigurationOf } from './comparison';

/**
 * Reads the server properties that determine the defaults of a live configuration. Anything that the user is not
 * permitted to read is omitted, so a value inherited from it appears to be set explicitly.
 */
export async function serverOfDefaults(api: JetStreamApi, live?: LiveConfigurationOf): Promise<ServerOfDefaults> {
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
