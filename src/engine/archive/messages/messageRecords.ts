import { mostShownOfBody } from '../../results/messageResults';
import type { ArchiveFormat } from '../../model';
import { archiveDamagedError } from '../bytes/archiveErrors';
import { ItemReader } from '../bytes/itemReader';
import { limits } from '../bytes/limits';
import { VarintReader } from '../bytes/varint';

/** A message in an archive, with its parts as offsets into `bytes`. A preview lacks the end of a long body. */
export interface MessageRecord {
  bytes: Buffer;
  seq: bigint;
  nanoseconds: bigint;
  subjectAt: number;
  subjectSize: number;
  headersAt: number;
  headersSize: number;
  bodySize: number;
  /** Size of the entire record in the archive, in bytes. */
  size: number;
}

/** Parses a record header. Returns the record, or the number of bytes needed to locate its parts. */
type RecordHeaderParser = (bytes: Buffer) => MessageRecord | number;

/**
 * Maximum number of bytes buffered per record. The server accepts messages of up to 64 MiB, all of which may be
 * headers.
 */
const maxBufferedBytes = 2 * limits.record + limits.entryName;

/** How much of each record a reader delivers: the subject, headers and start of the body, or everything. */
export type RecordExtent = 'preview' | 'complete';

/**
 * Creates a reader for the records of one section of a verified archive. It accepts slices of any size. Erased records
 * and tombstones in V1 keep their flag bits in the sequence, which makes it greater than that of any message.
 *
 * @param onRecord Receives each record. Its bytes are valid only during the call.
 */
export function createRecordReader(
  format: ArchiveFormat,
  extent: RecordExtent,
  onRecord: (record: MessageRecord) => void,
): ItemReader {
  const parseHeader = format === 'v1' ? readBlockRecord : readEntry;
  const [maxBodyBytes, maxBytes] =
    extent === 'preview' ? [mostShownOfBody, maxBufferedBytes] : [Infinity, limits.message];
  return new ItemReader((bytes, start, end) => {
    const record = parseHeader(Buffer.from(bytes.buffer, bytes.byteOffset + start, end - start));
    if (typeof record === 'number') return -record;
    const requiredBytes = record.headersAt + record.headersSize + Math.min(record.bodySize, maxBodyBytes);
    if (end - start < requiredBytes) return -requiredBytes;
    onRecord(record);
    return record.size;
  }, maxBytes);
}

/**
 * Parses a V1 record: length, sequence, timestamp, subject length, subject, optional header length and headers, body,
 * checksum.
 */
const readBlockRecord: RecordHeaderParser = (bytes) => {
  const [subjectAt, checksumSize] = [22, 8];
  if (bytes.length < subjectAt) return subjectAt;
  const lengthField = bytes.readUInt32LE(0);
  const [hasHeaders, size] = [lengthField >>> 31 === 1, lengthField & 0x7fff_ffff];
  const subjectSize = bytes.readUInt16LE(20);
  const headersAt = subjectAt + subjectSize + (hasHeaders ? 4 : 0);
  if (bytes.length < headersAt) return headersAt;
  const headersSize = hasHeaders ? bytes.readUInt32LE(headersAt - 4) : 0;
  const bodySize = size - headersAt - headersSize - checksumSize;
  if (bodySize < 0) throw archiveDamagedError('a record is too short for its contents');
  const [seq, nanoseconds] = [bytes.readBigUInt64LE(4), bytes.readBigInt64LE(12)];
  return { bytes, seq, nanoseconds, subjectAt, subjectSize, headersAt, headersSize, bodySize, size };
};

/**
 * Parses a V2 entry: subject length, timestamp, sequence, header length and body length, followed by the subject,
 * headers and body.
 */
const readEntry: RecordHeaderParser = (bytes) => {
  const varints = new VarintReader().setInput(bytes, 0, bytes.length);
  const minRequiredBytes = bytes.length + 1;
  if (!varints.read()) return minRequiredBytes;
  const subjectSize = varints.number;
  if (!varints.read()) return minRequiredBytes;
  const nanoseconds = varints.signed;
  if (!varints.read()) return minRequiredBytes;
  const seq = varints.bigint;
  if (!varints.read()) return minRequiredBytes;
  const headersSize = varints.number;
  if (!varints.read()) return minRequiredBytes;
  const { number: bodySize, position: subjectAt } = varints;
  const headersAt = subjectAt + subjectSize;
  const size = headersAt + headersSize + bodySize;
  return { bytes, seq, nanoseconds, subjectAt, subjectSize, headersAt, headersSize, bodySize, size };
};

/** Returns a view of the record's subject, which need not be valid UTF-8. */
export function subjectBytesOf({ bytes, subjectAt, subjectSize }: MessageRecord): Buffer {
  return bytes.subarray(subjectAt, subjectAt + subjectSize);
}

/** Returns a view of the record's headers, which is empty if the message has none. */
export function headersOf({ bytes, headersAt, headersSize }: MessageRecord): Buffer {
  return bytes.subarray(headersAt, headersAt + headersSize);
}

/** Returns a view of the record's body. */
export function bodyOf({ bytes, headersAt, headersSize, bodySize }: MessageRecord): Buffer {
  return bytes.subarray(headersAt + headersSize, headersAt + headersSize + bodySize);
}
