/** The parts of a repair's plan that keep it from taking anything away from a stream that an application has created again. */
import { formatChangedValues } from '../../../config/fields/describeField';
import { withOverrides } from '../../../config/fields/overrides';
import { isUsersDurableConsumer } from '../../../config/names/serverOwned';
import { subjectsOverlap } from '../../../config/names/subjects';
import { withoutServerMetadata } from '../../../config/text/canonicalJson';
import { findEffectiveChanges } from '../../../config/verdict/formatToMatch';
import type { AccountStreams } from '../../../config/verdict/server/accountStreams';
import { isSubjectSubset } from '../../../config/verdict/server/subjectChecks';
import type { ConsumerConfig, ConsumerSnapshot, StreamConfig, StreamInfo } from '../../../model';
import { maxConcurrentApiRequests, type JetStreamApi } from '../../../nats/api/jetstreamApi';
import { inParallel } from '../../../util/async/inParallel';
import { joinNames } from '../../../util/text/format';
import { withAdvice, type PlannedStream, type RestoreRequest } from './restorePlan';

/** The settings and consumers that an application has declared for a stream that it has not used yet. */
export class Declarations {
  private constructor(
    private readonly api: JetStreamApi,
    private readonly config: StreamConfig,
    readonly consumers: ConsumerConfig[],
  ) {}

  /** Reads the declarations of each stream, by its name. */
  static async readAll(api: JetStreamApi, streams: readonly StreamInfo[]): Promise<Map<string, Declarations>> {
    const entries = await inParallel(streams, maxConcurrentApiRequests, async ({ config }) => {
      const { consumers } = await api.readConsumerListing(config.name);
      const durable = consumers.map((each) => withoutServerMetadata(each.config)).filter(isUsersDurableConsumer);
      return [config.name, new Declarations(api, config, durable)] as const;
    });
    return new Map(entries);
  }

  /** Returns the backup's configuration with the additional subjects and the higher replica count. */
  extend(saved: StreamConfig): StreamConfig {
    const { subjects = [], mirror } = saved;
    const added = (this.config.subjects ?? []).filter(
      (each) => !subjects.some((other) => isSubjectSubset(each, other)),
    );
    // The subjects of one stream must not overlap.
    const kept = subjects.filter((each) => !added.some((other) => subjectsOverlap(other, each)));
    return {
      ...saved,
      ...(added.length > 0 && mirror === undefined && { subjects: [...kept, ...added] }),
      num_replicas: Math.max(saved.num_replicas ?? 1, this.config.num_replicas ?? 1),
    };
  }

  /** Returns whether a backup lacks one of the durable consumers, or defines it differently. */
  differFrom(saved: readonly ConsumerSnapshot[]): boolean {
    const server = { version: this.api.rules.version, clustered: this.api.clustered, related: this.config };
    const savedConfigs = new Map(saved.map(({ name, config }) => [name, config]));
    const isSaved = (config: ConsumerConfig) => {
      const other = savedConfigs.get(config.durable_name ?? '');
      return other !== undefined && findEffectiveChanges('consumer', config, other, server).length === 0;
    };
    return !this.consumers.every(isSaved);
  }
}

/** Adds the subjects that a repaired stream loses, and the settings in which a fresh stream differs from its backup. */
export function withRepairDetails(
  planned: PlannedStream,
  live: StreamInfo | undefined,
  request: RestoreRequest,
  api: JetStreamApi,
  streams: AccountStreams,
): PlannedStream {
  const { isRecreated, holdsOnlyCopies } = request.repairs?.get(planned.name) ?? {};
  if (planned.action === 'refused') return planned;
  const marked = { ...withTakenSubjects(planned, request, streams), ...(holdsOnlyCopies && { holdsOnlyCopies }) };
  return isRecreated && live
    ? withDifferingSettings(withDroppedSubjects(marked, live.config, streams), live.config, request, api, streams)
    : marked;
}

function withDifferingSettings(
  planned: PlannedStream,
  live: StreamConfig,
  { overrides }: RestoreRequest,
  api: JetStreamApi,
  streams: AccountStreams,
): PlannedStream {
  const { merge, upload, emptyOriginal } = planned;
  const result = upload?.config ?? live;
  const saved = merge?.source.config;
  // No update can bring back subjects that another stream has taken.
  const applicable = saved && streams.overlapWith(saved) ? { ...saved, subjects: live.subjects ?? [] } : saved;
  const other = applicable ?? (emptyOriginal && { ...live, ...pickExtendedFields(result) });
  if (other === undefined) return planned;
  const { list, canApply } = compareSettings(result, withOverrides(other, overrides), api);
  if (list === '') return planned;
  const text = merge
    ? `It keeps its current settings. Those of its backup differ (${list}).`
    : `It gets the settings of its backup. Those of the recreated stream differ (${list}).`;
  const goal = `give ${planned.name} the settings ${merge ? 'of its backup' : 'with which it was recreated'}`;
  return withAdvice(
    { ...planned, ...(canApply && { displaced: { config: withOverrides(other, overrides), goal } }) },
    { text, isPlanned: true },
  );
}

/** Returns a text that lists the settings in which two configurations differ, and whether an update can apply `other`. */
export function compareSettings(
  current: StreamConfig,
  other: StreamConfig,
  { rules: { version }, clustered }: JetStreamApi,
): { list: string; canApply: boolean } {
  const changes = findEffectiveChanges('stream', current, other, { version, clustered });
  return {
    list: changes.map((change) => `${change.field}: ${formatChangedValues('stream', change)}`).join('; '),
    canApply: changes.every(({ verdict }) => verdict !== 'refused'),
  };
}

function withTakenSubjects(
  planned: PlannedStream,
  { isRepair }: RestoreRequest,
  streams: AccountStreams,
): PlannedStream {
  const saved = planned.upload?.source.config;
  if (!isRepair || saved?.name !== planned.name || planned.action === 'skip') return planned;
  const free = streams.omitTakenSubjects(saved).subjects;
  const taken = saved.subjects?.filter((subject) => !free?.includes(subject)) ?? [];
  if (taken.length === 0) return planned;
  const owners = joinNames(streams.findOverlappingStreams(saved).map((name) => `stream ${name}`));
  return withAdvice(planned, {
    text: `It no longer listens on ${taken.join(', ')}, because ${owners} would overlap. Its backed-up messages all stay in ${planned.name}.`,
  });
}

function withDroppedSubjects(planned: PlannedStream, live: StreamConfig, streams: AccountStreams): PlannedStream {
  const { config, source } = planned.upload ?? {};
  const dropped = ((source && streams.omitTakenSubjects(source.config).subjects) ?? []).filter(
    (each) =>
      !config?.subjects?.some((other) => isSubjectSubset(each, other)) &&
      live.subjects?.some((other) => subjectsOverlap(other, each)),
  );
  if (dropped.length === 0 || planned.merge) return planned;
  return withAdvice(planned, {
    text: `It no longer listens on all of ${dropped.join(', ')}, because a newer subject overlaps that.`,
  });
}

function pickExtendedFields({
  subjects,
  num_replicas = 1,
}: StreamConfig): Pick<StreamConfig, 'subjects' | 'num_replicas'> {
  return { ...(subjects && { subjects }), num_replicas };
}
