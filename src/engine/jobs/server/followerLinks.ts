import { mirrorAndSourcesOf } from '../../config/names/origins';
import type { JsonObject, StreamConfig, StreamInfo } from '../../model';
import type { JetStreamApi } from '../../nats/api/jetstreamApi';
import { tryReadResumePosition } from './readResumePosition';

export interface FollowerLink {
  follower: StreamInfo;
  /** The follower's `mirror`, or one of its `sources`. */
  link: JsonObject;
}

/** Returns the links of existing streams to their origins in the same account. */
export function listFollowerLinks(streams: readonly StreamInfo[]): FollowerLink[] {
  return streams.flatMap((follower) => listLocalLinks(follower.config).map((link) => ({ follower, link })));
}

export function listLocalLinks(config: StreamConfig): JsonObject[] {
  return mirrorAndSourcesOf(config).filter((link) => link['external'] === undefined);
}

/** Returns the last sequence that a follower has read from an origin, or undefined if that is unknown. */
export async function readFollowerPosition(
  api: JetStreamApi,
  { follower, link }: FollowerLink,
  origin: StreamConfig,
): Promise<bigint | undefined> {
  if (follower.config.mirror !== undefined) return follower.state.lastSeq;
  return await tryReadResumePosition(api, follower, link, { config: origin });
}
