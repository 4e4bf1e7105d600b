import { canonicalStreamConfig } from '../../config/text/canonicalJson';
import type { StreamInfo } from '../../model';
import type { JetStreamApi } from '../../nats/api/jetstreamApi';
import { stringifyJson } from '../../util/json/losslessJson';

/** The parts of a stream that must not change between its safety backup and its deletion. */
export interface StreamFingerprint {
  info: StreamInfo;
  /** The serialized configurations of the stream's durable consumers. */
  consumers: string;
}

/**
 * Reads a stream's info and the configurations of its durable consumers.
 *
 * @throws BackupError `streamNotFound`, or the error of a request
 */
export async function readFingerprint(api: JetStreamApi, stream: string): Promise<StreamFingerprint> {
  const { consumers, missing } = await api.readConsumerListing(stream);
  const durable = consumers.flatMap(({ config }) => (config.durable_name === undefined ? [] : stringifyJson(config)));
  // Read last, so that a message that arrives while the consumers are listed is noticed.
  const info = await api.streamInfo(stream);
  return { info, consumers: [...durable.sort(), ...missing].join('\n') };
}

/** Returns whether `a` and `b` describe the same stream, with the same configuration and last sequence. */
export function isStreamUnchanged(a: StreamInfo, b: StreamInfo): boolean {
  return (
    a.created === b.created &&
    a.state.lastSeq === b.state.lastSeq &&
    canonicalStreamConfig(a.config) === canonicalStreamConfig(b.config)
  );
}
