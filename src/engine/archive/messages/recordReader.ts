import { mostShownOfBody } from '../../results/messageResults';
import type { ArchiveFormat } from '../../model';
import { archiveDamagedError } from '../bytes/archiveErrors';
import { ItemReader } from '../bytes/itemReader';
import { limits } from '../bytes/limits';
import { readUint32, VarintReader } from '../bytes/integers';
import { MessageRecord } from './messageSource';

/** How much of each record a reader delivers: the subject, headers and start of the body, or everything. */
export type RecordExtent = 'preview' | 'complete';

/** Parses the record at `start`. Returns the record, or the number of bytes needed to locate its parts. */
type RecordParser = (bytes: Buffer, start: number, end: number) => MessageRecord | number;

/**
 * Maximum number of bytes buffered for a preview. The server accepts messages of up to 64 MiB, all of which may be
 * headers.
 */
const maxPreviewBytes = 2 * limits.record + limits.entryName;
const checksumSize = 8;

/**
 * Creates a reader for consecutive records of a verified archive. It accepts slices of any size. Erased records and
 * tombstones in V1 keep their flag bits in the sequence, which makes it greater than that of any message.
 *
 * @param onRecord Receives each record. A record within a slice that is a `Buffer` refers to that same object. The
 * bytes of any other record are valid only during the call.
 */
export function createRecordReader(
  format: ArchiveFormat,
  extent: RecordExtent,
  onRecord: (record: MessageRecord) => void,
): ItemReader {
  const [parse, trailerSize] = format === 'v1' ? [parseBlockRecord, checksumSize] : [parseEntry, 0];
  const isPreview = extent === 'preview';
  const readRecord = (bytes: Uint8Array, start: number, end: number): number => {
    const buffer = Buffer.isBuffer(bytes) ? bytes : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
    const record = parse(buffer, start, end);
    if (typeof record === 'number') return -record;
    const requiredEnd = isPreview ? record.end - Math.max(0, record.bodySize - mostShownOfBody) : record.end;
    if (end < requiredEnd) return start - requiredEnd;
    const size = record.end + trailerSize - start;
    onRecord(record);
    return size;
  };
  return new ItemReader(readRecord, isPreview ? maxPreviewBytes : limits.message);
}

/**
 * Parses a V1 record: length, sequence, timestamp, subject length, subject, optional header length and headers, body,
 * checksum.
 */
const parseBlockRecord: RecordParser = (bytes, start, end) => {
  const subjectOffset = 22;
  if (end - start < subjectOffset) return subjectOffset;
  const lengthField = readUint32(bytes, start);
  const hasHeaders = lengthField >>> 31 === 1;
  const record = new MessageRecord(bytes);
  record.subjectAt = start + subjectOffset;
  record.subjectSize = bytes[start + 20]! | (bytes[start + 21]! << 8);
  record.headersAt = record.subjectAt + record.subjectSize + (hasHeaders ? 4 : 0);
  if (end < record.headersAt) return record.headersAt - start;
  record.headersSize = hasHeaders ? readUint32(bytes, record.headersAt - 4) : 0;
  record.bodySize = start + (lengthField & 0x7fff_ffff) - checksumSize - record.headersAt - record.headersSize;
  if (record.bodySize < 0) throw archiveDamagedError('a record is too short for its contents');
  record.seqLow = readUint32(bytes, start + 4);
  record.seqHigh = readUint32(bytes, start + 8);
  record.timeLow = readUint32(bytes, start + 12);
  record.timeHigh = readUint32(bytes, start + 16);
  return record;
};

const varints = new VarintReader();

/**
 * Parses a V2 entry: subject length, timestamp, sequence, header length and body length, followed by the subject,
 * headers and body.
 */
const parseEntry: RecordParser = (bytes, start, end) => {
  varints.setInput(bytes, start, end);
  const minRequiredBytes = end - start + 1;
  const record = new MessageRecord(bytes);
  if (!varints.read()) return minRequiredBytes;
  record.subjectSize = varints.number;
  if (!varints.read()) return minRequiredBytes;
  // Undo the zigzag encoding: shift right by one, and invert all bits if the lowest was set.
  const sign = -(varints.low & 1);
  record.timeLow = (((varints.low >>> 1) | (varints.high << 31)) ^ sign) >>> 0;
  record.timeHigh = ((varints.high >>> 1) ^ sign) >>> 0;
  if (!varints.read()) return minRequiredBytes;
  record.seqHigh = varints.high;
  record.seqLow = varints.low;
  if (!varints.read()) return minRequiredBytes;
  record.headersSize = varints.number;
  if (!varints.read()) return minRequiredBytes;
  record.bodySize = varints.number;
  record.subjectAt = varints.position;
  record.headersAt = record.subjectAt + record.subjectSize;
  return record;
};
