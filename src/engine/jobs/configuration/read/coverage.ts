import { basename } from 'node:path';
import type { ConfigurationProblem, ConfigurationSource } from '../../../backupSet/configuration/configurationSource';
import {
  isConsumerPart,
  isStreamFileName,
  parseConfigurationFileName,
  streamFileName,
} from '../../../backupSet/layout/names';
import { readManifest } from '../../../backupSet/manifest/manifestFile';
import { isExcludedConsumer, type ConsumerExclusion } from '../../../config/names/consumerExclusion';
import { entityKey } from '../../../config/names/entityKey';
import { listLiveConfigurations, type LiveAccount, type NamedConfiguration } from './liveAccount';
import { toFileProblem } from '../../../storage/storedFiles';

/**
 * Returns a predicate for whether the backup would contain a stream or consumer if it had existed at the time. A backup
 * does not cover streams that were not selected or that it failed to back up.
 */
export async function createCoverageCheck({
  kind,
  path,
  configurations,
}: ConfigurationSource): Promise<(each: NamedConfiguration) => boolean> {
  const included = new Set(configurations.map(({ stream }) => stream));
  if (kind === 'file') return () => false;
  if (kind === 'streamFolder') return ({ stream }) => included.has(stream);
  // A manifest error has already been reported as a problem of the source.
  const manifest =
    kind === 'set' ? await readManifest(path).catch((error: unknown) => void toFileProblem(error)) : undefined;
  if (manifest === undefined) return () => true;
  const { streams, consumers } = manifest.options;
  const requested = Array.isArray(streams) ? new Set<unknown>(streams) : undefined;
  const failed = new Set(manifest.streams.flatMap(({ name }) => (included.has(name) ? [] : name)));
  return ({ kind: entityKind, stream }) => {
    if (failed.has(stream) || requested?.has(stream) === false) return false;
    return entityKind === 'stream' || consumers !== false;
  };
}

/**
 * Returns a predicate for whether a stream or consumer may be in an unreadable file of the backup, which makes its
 * state unknown.
 */
export function createDamageCheck({ problems }: ConfigurationSource): (each: NamedConfiguration) => boolean {
  const streams = new Set(problems.flatMap(({ stream }) => stream ?? []));
  const files = problems.flatMap(({ file }) => parseConfigurationFileName(basename(file)) ?? []);
  // The empty stream name stands for a consumer whose stream is unknown.
  const defined = new Set(problems.flatMap(({ defines }) => (defines ? entityKey({ stream: '', ...defines }) : [])));
  return (each) =>
    streams.has(each.stream) ||
    defined.has(entityKey(each)) ||
    defined.has(entityKey({ ...each, stream: '' })) ||
    files.some(({ stream, consumer }) => {
      if (!isStreamFileName(streamFileName(stream), each.stream)) return false;
      if (each.kind === 'stream') return consumer === undefined;
      return consumer !== undefined && isConsumerPart(consumer, each.consumer);
    });
}

/** Returns whether an unusable file may affect one of the streams. It may unless it is known to belong to another. */
export function mayAffectStreams({ file, defines }: ConfigurationProblem, streams: readonly string[]): boolean {
  if (defines?.stream === undefined || streams.includes(defines.stream)) return true;
  const part = parseConfigurationFileName(basename(file))?.stream;
  return part !== undefined && streams.some((stream) => isStreamFileName(streamFileName(part), stream));
}

/** Returns the live streams and consumers that a source lacks, except excluded ones and those that an unusable file may define. */
export function findOnlyOnServer(
  live: LiveAccount,
  source: ConfigurationSource,
  exclusion: ConsumerExclusion,
): NamedConfiguration[] {
  const defined = new Set(source.configurations.map(entityKey));
  const isDamaged = createDamageCheck(source);
  return [...listLiveConfigurations(live)].filter(
    (each) => !defined.has(entityKey(each)) && !isExcludedConsumer(each, exclusion) && !isDamaged(each),
  );
}
