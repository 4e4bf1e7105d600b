import type { ConsumerConfig, JsonObject } from '../../model';
import { isObject } from '../../util/isObject';
import { stringifyJson } from '../../util/json/losslessJson';
import { archiveTruncatedError } from '../bytes/archiveErrors';
import type { ArchivedConsumer } from '../bytes/consumerState';
import { encodeVarints, VarintReader } from '../bytes/integers';
import { limits, requireWithinLimit } from '../bytes/limits';
import { parseObject } from '../bytes/metaFile';
import { encodeConsumerStateJson } from './consumerStateJson';
import { consumerPrefix, natsArchiveMagic } from './natsArchive';

/**
 * Changes and adds consumers in the uncompressed content of a verified V2 archive. Unlike `readEntries`, it passes the
 * messages through without parsing them, and buffers at most one consumer.
 */
export class ConsumerRewriter {
  private readonly numbers = new VarintReader();
  private readonly parts: Buffer[] = [];
  /** Number of bytes still needed to complete the current entry, if its size is known. */
  private missingBytes = 0;
  private hasMagic = false;
  /** Number of consumer entries still to come. Undefined until `state.json` is read. */
  private remainingConsumers: number | undefined;

  /**
   * @param change Returns the fields to change in a consumer, or undefined to keep it as it is.
   * @param write Receives the output, in memory that may be reused after the call.
   * @param added Consumers that are written after the archive's own, without `change`.
   * @param stateChanges Fields to change in `state.json`.
   */
  constructor(
    private readonly change: (config: ConsumerConfig) => ConsumerConfig | undefined,
    private readonly write: (bytes: Uint8Array) => void,
    private readonly added: readonly ArchivedConsumer[],
    private readonly stateChanges: JsonObject,
  ) {}

  /** Whether all further bytes pass through unchanged. */
  get isPastChanges(): boolean {
    return this.remainingConsumers === 0;
  }

  /**
   * Consumes the next uncompressed bytes of the archive.
   *
   * @throws BackupError `archiveDamaged`, `limitExceeded`
   */
  take(bytes: Uint8Array): void {
    if (this.isPastChanges) return this.write(bytes);
    this.parts.push(Buffer.from(bytes));
    this.missingBytes -= bytes.length;
    if (this.missingBytes > 0) return;
    let buffered = Buffer.concat(this.parts.splice(0));
    while (this.remainingConsumers !== 0) {
      const consumedBytes = this.hasMagic ? this.copyEntry(buffered) : this.copyMagic(buffered);
      if (consumedBytes === 0) return void this.parts.push(buffered);
      buffered = buffered.subarray(consumedBytes);
    }
    for (const consumer of this.added) this.addConsumer(consumer);
    this.write(buffered);
  }

  /**
   * Checks that every consumer entry has been processed.
   *
   * @throws BackupError `archiveTruncated`
   */
  finish(): void {
    if (this.remainingConsumers !== 0) throw archiveTruncatedError('it ends before its last consumer');
  }

  private copyMagic(buffered: Buffer): number {
    if (buffered.length < natsArchiveMagic.length) return 0;
    this.write(buffered.subarray(0, natsArchiveMagic.length));
    this.hasMagic = true;
    return natsArchiveMagic.length;
  }

  /** Copies the next entry and returns its size, or 0 if it is incomplete. */
  private copyEntry(buffered: Buffer): number {
    const numbers = this.numbers.setInput(buffered, 0, buffered.length);
    if (!numbers.read()) return 0;
    const nameSize = requireWithinLimit(numbers.number, limits.entryName, 'the length of an entry name');
    // Time, sequence and header size are copied unchanged.
    if (!numbers.read() || !numbers.read() || !numbers.read()) return 0;
    const sizeOffset = numbers.position;
    if (!numbers.read()) return 0;
    const nameOffset = numbers.position;
    const dataOffset = numbers.position + nameSize;
    const end = dataOffset + requireWithinLimit(numbers.number, limits.consumer, 'the size of an entry');
    this.missingBytes = end - buffered.length;
    if (this.missingBytes > 0) return 0;
    const data = this.convertEntryData(buffered.subarray(dataOffset, end));
    [
      buffered.subarray(0, sizeOffset),
      encodeVarints([BigInt(data.length)]),
      buffered.subarray(nameOffset, dataOffset),
      data,
    ].forEach(this.write);
    return end;
  }

  private addConsumer({ name, config, state }: ArchivedConsumer): void {
    const entryName = Buffer.from(consumerPrefix + name);
    const data = Buffer.from(stringifyJson({ config, state: encodeConsumerStateJson(state) }));
    // The entry has no time, sequence or headers.
    const header = encodeVarints([entryName.length, 0, 0, 0, data.length].map(BigInt));
    [header, entryName, data].forEach(this.write);
  }

  private convertEntryData(data: Uint8Array): Uint8Array {
    const json = parseObject(data, 'an entry');
    if (this.remainingConsumers === undefined) {
      this.remainingConsumers = Number(json['consumer_count'] ?? 0);
      return Buffer.from(
        stringifyJson({ ...json, ...this.stateChanges, consumer_count: this.remainingConsumers + this.added.length }),
      );
    }
    this.remainingConsumers -= 1;
    const config = isObject(json['config']) ? json['config'] : {};
    const changedFields = this.change(config);
    if (changedFields === undefined) return data;
    return Buffer.from(stringifyJson({ ...json, config: { ...config, ...changedFields } }));
  }
}
