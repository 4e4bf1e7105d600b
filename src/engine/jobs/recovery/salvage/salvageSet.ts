import { locationOf } from '../../../backupSet/location/locationOf';
import { buildConsumerPositionsField } from '../../../backupSet/manifest/savedConsumers';
import type { BackupSetWriter, ManifestContent } from '../../../backupSet/write/writeSet';
import { encodeArchiveSample } from '../../../catalog/streamSample';
import { isUsersDurableConsumer } from '../../../config/names/serverOwned';
import type { Encryption } from '../../../encryption/fileKeys';
import { readKeys } from '../../../encryption/keyRequests';
import { BackupError, type PlainError } from '../../../errors';
import type { SalvageTaskResult } from '../../../transfer/threads/salvageTask';
import { assertStaysEncrypted } from '../../run/assertStaysEncrypted';
import type { OperationContext } from '../../run/operationContext';
import { assertPlaintextAllowed } from '../../run/plaintextPolicy';
import { buildNotRestorableField } from '../../source/notRestorable';
import type { SalvageRequest, StoredStream } from './selectStoredStreams';

type ManifestEntry = ManifestContent['streams'][number];

/** The backup set that a salvage writes. The caller must end with `finishOrDiscard` or `discard`. */
export class SalvageSet {
  private readonly entries: ManifestEntry[] = [];

  private constructor(
    private readonly request: SalvageRequest,
    private readonly writer: BackupSetWriter,
    private readonly startedAt: Date,
    readonly encryption: Encryption | undefined,
  ) {}

  /** @throws BackupError if a recipient is invalid, or the location is unavailable; an error of {@link assertPlaintextAllowed}. */
  static async create(
    request: SalvageRequest,
    selected: readonly StoredStream[],
    startedAt: Date,
    ctx: OperationContext,
  ): Promise<SalvageSet> {
    const { backupFolder, context } = request;
    const { keyring, signal } = ctx;
    const streams = selected.map(({ stream }) => stream);
    const recipients = await readKeys(keyring, 'recipients');
    // The configuration of an encrypted stream is readable only with the store's key.
    const isDecrypting = selected.some((each) => each.encryption !== undefined && !each.hasConfiguration);
    const hasKeys = recipients.length > 0;
    if (isDecrypting && !hasKeys)
      await assertPlaintextAllowed(ctx.plaintextPolicy, 'backup', `The store in ${request.source} is encrypted.`);
    else await assertStaysEncrypted({ context, streams, location: backupFolder, purpose: 'backup', hasKeys }, ctx);
    const writer = await locationOf(backupFolder).createSet({ backupFolder, context, startedAt, streams }, signal);
    const encryption = hasKeys ? { recipients, isTemporary: false } : undefined;
    return new SalvageSet(request, writer, startedAt, encryption);
  }

  createStreamFolder(stream: string): Promise<string> {
    return this.writer.createStreamFolder(stream);
  }

  async add({ config, created, state, consumers, findings, archive }: SalvageTaskResult): Promise<void> {
    const { name } = config;
    if (archive === undefined) throw new BackupError('internal', `The salvage of stream ${name} wrote no archive.`);
    const { writer } = this;
    const { summary, files } = archive;
    await writer.writeConfiguration(name, config, consumers.filter(isUsersDurableConsumer));
    for (const file of files) writer.addDataFile(name, file);
    await (writer.uploadStream?.(name, () => undefined) ?? writer.flushStream(name));
    this.entries.push({
      ...createEmptyEntry(name),
      outcome: 'backedUp',
      format: summary.format,
      messages: summary.messages,
      bytes: summary.bytes,
      firstSeq: String(summary.firstSeq),
      lastSeq: String(summary.lastSeq),
      consumers: summary.consumers.length,
      archiveBytes: summary.archiveBytes,
      uncompressedBytes: summary.uncompressedBytes,
      verified: true,
      takenAt: this.startedAt.toISOString(),
      sample: { ...encodeArchiveSample(config, state, summary), ...(created !== undefined && { created }) },
      ...buildNotRestorableField(name, summary, { config, maxPayload: undefined }),
      ...buildConsumerPositionsField(summary.consumers, summary.lastSeq),
      salvage: findings,
    });
  }

  async addFailure(stream: string, { code, message }: PlainError): Promise<void> {
    await this.writer.discardStream(stream);
    this.entries.push({ ...createEmptyEntry(stream), error: { code, message } });
  }

  /**
   * Completes the set and returns its folder. Discards it instead if no stream was salvaged.
   *
   * @param problems Sentences about the parts of the source that could not be searched.
   */
  async finishOrDiscard(problems: readonly string[]): Promise<string | undefined> {
    const { request, entries, encryption } = this;
    if (!entries.some(({ outcome }) => outcome === 'backedUp')) {
      await this.discard();
      return undefined;
    }
    return await this.writer.finish({
      tool: { name: 'jetstream-backup', version: request.toolVersion },
      context: request.context,
      // A store does not record which server wrote it.
      server: { name: '', version: '' },
      started: this.startedAt.toISOString(),
      finished: new Date().toISOString(),
      // Without the list, a reader would take the set for a backup of the whole account, which has memory streams too.
      options: { data: true, consumers: true, checkMessages: true, streams: entries.map(({ name }) => name) },
      safety: 'salvage',
      ...(problems.length > 0 && { mayLackStreams: problems.join(' ') }),
      ...(encryption && { encryption: { format: 'age', recipients: [...encryption.recipients] } }),
      streams: entries,
    });
  }

  discard(): Promise<void> {
    return this.writer.discard();
  }
}

function createEmptyEntry(name: string): ManifestEntry {
  const sizes = { messages: 0, bytes: 0, consumers: 0, archiveBytes: 0, uncompressedBytes: 0, chunks: 0 };
  return { name, outcome: 'failed', firstSeq: '0', lastSeq: '0', verified: false, missingConsumers: [], ...sizes };
}
