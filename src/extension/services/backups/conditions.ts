import { basename, dirname } from 'node:path';
import {
  backupSetFolderOf,
  type AssessedBackup,
  type BackupSource,
  type Gap,
  type SetHealth,
  type SetReader,
  type SetSummary,
  type SourceStream,
} from '../../../engine';
import { inParallel } from '../../../engine/helpers';
import { describeTime } from '../../ui/format';
import { t } from '../../ui/l10n';
import type { BackupContents } from './listedBackup';
import { maxConcurrentFileChecks, type Condition, type VerificationResultCache } from './verifications';

const verifiedAtBackup: Condition = {
  state: 'verified',
  reason: t('Fully verified during the backup.'),
};

const notVerified: Condition = { state: 'notVerified', reason: t('Not verified since this window opened.') };

const archivedCondition: Condition = {
  state: 'archived',
  reason: t("It is in an archive storage class. Thaw its objects in the service's console before you restore it."),
};
/** Maximum number of problems in a tooltip. */
const maxReasons = 3;

/**
 * Determines whether backups and their streams are verified, unverified or damaged. For a backup set, the condition is
 * derived from the catalog's assessment.
 */
export class BackupConditions {
  /** @param verifications Cached verification results of backups that are not sets. */
  constructor(
    private readonly verifications: VerificationResultCache,
    private readonly sets: SetReader,
  ) {}

  async readOverallCondition(found: AssessedBackup): Promise<Condition> {
    if (found.kind === 'damaged') {
      const { code, message } = found.problem;
      if (code === 'archived') return archivedCondition;
      return { state: code === 'limitExceeded' ? 'notVerified' : 'damaged', reason: message };
    }
    if (found.kind !== 'set') return (await this.verifications.find(found.path)) ?? notVerified;
    const condition = withGaps(toSetCondition(found.health, found.summary), found.gaps);
    if (!found.summary.isIncomplete && found.gaps.length === 0) return condition;
    const reason = condition.state === 'verified' ? t('Intact but incomplete.') : condition.reason;
    return { ...condition, reason, isIncomplete: true };
  }

  /** Returns the condition of each stream in a backup, and any problem that is not specific to one stream. */
  async readContentConditions(source: BackupSource): Promise<Pick<BackupContents, 'conditions' | 'whole'>> {
    const { kind, path, manifest, problem } = source;
    const health = manifest && (await this.sets.healthOf(backupSetFolderOf(source), manifest));
    const gaps = manifest === undefined ? [] : await this.sets.gapsOf(backupSetFolderOf(source), manifest);
    const conditions = new Map(
      await inParallel(source.streams, maxConcurrentFileChecks, async (stream) => {
        const ownGaps = gaps.filter((gap) => gap.stream === stream.name);
        return [streamLocationOf(stream), withGaps(await this.readStreamCondition(stream, health), ownGaps)] as const;
      }),
    );
    const whole =
      problem?.message ??
      (kind === 'set' ? health?.damage.get(undefined)?.[0] : (await this.verifications.find(path))?.outside);
    return { conditions, ...(whole === undefined ? {} : { whole }) };
  }

  /** @param health Health of the stream's set. Undefined without a manifest. */
  private async readStreamCondition(stream: SourceStream, health: SetHealth | undefined): Promise<Condition> {
    if (stream.problem?.code === 'archived' || health?.archived.has(stream.name)) return archivedCondition;
    if (stream.problem !== undefined) return { state: 'damaged', reason: stream.problem.message };
    const streamLocation = streamLocationOf(stream);
    if (health === undefined) return (await this.verifications.find(streamLocation)) ?? notVerified;
    const problems = health.damage.get(stream.name);
    const time = health.verifiedAt.get(streamLocation);
    const reason = health.unverified.get(streamLocation);
    if (problems !== undefined) return damagedCondition(problems);
    if (time !== undefined) return verifiedCondition(time);
    if (reason !== undefined) return { state: 'notVerified', reason };
    return stream.manifestEntry?.verified === true ? verifiedAtBackup : notVerified;
  }
}

function toSetCondition(
  { damage, unverified, verifiedAt, archived }: SetHealth,
  { verified, outcomes }: SetSummary,
): Condition {
  if (damage.size > 0) return damagedCondition([...damage.values()].flat());
  if (archived.size > 0) return archivedCondition;
  const [firstUnverified] = unverified;
  if (firstUnverified !== undefined)
    return { state: 'notVerified', reason: `${archiveLocationOf(firstUnverified[0])}: ${firstUnverified[1]}` };
  if (verifiedAt.size > 0 && verifiedAt.size >= outcomes.backedUp)
    return verifiedCondition([...verifiedAt.values()].reduce((a, b) => Math.min(a, b)));
  return outcomes.backedUp === 0 || verified < outcomes.backedUp ? notVerified : verifiedAtBackup;
}

/** Returns the path that identifies a stream's data. One folder can hold several archives. */
export function streamLocationOf({ archivePath, folder }: SourceStream): string {
  return archivePath ?? folder;
}

/**
 * Returns the condition of a verified backup.
 *
 * @param time Verification time in milliseconds since the Unix epoch.
 */
export function verifiedCondition(time: number): Condition {
  return { state: 'verified', reason: t('Fully verified at {0}.', describeTime(time)) };
}

function withGaps(condition: Condition, gaps: readonly Gap[]): Condition {
  return gaps.length === 0 ? condition : { ...condition, gaps: gaps.map(({ problem }) => problem) };
}

function damagedCondition(reasons: readonly string[]): Condition {
  const more = reasons.length > maxReasons ? [t('Additional problems: {0}', reasons.length - maxReasons)] : [];
  return { state: 'damaged', reason: [...reasons.slice(0, maxReasons), ...more].join('\n') };
}

/** Returns the last two segments of an archive's path: the stream's folder and the file. */
function archiveLocationOf(archive: string): string {
  return `${basename(dirname(archive))}/${basename(archive)}`;
}
