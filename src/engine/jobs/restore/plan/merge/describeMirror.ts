import { BackupError, type PlainError } from '../../../../errors';
import type { NextStep } from '../../../../nextStep';
import type { MirrorReport, RestoreAdvice } from '../../../../results/runResults';
import { countOf, joinFirstNames, withFinalPeriod } from '../../../../util/text/format';
import type { PlanWarning } from '../../../run/planNotes';
import { createMirrorMergeStep } from '../effects/withLaterCopies';
import { listDurableConsumers, mirrorReportOf, type PlannedStream } from '../restorePlan';

/** The reasons for leaving a mirror out, as clauses that continue "because". */
export const mirrorObstacles = {
  transform: 'it changes the subjects of its messages',
  bucket: 'its origin is a bucket, whose purged values would return',
  unmergeable: 'its origin is a queue, a follower or sealed, or has counters',
  changed: 'a confirmed change of the stream may have discarded its messages',
  otherStream: 'it has a different message at the same sequence, so it has copied another stream of that name',
  noSharedMessage: 'no shared message shows that it has copied this stream',
} as const;

/** A mirror that is left out by a rule, or because of an error. */
export type UnusedMirror = {
  name: string;
  /** JSON text with the limits under which its messages would fit. */
  config?: string;
  /** True if the server cannot take a snapshot of it, so that a requested merge would fail too. */
  isUnsupported?: boolean;
} & ({ obstacle: keyof typeof mirrorObstacles } | { cause: PlainError });

/** Names a mirror whose later messages do not return, with the merge that can still bring them back. */
export function adviseOnUnusedMirror(stream: string, mirror: UnusedMirror, source: string): RestoreAdvice {
  const { name, config, isUnsupported } = mirror;
  const steps = [createMirrorMergeStep(stream, name, source, config)];
  const opening = `Mirror ${name} may have later messages than the backup. They do not return`;
  if ('cause' in mirror)
    return {
      text: `${opening}. ${withFinalPeriod(mirror.cause.message)}`,
      ...(!isUnsupported && { steps }),
      isIncomplete: true,
    };
  const canRequest = mirror.obstacle === 'changed' || mirror.obstacle === 'noSharedMessage';
  return { text: `${opening}, because ${mirrorObstacles[mirror.obstacle]}.`, ...(canRequest && { steps }) };
}

/** Returns the error for a stream that is left as it is, because its mirror may be readable in another attempt. */
export function postponedByMirrorError(
  stream: string,
  { name, cause }: { name: string; cause: PlainError },
  source: string,
): BackupError {
  const text = `Stream ${stream} was not repaired, because it would lack the later messages of its mirror ${name}. ${withFinalPeriod(cause.message)}`;
  const steps: NextStep[] = [
    { kind: 'repair', streams: [stream], goal: `repair ${stream} once you have removed the cause` },
    {
      kind: 'restore',
      source,
      streams: [stream],
      existing: 'merge',
      goal: `restore ${stream} without the messages of its mirror`,
    },
  ];
  return new BackupError(cause.code, text, { steps });
}

/** Returns the sentences about the messages that return from a mirror. */
export function describeMirrorTail(report: MirrorReport | undefined): string[] {
  if (!report?.returned) return [];
  const { name, returned, uncertainConsumers = [] } = report;
  const messages = countOf(returned, 'message');
  return [
    `Mirror ${name} provides ${messages} from after the backup.`,
    ...(uncertainConsumers.length === 0
      ? []
      : [
          `These consumers get only the mirror's messages that they have certainly missed, and may lack any that were unacknowledged at the loss: ${joinFirstNames(uncertainConsumers, 10)}.`,
        ]),
  ];
}

/** Returns the warnings for consumers that return from the backup, and therefore get all the messages of a mirror. */
export function describeRepeatedTail(report: MirrorReport | undefined, names: readonly string[]): PlanWarning[] {
  const count = report?.returned ?? 0;
  if (count === 0 || names.length === 0) return [];
  const text = `These consumers receive up to ${countOf(count, 'message')} from the mirror, even if they had processed them before the loss: ${joinFirstNames(names, 10)}.`;
  return [{ kind: 'repeated', text, consumers: names.map((name) => ({ name, count })) }];
}

/** Returns the warnings for a stream that is restored with the messages of a mirror, instead of being merged. */
export function describeRestoredTail(planned: PlannedStream): PlanWarning[] {
  const report = mirrorReportOf(planned);
  const consumers = planned.upload ? listDurableConsumers(planned.upload).map(({ name }) => name) : [];
  return [...describeMirrorTail(report), ...describeRepeatedTail(report, consumers)];
}
