import { dirname } from 'node:path';
import type { ChainLink, SourceStream } from '../../backupSet/read/source';
import type { VerificationLog } from '../../catalog/verificationLog';
import { isCancelled, toBackupError, type BackupError } from '../../errors';
import { pathInSetOf, recordLinkFailure } from '../run/mergeChain';

export interface AncestorProblem {
  link: ChainLink;
  error: BackupError;
}

/** Verifies the archives that increments need, and records the results in the sets that have those archives. */
export class AncestorVerifier {
  private readonly intactFiles = new Map<string, { file: string }[]>();

  /** @param hasKeys Whether a private key is available. Without one, a matching hash is enough. */
  constructor(
    private readonly log: VerificationLog,
    private readonly hasKeys: boolean,
  ) {}

  /**
   * Returns the problems of a stream's ancestors.
   *
   * @param verify Verifies one archive. `bytesDone` is the size of the ancestors before it.
   * @throws BackupError `cancelled`, `changedMeanwhile`
   */
  async verify(
    { name, config, ancestors = [] }: SourceStream,
    verify: (archive: SourceStream, bytesDone: number) => Promise<unknown>,
  ): Promise<AncestorProblem[]> {
    const problems: AncestorProblem[] = [];
    let bytesDone = 0;
    for (const link of ancestors) {
      const { set, archivePath, archiveBytes, sha256 } = link;
      const archive = { name, folder: dirname(archivePath), archivePath, archiveBytes, sha256, missingConsumers: [] };
      try {
        await verify({ ...archive, ...(config && { config }) }, bytesDone);
        this.intactFiles
          .set(set, this.intactFiles.get(set) ?? [])
          .get(set)
          ?.push({ file: pathInSetOf(link) });
      } catch (thrown) {
        const error = toBackupError(thrown);
        if (isCancelled(error) || error.code === 'changedMeanwhile') throw error;
        if (error.code !== 'keyRequired' || this.hasKeys)
          problems.push({ link, error: await recordLinkFailure(link, error, this.log) });
      }
      bytesDone += archiveBytes;
    }
    return problems;
  }

  /** Records the archives that were intact, with one write for each set. Never throws. */
  async recordIntactArchives(): Promise<void> {
    for (const [set, files] of this.intactFiles) await this.log.record(set, files);
  }
}
