/** The consumers, settings and messages that a server lacks compared with its backups, although the states of its streams show no loss. */
import { ManifestCache } from '../../backupSet/manifest/manifestCache';
import { listSavedConsumers } from '../../backupSet/manifest/savedConsumers';
import type { Catalog } from '../../catalog/catalog';
import { findRewind } from '../../catalog/judgement/compareStates';
import { listRegularPoints } from '../../catalog/judgement/streamHistory';
import { expectsResets, type LiveAccount } from '../../catalog/liveState';
import { ignoreUnreadable } from '../../catalog/logs/catalogFolder';
import type { DataRestorePoint } from '../../catalog/restorePoint';
import { toLiveSample } from '../../catalog/streamSample';
import { isCancelled, messageOf, skipUnlessCanceled } from '../../errors';
import type { ConnectionSettings, StreamInfo } from '../../model';
import { maxConcurrentApiRequests, type JetStreamApi } from '../../nats/api/jetstreamApi';
import type { NextStep } from '../../nextStep';
import type { StreamRepair } from '../../results/recoveryResults';
import type { Absence } from '../../results/repairResults';
import { mapYielding } from '../../util/async/eventLoopYielder';
import { inParallel } from '../../util/async/inParallel';
import { isStreamSelected, type StreamSelection } from '../../util/streamSelection';
import { countOf, joinFirstNames } from '../../util/text/format';
import { isMqttStream } from '../repairPlan/decideMqttRepair';
import { findFreshStart, hasStartedEmpty, listMissingConsumers } from '../repairPlan/findFreshStart';
import { createConsumerStep } from '../repairPlan/listRepairSteps';
import { FinishedRestores } from '../restore/plan/effects/finishedRestores';
import { listUnfinishedConsumers, mayBeLeftover } from '../restore/plan/partialStreams';
import { planRestore } from '../restore/plan/planRestore';
import { compareSettings } from '../restore/plan/freshStreams';
import { discardRestorePlan } from '../restore/plan/restorePlan';
import type { OperationContext } from '../run/operationContext';
import { openBackup } from '../source/openBackup';

/** Number of a stream's latest backups that are searched for deleted consumers. The last one may have run after the deletion. */
const searchedBackupCount = 2;

/** Finds the durable consumers that the backups of the selected streams have, and the server lacks. */
export class MissingConsumers {
  private readonly manifests = new ManifestCache();
  private readonly failures: Absence[] = [];
  private readonly streams: StreamInfo[];
  private readonly finished: FinishedRestores;

  constructor(
    private readonly api: JetStreamApi,
    private readonly catalog: Catalog,
    private readonly live: LiveAccount,
    selection: StreamSelection,
  ) {
    this.finished = new FinishedRestores(live.deployment, () => catalog.input.log.observations);
    this.streams = [...live.streams].flatMap(([name, info]) => (info && isStreamSelected(name, selection) ? info : []));
  }

  /** Returns the names of the consumers that were lost with a fresh stream, by the stream's name. */
  async findLost(): Promise<Map<string, string[]>> {
    const points = await mapYielding(
      this.streams,
      ({ config }) => findFreshStart(this.catalog, config.name, this.live)?.point ?? [],
    );
    const find = async (point: DataRestorePoint): Promise<[string, string[]]> => [
      point.stream,
      [...(await this.find(point.stream, [point])).keys()],
    ];
    return new Map(await inParallel(points.flat(), maxConcurrentApiRequests, find));
  }

  /** Lists the consumers that surviving streams lack, with the steps that restore them, and the streams that could not be checked. */
  async listDeleted(plan: readonly StreamRepair[]): Promise<Absence[]> {
    const repairs = new Map(plan.map((repair) => [repair.name, repair]));
    const candidates = await mapYielding(this.streams, (info) => {
      const { name: stream } = info.config;
      const { action = 'none', backup } = repairs.get(stream) ?? {};
      const history = this.catalog.histories.get(stream);
      if (history === undefined || (action !== 'none' && action !== 'merge')) return [];
      const current = toLiveSample(info);
      const points = listRegularPoints(history)
        .filter(({ set }, at, { length }) => at >= length - searchedBackupCount || set.directory === backup?.directory)
        .filter((point) => point.consumers && this.catalog.isGood(point) && !hasStartedEmpty(point.sample, current))
        .filter(({ sample }) => action === 'merge' || findRewind(sample, current) === undefined);
      // A consumer's position does not fit a stream that has fallen behind its backup.
      const needsMerge = points.some(({ sample }) => findRewind(sample, current) !== undefined);
      return points.length === 0 ? [] : { info, points, needsMerge };
    });
    const absences = await inParallel(
      candidates.flat(),
      maxConcurrentApiRequests,
      async ({ info, points, needsMerge }): Promise<Absence | never[]> => {
        const { name: stream } = info.config;
        const unfinished = await this.findUnfinished(info, points);
        const missing = new Map([...(await this.find(stream, points)), ...unfinished]);
        const cause =
          unfinished.size === 0
            ? ''
            : ' A restore may not have finished. Restore them, unless they were deleted on purpose.';
        const text = `${stream} lacks these consumers of its backup: ${joinFirstNames([...missing.keys()], 10)}.${cause}`;
        const steps = [...missing].map(([consumer, source]) => ({
          ...createConsumerStep(stream, consumer, source),
          ...(needsMerge && { goal: `restore consumer ${consumer} once ${stream} is repaired` }),
        }));
        return missing.size === 0 ? [] : { stream, text, steps, ...(unfinished.size > 0 && { isIncomplete: true }) };
      },
    );
    return [...absences.flat(), ...this.failures];
  }

