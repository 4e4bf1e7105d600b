import { GetObjectCommand, type GetObjectCommandInput, type GetObjectOutput, type S3Client } from '@aws-sdk/client-s3';
import { createHash, type Hash } from 'node:crypto';
import { open, type FileHandle } from 'node:fs/promises';
import type { Readable } from 'node:stream';
import { withFileErrors } from '../../disk/fileError';
import { exclusiveCreateFlags, privateFileMode } from '../../disk/privateFile';
import { createTemporaryPath } from '../../disk/replaceFile';
import { removeWithRetry, renameWithRetry } from '../../disk/retryWhileFileBusy';
import { BackupError } from '../../errors';
import type { TransferredFile } from '../storage';
import { createArchivedError } from './archivedObjects';
import { InvalidReplyError, serviceCodeOf, statusOf, type S3Action } from './diagnoseFailure';
import { statObject } from './listObjects';
import { ChecksumCheck, versionOf } from './objectChecksum';
import type { S3Call } from './s3Bucket';

/** Bytes that a failed attempt must have added to restart the count of attempts. */
const minProgressBytes = 1024 * 1024;
const maxShortDownloads = 3;

type Reply = GetObjectOutput & { body: Readable };

export function readObject(call: S3Call, maxBytes: number): Promise<Uint8Array> {
  const check = new ChecksumCheck(() => call.bucket.usesTls());
  const assertWithinLimit = (size: number) => {
    if (size <= maxBytes) return;
    const text = `${call.path} is too large: it is ${size} bytes, but the limit for this kind of file is ${maxBytes} bytes.`;
    throw new BackupError('limitExceeded', text);
  };
  return call.bucket.request(call, actionOf(call), (client) =>
    withObject(client, call, {}, async (reply) => {
      assertWithinLimit(reply.ContentLength ?? 0);
      const chunks: Buffer[] = [];
      let size = 0;
      for await (const chunk of reply.body as AsyncIterable<Buffer>) {
        assertWithinLimit((size += chunk.length));
        chunks.push(chunk);
      }
      const bytes = Buffer.concat(chunks);
      await check.assertIntact(reply, createHash('md5').update(bytes).digest('hex'));
      return bytes;
    }),
  );
}

/** Downloads an object. After an interruption it continues at the same byte, unless the object has been replaced. */
export async function downloadObject(
  call: S3Call,
  localFile: string,
  onProgress: (bytes: number) => void,
): Promise<TransferredFile> {
  const check = new ChecksumCheck(() => call.bucket.usesTls());
  const file = await PartialDownload.create(localFile);
  /** The reply that the file began with. */
  let first: Reply | undefined;
  let furthest = 0;
  const receive = async (reply: Reply) => {
    if (first === undefined || reply.ContentRange === undefined) {
      first = reply;
      await file.restart(ChecksumCheck.expectedOf(reply) !== undefined);
    } else if (reply.ETag !== first.ETag || !reply.ContentRange.startsWith(`bytes ${file.size}-`)) {
      first = undefined;
      throw new InvalidReplyError('the service sent another range than was requested');
    }
    const whole = first;
    for await (const chunk of reply.body as AsyncIterable<Buffer>) {
      await file.append(chunk);
      onProgress(file.size);
    }
    if (file.size !== (whole.ContentLength ?? file.size)) throw new InvalidReplyError('the download is incomplete');
    first = undefined;
    const { md5, sha256 } = file.digest();
    if (md5 !== undefined) await check.assertIntact(whole, md5);
    return { size: file.size, version: versionOf(whole.ETag), sha256, isChecked: md5 !== undefined };
  };
  const attempt = async (client: S3Client) => {
    if (first?.ETag === undefined || file.size >= (first.ContentLength ?? 0)) first = undefined;
    const range = first === undefined ? {} : { Range: `bytes=${file.size}-`, IfMatch: first.ETag };
    return await withObject(client, call, range, receive).catch((error: unknown) => {
      if (statusOf(error) !== 412 && statusOf(error) !== 416) throw error;
      first = undefined;
      throw new InvalidReplyError('the object was replaced during the download');
    });
  };
  const hasProgressed = () => {
    if (file.size < furthest + minProgressBytes) return false;
    furthest = file.size;
    return true;
  };
  try {
    for (let count = 0; count < maxShortDownloads; count++) {
      const { isChecked, ...result } = await call.bucket.request(call, actionOf(call), attempt, hasProgressed);
      // Without an MD5, only the listed size reveals a proxy that shortened both the body and its stated length.
      const listed = isChecked ? undefined : (call.version?.file ?? (await statObject(call)));
      if (listed?.version === result.version && listed.size !== result.size) continue;
      await file.commit();
      return result;
    }
    const text = `Could not read ${call.path}: the received data does not have the size of the object. Check the network and any proxy.`;
    throw new BackupError('storageUnavailable', text);
  } catch (error) {
    await file.discard();
    throw error;
  }
}

