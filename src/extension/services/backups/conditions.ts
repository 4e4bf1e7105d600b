import { basename, dirname } from 'node:path';
import {
  assessSet,
  backupSetFolderOf,
  findChainProblems,
  type BackupSource,
  type CatalogReader,
  type FoundBackup,
  type Gap,
  type SetChanges,
  type SetHealth,
  type SetSummary,
  type SourceStream,
} from '../../../engine';
import { inParallel } from '../../../engine/helpers';
import { describeTime } from '../../ui/format';
import { t } from '../../ui/l10n';
import type { ListedBackup, OpenedBackup } from './listedBackup';
import { noChanges, type SetChecks } from './setChecks';
import { maxConcurrentFileChecks, type Condition, type VerificationResultCache } from './verifications';

const verifiedAtBackup: Condition = {
  state: 'verified',
  reason: t('Fully verified during the backup.'),
};

const notVerified: Condition = { state: 'notVerified', reason: t('Not verified since this window opened.') };

/** Maximum number of problems in a tooltip. */
const maxReasons = 3;

/**
 * Determines whether backups and their streams are verified, unverified or damaged. For a backup set, the condition is
 * derived from the catalog's assessment.
 */
export class BackupConditions {
  private readonly healthBySet = new Map<string, { changes: SetChanges; health: Promise<SetHealth> }>();
  private readonly gapsByFolder = new Map<string, Promise<Gap[]>>();

  /** @param verifications Cached verification results of backups that are not sets. */
  constructor(
    private readonly verifications: VerificationResultCache,
    private readonly checks: Pick<SetChecks, 'of'>,
    private readonly catalog: CatalogReader,
  ) {}

  /** Discards cached assessments, so that stored verifications are read again. */
  clearCache(): void {
    this.healthBySet.clear();
    this.gapsByFolder.clear();
  }

  async readOverallCondition(found: FoundBackup): Promise<Condition> {
    if (found.kind === 'damaged') {
      const { code, message } = found.problem;
      return { state: code === 'limitExceeded' ? 'notVerified' : 'damaged', reason: message };
    }
    if (found.kind !== 'set') return (await this.verifications.find(found.path)) ?? notVerified;
    const condition = await this.readSetCondition(found.path, found.summary);
    return withGaps(condition, await this.readGaps(found.path, found.summary));
  }

  private async readSetCondition(set: string, { verified, outcomes }: SetSummary): Promise<Condition> {
    const { damage, unverified, verifiedAt } = await this.healthOf(set);
    if (damage.size > 0) return damagedCondition([...damage.values()].flat());
    const [firstUnverified] = unverified;
    if (firstUnverified !== undefined)
      return { state: 'notVerified', reason: `${archiveLocationOf(firstUnverified[0])}: ${firstUnverified[1]}` };
    if (verifiedAt.size > 0 && verifiedAt.size >= outcomes.backedUp) {
      return verifiedCondition([...verifiedAt.values()].reduce((a, b) => Math.min(a, b)));
    }
    return outcomes.backedUp === 0 || verified < outcomes.backedUp ? notVerified : verifiedAtBackup;
  }

  /** Marks the sets of a listing as damaged whose increments need a set that is damaged or missing. */
  async withChainProblems(listed: readonly ListedBackup[]): Promise<ListedBackup[]> {
    const intactSets = new Set<string>();
    const keyOf = (set: string, started: string) => `${dirname(set)} ${started}`;
    const conditions = new Map<ListedBackup, Condition>();
    for (const backup of listed.toSorted((a, b) => a.time - b.time)) {
      if (backup.kind !== 'set' || backup.condition.state === 'damaged') continue;
      const { path, summary } = backup;
      // Read the manifests only if there is a doubt. The damage in a parent's set may concern another stream.
      if ((summary.increments?.parents ?? []).every((started) => intactSets.has(keyOf(path, started)))) {
        intactSets.add(keyOf(path, summary.started));
        continue;
      }
      const problems = await findChainProblems(path, (set) => this.healthOf(set)).catch(() => undefined);
      if (problems !== undefined && problems.size > 0) conditions.set(backup, damagedCondition([...problems.values()]));
    }
    return listed.map((backup) => ({ ...backup, condition: conditions.get(backup) ?? backup.condition }));
  }

  /** Returns the condition of each stream in a backup, and any problem that is not specific to one stream. */
  async readContentConditions(source: BackupSource): Promise<Pick<OpenedBackup, 'conditions' | 'whole'>> {
    const hasIncrements = source.streams.some(({ manifestEntry }) => manifestEntry?.increment !== undefined);
    const chainProblems = hasIncrements
      ? await findChainProblems(backupSetFolderOf(source), (set) => this.healthOf(set))
      : undefined;
    const gaps = source.manifest === undefined ? [] : await this.readGaps(backupSetFolderOf(source), source.manifest);
    const conditions = new Map(
      await inParallel(source.streams, maxConcurrentFileChecks, async (stream) => {
        const problem = chainProblems?.get(stream.name);
        const condition =
          problem === undefined ? await this.readStreamCondition(source, stream) : damagedCondition([problem]);
        const ownGaps = gaps.filter((gap) => gap.stream === stream.name);
        return [streamLocationOf(stream), withGaps(condition, ownGaps)] as const;
      }),
    );
    const whole = await this.findNonStreamProblem(source);
    return { conditions, ...(whole === undefined ? {} : { whole }) };
  }

  private async readStreamCondition(source: BackupSource, stream: SourceStream): Promise<Condition> {
    if (stream.problem !== undefined) return { state: 'damaged', reason: stream.problem.message };
    const streamLocation = streamLocationOf(stream);
    if (source.manifest === undefined) return (await this.verifications.find(streamLocation)) ?? notVerified;
    const { damage, unverified, verifiedAt } = await this.healthOf(backupSetFolderOf(source));
    const problems = damage.get(stream.name);
    const time = verifiedAt.get(streamLocation);
    const reason = unverified.get(streamLocation);
    if (problems !== undefined) return damagedCondition(problems);
    if (time !== undefined) return verifiedCondition(time);
    if (reason !== undefined) return { state: 'notVerified', reason };
    return stream.manifestEntry?.verified === true ? verifiedAtBackup : notVerified;
  }

  /** Returns the first problem of a backup that is not specific to one of its streams. */
  private async findNonStreamProblem({ kind, path, problem }: BackupSource): Promise<string | undefined> {
    if (problem !== undefined) return problem.message;
    if (kind === 'set') return (await this.healthOf(path)).damage.get(undefined)?.[0];
    return (await this.verifications.find(path))?.outside;
  }

  private async readGaps(set: string, { context, started }: Pick<SetSummary, 'context' | 'started'>): Promise<Gap[]> {
    const folder = dirname(set);
    const gaps = this.gapsByFolder.get(folder) ?? this.catalog.verifications.gaps.read(folder);
    this.gapsByFolder.set(folder, gaps);
    return (await gaps).filter((gap) => gap.context === context && gap.started === Date.parse(started));
  }

  private healthOf(set: string): Promise<SetHealth> {
    const changes = this.checks.of(set) ?? noChanges;
    const cached = this.healthBySet.get(set);
    if (cached?.changes === changes) return cached.health;
    const health = this.catalog.verifications.read(set).then((results) => assessSet(set, changes, results));
    this.healthBySet.set(set, { changes, health });
    return health;
  }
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
