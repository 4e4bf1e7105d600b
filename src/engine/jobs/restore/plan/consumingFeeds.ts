import { mirrorAndSourcesOf } from '../../../config/names/feeds';
import type { JsonObject, StreamConfig } from '../../../model';
import { isObject } from '../../../util/isObject';
import type { TargetServer } from '../checks/targetServer';

/**
 * Returns the mirror and the sources through which a copy would take messages away from the live application. Reading a work
 * queue removes its messages, and a named consumer would be shared with the original stream.
 */
export function findConsumingFeeds(config: StreamConfig, { streams }: Pick<TargetServer, 'streams'>): JsonObject[] {
  const isWorkQueue = (feed: JsonObject): boolean =>
    feed['external'] === undefined && streams.find(originOf(feed))?.retention === 'workqueue';
  return mirrorAndSourcesOf(config).filter((feed) => isObject(feed['consumer']) || isWorkQueue(feed));
}

export function describeConsumingFeed({ name }: StreamConfig, feed: JsonObject): string {
  return isObject(feed['consumer'])
    ? `${name} still reads ${originOf(feed)} through the consumer of the original stream, which may then miss messages.`
    : `${name} still reads the work queue ${originOf(feed)} and may remove messages from it.`;
}

/**
 * Returns the configuration without the given mirror or sources.
 *
 * @param feeds Objects taken from `config`, because they are compared by identity.
 */
export function withoutFeeds(config: StreamConfig, feeds: readonly JsonObject[]): StreamConfig {
  if (feeds.length === 0) return config;
  const kept = mirrorAndSourcesOf(config).filter((feed) => !feeds.includes(feed));
  const fields = Object.entries(config).filter(([field]) => !['mirror', 'mirror_direct', 'sources'].includes(field));
  // A stream has either a mirror or sources, so any entry that is left is a source.
  return { ...Object.fromEntries(fields), name: config.name, ...(kept.length > 0 && { sources: kept }) };
}

export function originOf({ name }: JsonObject): string {
  return typeof name === 'string' ? name : '';
}
