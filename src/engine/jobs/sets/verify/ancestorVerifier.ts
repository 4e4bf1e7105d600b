import { dirname } from 'node:path';
import type { ChainLink, SourceStream } from '../../../backupSet/read/source';
import type { VerificationLog } from '../../../catalog/logs/verificationLog';
import { isCancelled, toBackupError, type BackupError } from '../../../errors';
import { groupBy } from '../../../util/groupBy';
import { pathInSetOf, recordLinkFailure } from '../../source/combineChain';

interface AncestorProblem {
  link: ChainLink;
  error: BackupError;
}

/** Verifies the archives that increments need, and records the results in the sets that have those archives. */
export class AncestorVerifier {
  private readonly intact: { link: ChainLink; isDecrypted: boolean }[] = [];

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
      const { archivePath, archiveBytes, sha256 } = link;
      const archive = { name, folder: dirname(archivePath), archivePath, archiveBytes, sha256, missingConsumers: [] };
      try {
        await verify({ ...archive, ...(config && { config }) }, bytesDone);
        this.intact.push({ link, isDecrypted: true });
      } catch (thrown) {
        const error = toBackupError(thrown);
        if (isCancelled(error) || error.code === 'changedMeanwhile') throw error;
        if (error.code === 'keyRequired' && !this.hasKeys) this.intact.push({ link, isDecrypted: false });
        else problems.push({ link, error: await recordLinkFailure(link, error, this.log) });
      }
      bytesDone += archiveBytes;
    }
    return problems;
  }

  /** Records the archives that were intact, with one write for each set. Never throws. */
  async recordIntactArchives(): Promise<void> {
    for (const [set, archives] of groupBy(this.intact, ({ link }) => link.set)) {
      // A matching hash does not rule out the damage that a verification with the private key found.
      const failures = await this.log.read(set, 'failures').catch(() => undefined);
      const hasFailed = (file: string) => failures?.some((each) => each.file === file && !each.isOutdated) ?? true;
      const confirmed = archives.filter(({ link, isDecrypted }) => isDecrypted || !hasFailed(pathInSetOf(link)));
      await this.log.record(
        set,
        confirmed.map(({ link }) => ({ file: pathInSetOf(link) })),
      );
    }
  }
}
