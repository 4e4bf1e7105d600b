import { readStream, withClient, type RestorableStreamState } from '../support/streams/sampleStreams';

/** Configurations as the server returns them. A key is `<stream>` or `<stream>/<consumer>`. */
export type Configurations = Record<string, Record<string, unknown>>;

/** Streams and configurations as the plain NATS client read them from the server. */
export interface ServerContents {
  streams: Record<string, RestorableStreamState>;
  configurations: Configurations;
}

/** Reads the messages, consumer positions and configurations of every stream. */
export async function readServerContents(url: string): Promise<ServerContents> {
  const configurations = await readServerConfigurations(url);
  const streams: ServerContents['streams'] = {};
  for (const key of Object.keys(configurations)) if (!key.includes('/')) streams[key] = await readStream(url, key);
  return { streams, configurations };
}

/** Reads the configuration of every stream and consumer with the plain NATS client. */
export async function readServerConfigurations(url: string): Promise<Configurations> {
  return await withClient(url, async (_, jsm) => {
    const configurations: Configurations = {};
    for await (const { config } of jsm.streams.list()) {
      configurations[config.name] = withoutServerMetadata(config);
      for await (const consumer of jsm.consumers.list(config.name)) {
        configurations[`${config.name}/${consumer.name}`] = withoutServerMetadata(consumer.config);
      }
    }
    return configurations;
  });
}

/** Removes the `_nats.*` metadata, which each server sets to its own version. */
function withoutServerMetadata({ metadata = {}, ...config }: { metadata?: object }): Record<string, unknown> {
  const entries = Object.entries(metadata).filter(([key]) => !key.startsWith('_nats.'));
  return entries.length === 0 ? config : { ...config, metadata: Object.fromEntries(entries) };
}
