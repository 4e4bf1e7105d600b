import { originStreamNamesOf } from '../../../config/names/origins';
import { subjectsOverlap } from '../../../config/names/subjects';
import { BackupError, toPlainError } from '../../../errors';
import { bucketOf } from '../../../util/bucketNames';
import { isMqttStream } from '../../repairPlan/decideMqttRepair';
import { listDurableConsumers, type PlannedStream } from './restorePlan';

/** The groups of a repair, in order. A worker that receives a job before the job's record has returned may discard it. */
const groups = ['state', 'consumed', 'queues'] as const;

/** Streams that do not depend on each other, so that they can be restored in any order. */
export interface RepairStage {
  group: (typeof groups)[number];
  streams: PlannedStream[];
}

/**
 * Returns the order of a repair. A stream follows its origins and the streams that free its subjects, even if that moves it
 * into a later group.
 *
 * @param streams The streams in the order in which they were planned.
 */
export function listRepairStages(streams: readonly PlannedStream[]): RepairStage[] {
  const positions = new Map<string, { rank: number; depth: number }>();
  const freed: { stream: string; subject: string }[] = [];
  const stages = groups.map((): PlannedStream[][] => []);
  for (const planned of streams) {
    const config = planned.upload?.config ?? { name: planned.name };
    const taken = freed.filter(({ subject }) => config.subjects?.some((each) => subjectsOverlap(each, subject)));
    const predecessors = [...originStreamNamesOf(config), ...taken.map(({ stream }) => stream)].flatMap(
      (name) => positions.get(name) ?? [],
    );
    const rank = Math.max(groups.indexOf(groupOf(planned)), ...predecessors.map((each) => each.rank));
    const depth = Math.max(0, ...predecessors.map((each) => (each.rank === rank ? each.depth + 1 : 0)));
    positions.set(planned.name, { rank, depth });
    (stages[rank]![depth] ??= []).push(planned);
    for (const subject of listFreedSubjects(planned)) freed.push({ stream: planned.name, subject });
  }
  return groups.flatMap((group, rank) => stages[rank]!.map((stage) => ({ group, streams: stage })));
}

/** Leaves all MQTT streams for the next run if one is rejected. A device whose session and consumers do not match receives nothing. */
export function keepMqttTogether(streams: PlannedStream[]): PlannedStream[] {
  const rejected = streams.find(({ name, action }) => isMqttStream(name) && action === 'refused');
  if (rejected === undefined) return streams;
  const text = `The MQTT streams were left for the next repair, because they refer to each other, and ${rejected.name} cannot be restored.`;
  const error = toPlainError(new BackupError('postponed', text));
  return streams.map((each) =>
    isMqttStream(each.name) && each.action !== 'refused' ? { ...each, action: 'refused', error } : each,
  );
}

/** Returns the subjects of an existing stream that its successor lacks. */
export function listFreedSubjects({ exists, knownConfig, upload }: PlannedStream): string[] {
  if (!exists || upload === undefined) return [];
  return knownConfig?.subjects?.filter((subject) => !upload.config.subjects?.includes(subject)) ?? [];
}

function groupOf({ name, upload, knownConfig }: PlannedStream): RepairStage['group'] {
  // Some MQTT streams are queues, and the others must be postponed with them.
  if (isMqttStream(name)) return 'queues';
  if (((upload?.config ?? knownConfig)?.retention ?? 'limits') !== 'limits') return 'queues';
  return upload === undefined || bucketOf(name) || listDurableConsumers(upload).length === 0 ? 'state' : 'consumed';
}
