import { isSourcingConsumer } from '../../config/names/serverOwned';
import { formatConfiguration } from '../../config/text/canonicalJson';
import type { ConsumerListing, StreamConfig, StreamInfo } from '../../model';
import type { JetStreamApi } from '../../nats/api/jetstreamApi';
import { stringifyJson } from '../../util/json/losslessJson';
import { listConsumersInUse } from '../server/clientRestart';
import { hasOnlyOwnAdvisories } from './ownAdvisories';
import { isTemporaryReader } from '../../config/names/isTemporaryReader';

/** The parts of a stream that must not change between its safety backup and its deletion. */
export interface StreamFingerprint {
  info: StreamInfo;
  /** The serialized configurations of the stream's durable consumers. */
  consumers: string;
  /** Names of the consumers that a client was reading from. They may change. */
  consumersInUse: string[];
}

/**
 * Reads a stream's info and the configurations of its durable consumers.
 *
 * @throws BackupError `streamNotFound`, or the error of a request
 */
export async function readFingerprint(api: JetStreamApi, stream: string): Promise<StreamFingerprint> {
  const listing = await api.readConsumerListing(stream);
  // Read last, so that a message that arrives while the consumers are listed is noticed.
  return toFingerprint(await api.streamInfo(stream), listing);
}

export function toFingerprint(info: StreamInfo, { consumers, missing }: ConsumerListing): StreamFingerprint {
  // A follower changes the deliver subject of its consumer whenever it connects, which a full one does every few seconds.
  const durable = consumers
    .filter(({ config }) => config.durable_name !== undefined)
    .map(({ name, config }) => (isSourcingConsumer(config) ? name : stringifyJson(config)));
  return {
    info,
    consumers: [...durable.sort(), ...missing].join('\n'),
    consumersInUse: listConsumersInUse(consumers.filter(({ config }) => !isTemporaryReader(config, info.config))),
  };
}

/**
 * Returns whether `current` is the same stream as `before`, with no new messages other than the advisories of this
 * product's own requests.
 *
 * @param config The expected configuration.
 */
export async function isStreamUnchanged(
  api: JetStreamApi,
  before: StreamInfo,
  current: StreamInfo,
  config: StreamConfig,
): Promise<boolean> {
  const { lastSeq } = current.state;
  return (
    isSameStream(before, current, config) &&
    (before.state.lastSeq === lastSeq || (await hasOnlyOwnAdvisories(api, before, lastSeq)))
  );
}

/** Returns whether `current` is the same stream as `before`, and has the expected configuration. */
export function isSameStream(before: StreamInfo, current: StreamInfo, config: StreamConfig): boolean {
  return before.created === current.created && isSameConfig(config, current.config);
}

export function isSameConfig(a: StreamConfig, b: StreamConfig): boolean {
  return formatConfiguration('stream', a) === formatConfiguration('stream', b);
}
