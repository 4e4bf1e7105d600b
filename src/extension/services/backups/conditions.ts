import { basename, dirname } from 'node:path';
import { setFolderOf, type BackupSource, type ChangedFile, type FoundBackup, type SourceStream } from '../../../engine';
import { t } from '../../ui/l10n';
import type { SetChecks } from './setChecks';
import type { Condition, Verifications } from './verifications';

const verifiedAtBackup: Condition = {
  state: 'verified',
  reason: t('Verified to the last record while it was backed up.'),
};

const notVerified: Condition = { state: 'notVerified', reason: t('Not verified since this window opened.') };

/**
 * Says what is known of backups and of the streams in them. Both are told from the same: what was found by verifying, and what
 * changed on the disk since. So a set is damaged if a stream of it is, and verified if all are.
 */
export class Conditions {
  constructor(
    private readonly verifications: Verifications,
    private readonly checks: SetChecks,
  ) {}

  async ofWhole(found: FoundBackup): Promise<Condition> {
    if (found.kind === 'damaged') return { state: 'damaged', reason: found.problem.message };
    const remembered = await this.verifications.find(found.path);
    if (found.kind !== 'set') return remembered ?? notVerified;
    const { problems = [], unproved } = this.checks.of(found.path) ?? {};
    if (problems.length > 0) return damagedBy(problems);
    const archives = await this.verifications.below(found.path);
    const bad = [...archives.values()].filter(({ state }) => state === 'damaged');
    if (bad.length > 0) return damaged(bad.map(({ reason }) => reason));
    if (remembered !== undefined) return remembered;
    const { verified, outcomes } = found.summary;
    if (outcomes.backedUp === 0 || (unproved === undefined && verified < outcomes.backedUp)) return notVerified;
    const open = [...(unproved ?? [])].find(([path]) => archives.get(path)?.state !== 'verified');
    return open === undefined ? verifiedAtBackup : { state: 'notVerified', reason: `${placeIn(open[0])}: ${open[1]}` };
  }

  async ofStream(source: BackupSource, stream: SourceStream): Promise<Condition> {
    if (stream.problem !== undefined) return { state: 'damaged', reason: stream.problem.message };
    const { byStream, unproved } = this.checks.of(setFolderOf(source)) ?? {};
    const own = byStream?.get(stream.name);
    if (own !== undefined) return damagedBy(own);
    const found = await this.verifications.find(placeOf(stream));
    if (found !== undefined) return found;
    const reason = unproved?.get(placeOf(stream));
    if (reason !== undefined) return { state: 'notVerified', reason };
    return stream.manifestEntry?.verified === true ? verifiedAtBackup : notVerified;
  }

  /** What is wrong with a backup beyond its streams, if anything. */
  async outside({ path, problem }: BackupSource): Promise<string | undefined> {
    if (problem !== undefined) return problem.message;
    const { problems = [] } = this.checks.of(path) ?? {};
    const outside = problems.find(({ stream }) => stream === undefined);
    if (outside !== undefined) return outside.problem.message;
    return problems.length > 0 ? undefined : await this.verifications.outsideOf(path);
  }
}

/** What tells a stream's data from all others: several archives may be in one folder. */
export function placeOf({ archivePath, folder }: SourceStream): string {
  return archivePath ?? folder;
}

function damagedBy(problems: readonly ChangedFile[]): Condition {
  return damaged(problems.map(({ problem }) => problem.message));
}

/** A tooltip has room for the first few. */
function damaged(reasons: readonly string[]): Condition {
  const more = reasons.length > 3 ? [t('And {0} more.', reasons.length - 3)] : [];
  return { state: 'damaged', reason: [...reasons.slice(0, 3), ...more].join('\n') };
}

/** The stream's folder and the file. */
function placeIn(archive: string): string {
  return `${basename(dirname(archive))}/${basename(archive)}`;
}
