import type { Manifest } from './manifest';
import { readManifest } from './manifestFile';

/** Number of listed files above which the least recently used manifests are dropped. Each takes about 400 bytes. */
const maxCachedFiles = 20_000;

/** Keeps recently read manifests, so that the steps of one operation read each of them once. */
export class ManifestCache {
  /** The manifests by set, least recently used first. */
  private readonly entries = new Map<
    string,
    { version: string | undefined; manifest: Promise<Manifest>; files: number }
  >();
  private files = 0;

  /**
   * Returns the manifest of a set. A failure is not cached.
   *
   * @param version Current version of the manifest's file. Without it, a cached manifest of any version is returned.
   * @throws BackupError as {@link readManifest}
   */
  async read(set: string, version?: string): Promise<Manifest> {
    const cached = this.entries.get(set);
    const isCurrent = cached !== undefined && (version === undefined || version === cached.version);
    const entry = isCurrent ? cached : { version, manifest: readManifest(set), files: 0 };
    this.drop(set);
    this.entries.set(set, entry);
    this.files += entry.files;
    try {
      const manifest = await entry.manifest;
      if (this.entries.get(set) !== entry) return manifest;
      this.files += manifest.files.length - entry.files;
      entry.files = manifest.files.length;
      for (const other of this.entries.keys()) {
        if (this.files <= maxCachedFiles) break;
        if (other !== set) this.drop(other);
      }
      return manifest;
    } catch (error) {
      if (this.entries.get(set) === entry) this.drop(set);
      throw error;
    }
  }

  private drop(set: string): void {
    this.files -= this.entries.get(set)?.files ?? 0;
    this.entries.delete(set);
  }
}
