import type { GetObjectOutput } from '@aws-sdk/client-s3';
import { InvalidReplyError } from './diagnoseFailure';

/** Name of the metadata that holds the MD5 of an object, in hex. With some kinds of encryption, the ETag does not. */
export const md5MetadataName = 'jetstream-backup-md5';

/** Returns an ETag without its quotes. */
export function versionOf(etag = ''): string {
  return etag.replaceAll('"', '');
}

/** Detects corruption in transit, over the attempts to read one object. */
export class ChecksumCheck {
  private previousMd5: string | undefined;

  /** @param isTransitProtected Resolves to whether TLS protects the replies. */
  constructor(private readonly isTransitProtected: () => Promise<boolean>) {}

  /** Returns the MD5 that the object probably has. The ETag is none after an upload in parts, or with SSE-KMS. */
  static expectedOf({ Metadata, ETag, ServerSideEncryption }: GetObjectOutput): string | undefined {
    const etag = ServerSideEncryption?.startsWith('aws:kms') === true ? '' : versionOf(ETag).toLowerCase();
    return Metadata?.[md5MetadataName] ?? /^[0-9a-f]{32}$/.exec(etag)?.[0];
  }

  /**
   * Throws an {@link InvalidReplyError} if the object should be read again. Two reads that agree overrule an ETag, which
   * may only look like an MD5. Over TLS they also overrule our own checksum, so that the caller finds damage at rest.
   */
  async assertIntact(reply: GetObjectOutput, md5: string): Promise<void> {
    const hasOwnChecksum = reply.Metadata?.[md5MetadataName] !== undefined;
    const isConfirmed = md5 === this.previousMd5 && (!hasOwnChecksum || (await this.isTransitProtected()));
    this.previousMd5 = md5;
    if (md5 === (ChecksumCheck.expectedOf(reply) ?? md5) || isConfirmed) return;
    throw new InvalidReplyError('the received data does not match the checksum of the object');
  }
}
