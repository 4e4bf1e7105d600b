/** Records the consumers that the loss of a server can reset. Afterward, a server cannot distinguish that from a deliberate move. */
import { createHash } from 'node:crypto';
import { listOf, numberOf, textOf } from '../../nats/api/replies';
import { inParallel } from '../../util/async/inParallel';
import { catalogPath, discardCatalogFile, listCatalogFolder, readCatalogFile, writeCatalogFile } from './catalogFolder';

const folderName = 'consumers';
const maxFileBytes = 64 * 1024;
const maxConcurrentReads = 16;

interface ConsumerName {
  stream: string;
  name: string;
}

/** A consumer with one replica, as an assessment found it while a server of its stream was offline. */
export interface ConsumerRecord extends ConsumerName {
  /** Time at which the position was recorded, in milliseconds since 1970. */
  time: number;
  /** Name of the stream's cluster, or an empty text if it is unknown. */
  cluster: string;
  /** The offline servers of the stream. */
  servers: string[];
  /** Last sequence of the stream at that time. */
  lastSeq: string;
  /** First unacknowledged sequence. Absent if it is unknown. */
  nextSeq?: string;
  /** Name of the set that has the position. Absent if the consumer itself reported it. */
  set?: string;
  /** Present once an assessment has seen the removal or replacement of a server. The position is then final. */
  isReset?: true;
}

/**
 * Returns the records of a context. Skips damaged files.
 *
 * @throws BackupError `storageDenied`, `storageUnavailable`
 */
export async function readConsumerRecords(contextFolder: string): Promise<ConsumerRecord[]> {
  const { files } = await listCatalogFolder(contextFolder, folderName);
  const records = await inParallel(files, maxConcurrentReads, async ({ name }): Promise<ConsumerRecord[]> => {
    const json = (await readCatalogFile(catalogPath(contextFolder, folderName, name), maxFileBytes)) ?? {};
    const record: ConsumerRecord = {
      stream: textOf(json['stream']),
      name: textOf(json['name']),
      time: numberOf(json['time']),
      cluster: textOf(json['cluster']),
      servers: listOf(json['servers']).map(textOf),
      lastSeq: textOf(json['lastSeq']),
      ...(json['nextSeq'] !== undefined && { nextSeq: textOf(json['nextSeq']) }),
      ...(json['set'] !== undefined && { set: textOf(json['set']) }),
      ...(json['isReset'] === true && { isReset: true }),
    };
    const hasSequences = /^\d+$/.test(record.lastSeq) && /^[1-9]\d*$/.test(record.nextSeq ?? '1');
    return hasSequences && name === fileNameOf(record) ? [record] : [];
  });
  return records.flat();
}

/**
 * Creates or replaces the record of a consumer. Each has its own file, because assessments and restores run concurrently.
 *
 * @throws BackupError An error of the storage.
 */
export async function writeConsumerRecord(contextFolder: string, record: ConsumerRecord): Promise<void> {
  await writeCatalogFile(contextFolder, [folderName, fileNameOf(record)], record);
}

/** @throws BackupError An error of the storage. */
export async function removeConsumerRecord(contextFolder: string, consumer: ConsumerName): Promise<void> {
  await discardCatalogFile(contextFolder, [folderName, fileNameOf(consumer)]);
}

function fileNameOf({ stream, name }: ConsumerName): string {
  return `${createHash('sha256').update(`${stream}\n${name}`).digest('hex').slice(0, 16)}.json`;
}
