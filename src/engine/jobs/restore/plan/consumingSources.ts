import { mirrorAndSourcesOf } from '../../../config/names/origins';
import type { JsonObject, StreamConfig } from '../../../model';
import { isObject } from '../../../util/isObject';
import type { TargetServer } from '../checks/targetServer';

/**
 * Returns the mirror and the sources through which a copy would take messages away from the live application. Reading a work
 * queue removes its messages, and a named consumer would be shared with the original stream.
 */
export function findConsumingSources(config: StreamConfig, { streams }: Pick<TargetServer, 'streams'>): JsonObject[] {
  const isWorkQueue = (mirrorOrSource: JsonObject): boolean =>
    mirrorOrSource['external'] === undefined && streams.find(originNameOf(mirrorOrSource))?.retention === 'workqueue';
  return mirrorAndSourcesOf(config).filter(
    (mirrorOrSource) => isObject(mirrorOrSource['consumer']) || isWorkQueue(mirrorOrSource),
  );
}

export function describeConsumingSource({ name }: StreamConfig, mirrorOrSource: JsonObject): string {
  return isObject(mirrorOrSource['consumer'])
    ? `${name} still reads ${originNameOf(mirrorOrSource)} through the consumer of the original stream, which may then miss messages.`
    : `${name} still reads the work queue ${originNameOf(mirrorOrSource)} and may remove messages from it.`;
}

/**
 * Returns the configuration without the given mirror or sources.
 *
 * @param sourcesToOmit Objects taken from `config`, because they are compared by identity.
 */
export function omitMirrorOrSources(config: StreamConfig, sourcesToOmit: readonly JsonObject[]): StreamConfig {
  if (sourcesToOmit.length === 0) return config;
  const kept = mirrorAndSourcesOf(config).filter((mirrorOrSource) => !sourcesToOmit.includes(mirrorOrSource));
  const fields = Object.entries(config).filter(([field]) => !['mirror', 'mirror_direct', 'sources'].includes(field));
  // A stream has either a mirror or sources, so any entry that is left is a source.
  return { ...Object.fromEntries(fields), name: config.name, ...(kept.length > 0 && { sources: kept }) };
}

export function originNameOf({ name }: JsonObject): string {
  return typeof name === 'string' ? name : '';
}
