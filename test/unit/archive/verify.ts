import type { VerifierOptions } from '../../../src/engine/archive/bytes/verifierOptions';
import { createArchiveVerifier } from '../../../src/engine/archive/open';
import type { ArchiveSummary } from '../../../src/engine/model';

/** Feeds a whole archive to a verifier, in slices of `slice` bytes. */
export function verify(
  archive: Uint8Array,
  options: VerifierOptions & { slice?: number } = {},
): Promise<ArchiveSummary> {
  const { slice = Math.max(1, archive.length), ...verifierOptions } = options;
  return new Promise((resolve) => {
    const verifier = createArchiveVerifier(verifierOptions);
    for (let at = 0; at < archive.length; at += slice) verifier.write(archive.subarray(at, at + slice));
    resolve(verifier.end());
  });
}

/** Verifies an archive and returns the error code, or undefined if it is valid. */
export async function getVerificationErrorCode(archive: Uint8Array, stream?: string): Promise<string | undefined> {
  try {
    await verify(archive, stream === undefined ? {} : { stream });
    return undefined;
  } catch (error) {
    return (error as { code: string }).code;
  }
}