  /** Like {@link find}, for the consumers that a killed restore can have left out or on hold. */
  private async findUnfinished(live: StreamInfo, points: readonly DataRestorePoint[]): Promise<Map<string, string>> {
    const unfinished = new Map<string, string>();
    for (const { set, sample } of points) {
      const manifest = await this.manifests.read(set.directory).catch(ignoreUnreadable);
      const manifestEntry = manifest?.streams.find(({ name }) => name === live.config.name);
      const { format, missingConsumers = [] } = manifestEntry ?? {};
      if (manifestEntry === undefined || format === undefined || missingConsumers.length === 0) continue;
      const saved = {
        source: { manifestEntry, missingConsumers },
        summary: { format, lastSeq: BigInt(sample.lastSeq) },
      };
      if (!(await mayBeLeftover(live, saved, this.finished))) continue;
      const names = await listUnfinishedConsumers(this.api, live, saved).catch(skipUnlessCanceled);
      for (const name of names ?? []) unfinished.set(name, set.directory);
    }
    return unfinished;
  }

  /** Returns the newest set that has each missing consumer, by the consumer's name. */
  private async find(stream: string, points: readonly DataRestorePoint[]): Promise<Map<string, string>> {
    const missing = new Map<string, string>();
    let existing: Set<string> | undefined;
    try {
      for (const point of points) {
        const manifest = await this.manifests.read(point.set.directory).catch(ignoreUnreadable);
        const saved = manifest && listSavedConsumers(manifest, stream);
        if (!saved?.size) continue;
        existing ??= new Set(await this.api.listConsumerNames(stream));
        for (const name of listMissingConsumers(this.catalog, point, saved, existing))
          missing.set(name, point.set.directory);
      }
      return missing;
    } catch (error) {
      if (isCancelled(error)) throw error;
      this.failures.push({
        stream,
        text: `The consumers of ${stream} were not compared with its backup. ${messageOf(error)}`,
      });
      return new Map();
    }
  }
}

/**
 * Lists the settings in which fresh streams differ from their backups, if they have lost nothing else. The others get
 * that list from their repair.
 */
export async function listLostSettings(
  api: JetStreamApi,
  { catalog, live, plan }: { catalog: Catalog; live: LiveAccount; plan: readonly StreamRepair[] },
  selection: StreamSelection,
  signal: AbortSignal,
): Promise<Absence[]> {
  const planned = new Set(plan.flatMap(({ name, reason }) => (reason === 'intact' ? [] : name)));
  const points = await mapYielding(catalog.histories, ([name, history]) => {
    const isCompared = isStreamSelected(name, selection) && !planned.has(name) && !isMqttStream(name);
    const point = isCompared ? findFreshStart(catalog, name, live)?.point : undefined;
    return point === undefined || expectsResets(name, history) ? [] : point;
  });
  const absences: Absence[] = [];
  for (const [source, group] of Map.groupBy(points.flat(), ({ set }) => set.directory)) {
    const names = new Set(group.map(({ stream }) => stream));
    const saved = await openBackup(source)
      .inspect([...names], signal)
      .catch(ignoreUnreadable);
    for (const { name: stream, config } of saved?.streams ?? []) {
      const current = live.streams.get(stream)?.config;
      if (!names.has(stream) || config === undefined || current === undefined) continue;
      const { list, canApply } = compareSettings(current, config, api);
      if (list === '') continue;
      const text = `${stream} was created again, and the settings of its backup differ (${list}).`;
      const goal = `give ${stream} and its consumers the settings of its backup`;
      const steps: NextStep[] = [{ kind: 'applyConfiguration', source, streams: [stream], goal }];
      absences.push({ stream, text, ...(canApply && { steps }) });
    }
  }
  return absences;
}

/**
 * Compares each named stream that has no known loss with its backup, message by message. A queue is not compared, because its
 * consumers remove messages.
 *
 * @throws BackupError `cancelled`
 */
export async function countAbsentMessages(
  settings: ConnectionSettings,
  plan: readonly StreamRepair[],
  live: LiveAccount,
  ctx: OperationContext,
): Promise<Absence[]> {
  const absences: Absence[] = [];
  for (const { name: stream, reason, backup } of plan) {
    const { retention = 'limits' } = live.streams.get(stream)?.config ?? {};
    if (reason !== 'intact' || !backup?.messages || retention !== 'limits' || isMqttStream(stream)) continue;
    const merge = { source: backup.directory, streams: [stream], existing: 'merge' as const };
    const reportFailure = (cause: string) =>
      absences.push({ stream, text: `The messages of ${stream} were not compared with its backup. ${cause}` });
    try {
      const trial = await planRestore({ ...merge, settings, overrides: {}, confirmedDeletions: [], parallel: 1 }, ctx);
      await discardRestorePlan(trial);
      const { error, merge: planned } = trial.streams[0] ?? {};
      if (error !== undefined) reportFailure(error.message);
      else if (planned?.report.returned) {
        const { returned, unit } = planned.report;
        const text = `${stream} lacks ${countOf(returned, unit)} of its backup from ${backup.startedAt}.`;
        const goal = `bring the ${unit}s of ${stream} back, unless they were removed on purpose`;
        absences.push({ stream, text, steps: [{ kind: 'restore', ...merge, goal }] });
      }
    } catch (error) {
      if (isCancelled(error)) throw error;
      reportFailure(messageOf(error));
    }
  }
  return absences;
}
