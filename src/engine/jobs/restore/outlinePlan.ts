import { joinFirstNames } from '../../util/text/format';
import {
  hasNote,
  isShownInFull,
  textOfWarning,
  listNotedConsumers,
  noteSummaries,
  type NoteKind,
} from '../run/planNotes';
import { isChanged, isOnlyMerged, needsConfirmation, type PlannedStream, type RestorePlan } from './plan/restorePlan';
import { combineReplicaRefusals } from './standaloneReplicas';

/** The figures of one stream that a plan changes. */
export interface OutlineRow {
  planned: PlannedStream;
  /** Number of messages or bucket entries that come from the backup. */
  returning: number;
  /** Whether `returning` is a lower bound, because it lacks the safety backups that are merged too. */
  isEstimate: boolean;
  /** Number of existing messages that remain. */
  kept: number;
  /** Upper bound for the existing messages that leave the server. Undefined if the stream does not respond. */
  removed: number | undefined;
  /** The consumers that receive messages because of the plan. `again` is an upper bound for the repeated deliveries. */
  deliveries: { name: string; owed: number; again: number }[];
}

/** A sentence that applies to one or more streams. */
export interface GroupedNote {
  kind: NoteKind | 'other';
  streams: string[];
  text: string;
}

/** A plan that states each thing once. */
export interface PlanOutline {
  rows: OutlineRow[];
  notes: GroupedNote[];
}

const maxNamedConsumers = 3;
const minLongRestoreBytes = 100 * 2 ** 20;
const minLongRestoreStreams = 50;

export function outlinePlan({ streams }: Pick<RestorePlan, 'streams'>): PlanOutline {
  const { refusal, others: separate } = combineReplicaRefusals(streams);
  const others = separate.flatMap((planned) => listOwnWarnings(planned).map((text) => ({ name: planned.name, text })));
  const changed = streams.filter(isChanged);
  const routine = (Object.keys(noteSummaries) as NoteKind[]).flatMap((kind) => {
    const text = noteSummaries[kind];
    const names = changed.flatMap((planned) => (hasNote(planned, kind) ? planned.name : []));
    return text === undefined || names.length === 0 ? [] : { kind, streams: names, text };
  });
  return {
    rows: changed.map(outlineStream),
    notes: [
      ...(refusal ? [{ kind: 'other' as const, streams: [], text: refusal.text }] : []),
      ...[...Map.groupBy(others, ({ text }) => text)].map(([text, group]): GroupedNote => ({
        kind: 'other',
        streams: group.map(({ name }) => name),
        text,
      })),
      ...routine,
    ],
  };
}

/** Returns the warnings that a plan starts with. A repair has them among the cautions of its streams instead. */
export function listTargetWarnings({ nameChange, isRepair }: RestorePlan): string[] {
  return nameChange === undefined || isRepair ? [] : [nameChange];
}

/** Returns whether a stream can lose messages that it has now, so that the user confirms it by its own name. */
export function mayRemoveMessages(planned: PlannedStream): boolean {
  return needsConfirmation(planned) && !isOnlyMerged(planned) && planned.holdsOnlyCopies !== true;
}

/** Names the consumers whose clients are connected, or could acknowledge a sequence that then belongs to another message. */
export function adviseStoppingClients(streams: readonly PlannedStream[]): string | undefined {
  const names = streams
    .filter(isChanged)
    .flatMap((planned) =>
      [...(planned.consumersInUse ?? []), ...listNotedConsumers(planned, 'lateAck').map(({ name }) => name)].map(
        (name) => `${name} on ${planned.name}`,
      ),
    );
  return names.length === 0
    ? undefined
    : `First stop the clients of ${joinFirstNames([...new Set(names)], maxNamedConsumers)}.`;
}

/** Returns whether a restore lasts long enough for a user to create or delete a stream during it. */
export function isLongRestore(streams: readonly PlannedStream[]): boolean {
  const changed = streams.filter(isChanged);
  const bytes = changed.reduce((sum, { expected }) => sum + expected.bytes, 0);
  return bytes >= minLongRestoreBytes || changed.length >= minLongRestoreStreams;
}

function listOwnWarnings(planned: PlannedStream): string[] {
  const { action, merge, error, skipWarning, unfinished = [] } = planned;
  if (action === 'refused') return [`Not restored. ${error?.message ?? ''}`, ...unfinished];
  const warnings = planned.warnings
    .filter((each) => typeof each === 'string' || isShownInFull(each.kind))
    .map(textOfWarning);
  if (isChanged(planned)) return warnings;
  return merge
    ? ['Skipped, because nothing would return.', ...warnings]
    : [skipWarning ?? 'Skipped, because it already exists.', ...unfinished];
}

export function outlineStream(planned: PlannedStream): OutlineRow {
  const { expected, replaces, unanswered } = planned;
  const report = planned.seriesReport ?? planned.merge?.report;
  const countsOf = (...kinds: NoteKind[]) =>
    new Map(
      kinds.flatMap((kind) => listNotedConsumers(planned, kind).map(({ name, count }) => [name, count] as const)),
    );
  const owed = countsOf('owed');
  const again = countsOf('repeated', 'rewound', 'reset', 'skipped');
  return {
    planned,
    returning: report?.returned ?? expected.messages,
    isEstimate: planned.keptBackups !== undefined && planned.seriesReport === undefined,
    kept: report?.kept ?? 0,
    removed: unanswered ? undefined : (replaces?.lostMessages ?? 0),
    deliveries: [...new Set([...again.keys(), ...owed.keys()])]
      .sort((a, b) => (again.get(b) ?? 0) - (again.get(a) ?? 0))
      .map((name) => ({
        name,
        owed: owed.get(name) ?? 0,
        again: again.get(name) ?? 0,
      })),
  };
}
