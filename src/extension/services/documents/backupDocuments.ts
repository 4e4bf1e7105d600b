import { workspace, type Uri } from 'vscode';
import {
  formatConfiguration,
  findEffectiveChanges,
  formatToMatch,
  messageOf,
  newestServerDefaults,
  readConfigurations,
  type ConfigurationSource,
  type SourceConfiguration,
} from '../../../engine';
import { escapeInvisible } from '../../../engine/helpers';
import { t } from '../../ui/l10n';
import { readBackupUri, type BackupConfiguration } from './uris';

/**
 * Time in milliseconds for which the configurations read from a backup stay cached. The documents of one comparison are
 * requested together and can share one read.
 */
const sourceCacheTtlMs = 10_000;

/** Maximum number of configurations cached from comparisons in this window. */
const maxCachedConfigurations = 2000;

/** Provides the text of documents that show the contents of backups (scheme `jetstream-backup`). */
export class BackupDocuments {
  /** Cached configurations, keyed by the URI query that identifies the document's content. */
  private readonly cached = new Map<string, SourceConfiguration>();
  private readonly sources = new Map<string, Promise<ConfigurationSource>>();

  /**
   * Caches a configuration read from a backup, so that its document does not read it again, which is slow for an
   * archive.
   */
  cache(uri: Uri, configuration: SourceConfiguration): void {
    this.cached.set(uri.query, configuration);
    const [oldest] = this.cached.keys();
    if (this.cached.size > maxCachedConfigurations && oldest !== undefined) this.cached.delete(oldest);
  }

  /** Returns the text of a backup document. The text is empty if the URI does not identify a configuration. */
  async textOf(uri: Uri): Promise<string> {
    const backup = readBackupUri(uri);
    if (backup === undefined) return '';
    try {
      return await this.render(this.cached.get(uri.query) ?? (await this.read(backup)), backup.form);
    } catch (error) {
      const text = t('The configuration of {0} cannot be read.', escapeInvisible(backup.consumer ?? backup.stream));
      return `// ${text}\n// ${escapeInvisible(messageOf(error))}\n`;
    }
  }

  private async read({ source, stream, consumer }: BackupConfiguration): Promise<SourceConfiguration | undefined> {
    const { configurations } = await this.readSourceCached(source);
    return configurations.find(
      (each) => each.stream === stream && (each.kind === 'stream' ? undefined : each.consumer) === consumer,
    );
  }

  private async render(found: SourceConfiguration | undefined, form: Uri | undefined): Promise<string> {
    if (found === undefined) return '';
    if (form !== undefined) {
      const text = (await workspace.openTextDocument(form)).getText();
      return formatToMatch(found.kind, found.config, text, newestServerDefaults, findEffectiveChanges);
    }
    return formatConfiguration(found.kind, found.config);
  }

  private readSourceCached(path: string): Promise<ConfigurationSource> {
    const known = this.sources.get(path);
    if (known !== undefined) return known;
    const reading = readConfigurations(path);
    this.sources.set(path, reading);
    setTimeout(() => this.sources.delete(path), sourceCacheTtlMs).unref();
    return reading;
  }
}
