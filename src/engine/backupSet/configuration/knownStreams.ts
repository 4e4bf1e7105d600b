import { basename } from 'node:path';
import { effectiveFiltersOf, filterSubjectsOf } from '../../config/fields/consumerSettings';
import { mirrorAndSourcesOf, originStreamNamesOf } from '../../config/names/origins';
import { effectiveSubjects, subjectsOverlap } from '../../config/names/subjects';
import type { ConsumerConfig, StreamConfig } from '../../model';
import { parentOf } from '../../storage/address';
import { mapYielding } from '../../util/async/eventLoopYielder';
import { foldCase } from '../../util/text/foldCase';
import { listStreamFileNameParts } from '../layout/names';
import type { CollectedFiles } from './configurationSource';
import { fileStemOf } from './resolveConsumerStreams';

/** Stream names. `undefined` stands for an unusable file that may define any stream. */
type DefinedStreams = ReadonlySet<string | undefined>;

/** The streams that a consumer file can belong to: those in the surrounding files, and those on the server. */
export class KnownStreams {
  /** The configuration is undefined if only an invalid file defines the stream. */
  private readonly configs = new Map<string, StreamConfig | undefined>();
  private readonly inFiles = new Set<string | undefined>();
  private readonly byFolder = new Map<string, Set<string | undefined>>();
  private readonly byFoldedName = new Map<string, Set<string>>();
  private readonly byFileStem = new Map<string, Set<string>>();

  static async index({ found, problems }: CollectedFiles, onServer: readonly StreamConfig[]): Promise<KnownStreams> {
    const known = new KnownStreams();
    await mapYielding(found, (each) => {
      if (each.kind === 'stream') known.addFile(each.file, each.stream, each.config);
    });
    await mapYielding(problems, ({ file, stream, defines }) => {
      if (defines?.consumer === undefined) known.addFile(file, stream ?? defines?.stream);
    });
    await mapYielding(onServer, (config) => known.addStream(config.name, config));
    return known;
  }

  /** Names of all streams, with those in the files first. */
  get names(): string[] {
    return [...this.configs.keys()];
  }

  /** Returns the streams that the files in a folder and its subfolders define. */
  definedIn(folder: string): DefinedStreams {
    return this.byFolder.get(folder) ?? new Set();
  }

  /** Returns whether any file defines, or may define, another stream. */
  mayDefineOtherThan(stream: string): boolean {
    return this.inFiles.size > (this.inFiles.has(stream) ? 1 : 0);
  }

  /** Returns the innermost folder around a file in which streams are defined. */
  findScopeOf(file: string): string | undefined {
    return listAncestors(file).find((folder) => this.byFolder.has(folder));
  }

  /** Returns the streams that a folder is named after. */
  matchFolder(folder: string): string[] {
    return this.matchName(basename(folder));
  }

  /** Returns the streams that the prefix of a consumer's file name can stand for. */
  matchPrefix(prefix: string): string[] {
    return [...(this.byFileStem.get(prefix) ?? this.matchName(prefix.replace(/^stream_/, '')))];
  }

  /** Returns false if a consumer's filter provably matches none of the stream's subjects. */
  mayFeed(stream: string, consumer: ConsumerConfig): boolean {
    const config = this.configs.get(stream);
    const filters = filterSubjectsOf(consumer);
    if (config === undefined || filters.length === 0) return true;
    // These streams store subjects that they do not listen on.
    if (config.mirror || config.sources?.length || config['subject_transform']) return true;
    return listensOn(config, filters);
  }

  /** Returns the stream of the files whose subjects a consumer's filter matches, unless it may match another one too. */
  matchFilter(consumer: ConsumerConfig): string | undefined {
    const filters = filterSubjectsOf(consumer);
    if (filters.length === 0) return undefined;
    const find = (stream = '') => this.configs.get(stream);
    const [only, ...others] = [...this.inFiles].map(find).filter((config) => mayStoreMatches(config, consumer, find));
    return only !== undefined && others.length === 0 && listensOn(only, filters) ? only.name : undefined;
  }

  /** Ignores letter case, unless a stream has exactly this name. */
  private matchName(name: string): string[] {
    return this.configs.has(name) ? [name] : [...(this.byFoldedName.get(foldCase(name)) ?? [])];
  }

  private addFile(file: string, stream: string | undefined, config?: StreamConfig): void {
    this.inFiles.add(stream);
    for (const folder of listAncestors(file)) addTo(this.byFolder, folder, stream);
    if (stream === undefined) return;
    addTo(this.byFileStem, fileStemOf(file), stream);
    this.addStream(stream, config);
  }

  private addStream(stream: string, config: StreamConfig | undefined): void {
    this.configs.set(stream, this.configs.get(stream) ?? config);
    for (const part of listStreamFileNameParts(stream)) addTo(this.byFoldedName, foldCase(part), stream);
  }
}

/** Returns false if a consumer's filter provably matches nothing that a stream receives, directly or from its origins. */
export function mayStoreMatches(
  config: StreamConfig | undefined,
  consumer: ConsumerConfig,
  find: (stream: string) => StreamConfig | undefined,
): boolean {
  const filters = effectiveFiltersOf(consumer);
  const streams = new Set([config]);
  for (const stream of streams) {
    if (stream === undefined || stream['subject_transform'] || listensOn(stream, filters)) return true;
    if (mirrorAndSourcesOf(stream).some((origin) => origin['external'] ?? origin['subject_transforms'])) return true;
    for (const origin of originStreamNamesOf(stream)) streams.add(find(origin));
  }
  return false;
}

function listensOn(config: StreamConfig, filters: readonly string[]): boolean {
  return effectiveSubjects(config).some((subject) => filters.some((filter) => subjectsOverlap(subject, filter)));
}

function addTo<T>(groups: Map<string, Set<T>>, key: string, value: T): void {
  groups.set(key, (groups.get(key) ?? new Set<T>()).add(value));
}

/** Returns the folders that contain a path, innermost first. */
function listAncestors(path: string): string[] {
  const parent = parentOf(path);
  return parent === path ? [] : [parent, ...listAncestors(parent)];
}
