import { stat } from 'node:fs/promises';
import type { ConfigurationProblem, SourceConfiguration } from '../configuration/configurationSource';
import { readIfConfiguration, type CandidateReadResult } from './readConfigurationFiles';
import { listFolder } from '../layout/listFolder';
import { inferConsumerStreams } from '../configuration/inferConsumerStreams';
import { preferJsonFiles } from '../configuration/preferJsonFiles';
import { deduplicateConfigurations } from '../configuration/deduplicateConfigurations';
import { readFileFingerprint } from '../../disk/readFileFingerprint';
import { ifExists } from '../../disk/readJson';
import type { StreamConfig } from '../../model';
import { readFolderConfigurations } from './fromFiles';

/** The configuration files in a folder and its subfolders. */
export interface FolderConfigurations {
  /** Absolute path of the folder. */
  folder: string;
  /**
   * Configurations sorted by stream name, with each stream before its consumers. An unchanged file returns the same
   * `config` object on every read.
   */
  configurations: SourceConfiguration[];
  problems: ConfigurationProblem[];
}

interface ReadOptions {
  /** Called with the path of each folder before it is listed, so that the caller can watch it. */
  visit?: (folder: string) => void;
  /** The server's streams, after which the folder of a consumer file can be named. */
  serverStreams?: readonly StreamConfig[];
}

/**
 * Reads the same files of a folder as a plan does, and caches them. A file is read again only when its
 * file system metadata changes. Each file is parsed in a separate event loop iteration, so that thousands of files do
 * not block the thread.
 */
export class ConfigurationReader {
  private cache = new Map<string, { stamp: string; read: CandidateReadResult | undefined }>();

  /** @param folder Absolute path. The folder does not have to exist. */
  constructor(readonly folder: string) {}

  /**
   * Reads the folder's configuration files, reusing cached results for unchanged files.
   *
   * @returns Undefined if the folder does not exist.
   * @throws BackupError `fileAccess` if the folder cannot be listed.
   */
  async read({ visit, serverStreams = [] }: ReadOptions = {}): Promise<FolderConfigurations | undefined> {
    if ((await ifExists(stat(this.folder)))?.isDirectory() !== true) {
      this.cache.clear();
      return undefined;
    }
    const previousCache = this.cache;
    this.cache = new Map();
    visit?.(this.folder);
    const readFile = (file: string) => this.readFileCached(file, previousCache);
    const collected = await readFolderConfigurations(await listFolder(this.folder), { readFile, visit });
    const resolved = preferJsonFiles(
      await inferConsumerStreams(collected, { listServerStreams: () => Promise.resolve(serverStreams) }),
    );
    const { configurations, problems } = await deduplicateConfigurations(resolved.found);
    return { folder: this.folder, configurations, problems: [...resolved.problems, ...problems] };
  }

  private async readFileCached(
    file: string,
    previousCache: typeof this.cache,
  ): Promise<CandidateReadResult | undefined> {
    // Get the file's fingerprint before reading it, so that a concurrent write is detected on the next read.
    const stamp = await readFileFingerprint(file);
    const known = previousCache.get(file);
    const read = known?.stamp === stamp ? known.read : await readIfConfiguration(file);
    this.cache.set(file, { stamp, read });
    return read;
  }
}
