import { readdir } from 'node:fs/promises';
import { basename, dirname } from 'node:path';
import { ConfigurationReader, isConfigurationFileName, type SourceConfiguration } from '../../../engine';

/** Finds the configurations in folders of exported files that a listing by file name misses. */
export class ExportedFiles {
  /** The readers by folder. Each reads a file again only if it has changed. */
  private readonly readers = new Map<string, ConfigurationReader>();

  /** Returns the configurations whose files the user has named or moved. Returns none if the folder cannot be read. */
  async listOthers(folder: string): Promise<SourceConfiguration[]> {
    try {
      const names = await readdir(folder);
      if (names.every((name) => isConfigurationFileName(name) || name.startsWith('.'))) return [];
      const reader = this.readers.get(folder) ?? new ConfigurationReader(folder);
      this.readers.set(folder, reader);
      const { configurations = [] } = (await reader.read()) ?? {};
      return configurations.filter(({ file }) => dirname(file) !== folder || !isConfigurationFileName(basename(file)));
    } catch {
      return [];
    }
  }
}
