import type { StreamInfo } from '../../../../model';
import { stepsFieldOf, type NextStep } from '../../../../nextStep';
import type { RestoreAdvice } from '../../../../results/runResults';
import { maxBigint } from '../../../../util/bigintBounds';
import { countOf } from '../../../../util/text/format';
import { canContinueFromMirror, findMirrorObstacle } from '../../../repairPlan/selectMirror';
import { withAdvice, type PlannedStream, type RestoreRequest } from '../restorePlan';

/** Adds the messages that only a mirror has to the plan of a missing stream. After its restore, a repair no longer finds them. */
export function withLaterCopies(
  planned: PlannedStream,
  followers: readonly StreamInfo[],
  { source, isRepair, fromMirror, followsDeletion, filter }: RestoreRequest,
): PlannedStream {
  const { name, action, renamedFrom, upload } = planned;
  if (action !== 'restore' || upload === undefined || !canContinueFromMirror(upload.config)) return planned;
  if (isRepair || followsDeletion || (fromMirror ?? filter ?? renamedFrom) !== undefined) return planned;
  const { lastSeq: end, lastTime = '' } = upload.rewritten?.original ?? upload.summary;
  const [furthest] = followers
    .filter(({ config }) => config.mirror !== undefined && findMirrorObstacle(config) === undefined)
    .filter(
      ({ state }) => state.messages > 0 && state.lastSeq > end && !(Date.parse(state.lastTime) < Date.parse(lastTime)),
    )
    .sort((a, b) => Number(b.state.lastSeq - a.state.lastSeq));
  if (furthest === undefined) return planned;
  const advice = adviseOnLaterCopies(name, furthest, end, source);
  return { ...withAdvice(planned, advice), ...stepsFieldOf([planned, advice]) };
}

/** Counts the later messages of a mirror whose missing origin is only restored, and returns the merge that brings them back. */
function adviseOnLaterCopies(
  stream: string,
  { config, state }: StreamInfo,
  end: bigint,
  source: string,
): RestoreAdvice {
  const sequences = Number(state.lastSeq - maxBigint(end, state.firstSeq - 1n));
  const isExact = state.lastSeq - state.firstSeq + 1n === BigInt(state.messages);
  const count = `${isExact ? '' : 'up to '}${countOf(Math.min(sequences, state.messages), 'message')}`;
  return {
    text: `Mirror ${config.name} has ${count} from after the backup, which this restore does not bring back.`,
    steps: [createMirrorMergeStep(stream, config.name, source)],
  };
}

export function createMirrorMergeStep(stream: string, mirror: string, source: string, config?: string): NextStep {
  const goal = `merge the later messages of ${mirror} into ${stream}`;
  return {
    kind: 'restore',
    source,
    streams: [stream],
    existing: 'merge',
    fromMirror: mirror,
    ...(config && { config }),
    goal,
  };
}