/** Requests an object and passes the reply to `consume`. Closes the connection if the body is not read to its end. */
async function withObject<T>(
  client: S3Client,
  call: S3Call,
  range: Pick<GetObjectCommandInput, 'Range' | 'IfMatch'>,
  consume: (reply: Reply) => Promise<T>,
): Promise<T> {
  const { bucket, key, path, signal, version } = call;
  const command = new GetObjectCommand({ Bucket: bucket.name, Key: key, VersionId: version?.id, ...range });
  const reply = await client.send(command, { abortSignal: signal }).catch((error: unknown) => {
    const code = serviceCodeOf(error);
    if (code === 'InvalidObjectState') throw createArchivedError(call, error);
    // Any other 404 comes from a missing bucket, or from something that is not S3.
    throw code === 'NoSuchKey' || code === 'NoSuchVersion' ? createMissingError(path) : error;
  });
  const body = reply.Body as Readable;
  try {
    if (reply.ETag === undefined) throw new InvalidReplyError('the reply is not an S3 object');
    // SeaweedFS serves a folder as an empty object with an empty ETag.
    if (reply.ETag === '""' && reply.ContentLength === 0) throw createMissingError(path);
    if (
      version !== undefined &&
      (reply.VersionId ?? 'null') !== version.id &&
      versionOf(reply.ETag) !== version.file.version
    )
      throw new InvalidReplyError('the service sent another version than was requested');
    return await consume({ ...reply, body });
  } finally {
    if (!body.readableEnded) body.destroy();
  }
}

function actionOf({ version }: S3Call): S3Action {
  return version === undefined ? 'GetObject' : 'GetObjectVersion';
}

export function createMissingError(path: string): BackupError {
  const text = `Could not read the file (${path}): it does not exist. Check the path; it may have been moved or deleted.`;
  return new BackupError('fileAccess', text);
}

const writeBytes = 1024 * 1024;

/** A file that is being downloaded under a temporary name, with the hashes of its content. */
class PartialDownload {
  /** Number of bytes appended, including those that are still buffered. */
  size = 0;
  private sha256 = createHash('sha256');
  private md5: Hash | undefined;
  private chunks: Buffer[] = [];
  private writtenBytes = 0;

  private constructor(
    private readonly path: string,
    private readonly temporaryPath: string,
    private readonly file: FileHandle,
  ) {}

  static async create(path: string): Promise<PartialDownload> {
    const temporaryPath = createTemporaryPath(path);
    const file = await withFileErrors('write the file', path, () =>
      open(temporaryPath, exclusiveCreateFlags, privateFileMode),
    );
    return new PartialDownload(path, temporaryPath, file);
  }

  /** Empties the file. */
  async restart(computesMd5: boolean): Promise<void> {
    if (this.writtenBytes > 0) await withFileErrors('write the file', this.path, () => this.file.truncate(0));
    [this.size, this.writtenBytes, this.chunks] = [0, 0, []];
    [this.sha256, this.md5] = [createHash('sha256'), computesMd5 ? createHash('md5') : undefined];
  }

  async append(chunk: Buffer): Promise<void> {
    this.sha256.update(chunk);
    this.md5?.update(chunk);
    this.chunks.push(chunk);
    this.size += chunk.length;
    if (this.size - this.writtenBytes >= writeBytes)
      await withFileErrors('write the file', this.path, () => this.write());
  }

  /** Returns the hashes in lowercase hex. Nothing may be appended afterward. */
  digest(): { sha256: string; md5: string | undefined } {
    return { sha256: this.sha256.digest('hex'), md5: this.md5?.digest('hex') };
  }

  /** Flushes the file to disk and gives it its final name. */
  async commit(): Promise<void> {
    await withFileErrors('write the file', this.path, async () => {
      await this.write();
      await this.file.sync();
      await this.file.close();
      await renameWithRetry(this.temporaryPath, this.path);
    });
  }

  async discard(): Promise<void> {
    await this.file.close();
    await removeWithRetry(this.temporaryPath, { force: true });
  }

  private async write(): Promise<void> {
    let chunks = this.chunks.splice(0);
    while (this.writtenBytes < this.size) {
      const { bytesWritten } = await this.file.writev(chunks, this.writtenBytes);
      this.writtenBytes += bytesWritten;
      // On a nearly full disk, a write can be partial without reporting an error.
      if (this.writtenBytes < this.size) chunks = [Buffer.concat(chunks).subarray(bytesWritten)];
    }
  }
}
