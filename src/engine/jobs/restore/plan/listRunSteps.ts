import type { RunOptions } from '../../../nextStep';
import { stringifyJson } from '../../../util/json/losslessJson';
import type { RunStep } from '../../journal/runSteps';
import { formatNextSequence } from '../rewrite/nextSequence';
import { isChanged, type PlannedStream, type RestorePlan, type RestoreRequest } from './restorePlan';

/** Returns the steps that restore the changed streams of a plan again, with the backups and options of their requests. */
export function listRunSteps({ streams, requests }: Pick<RestorePlan, 'streams' | 'requests'>): RunStep[] {
  const steps = streams.flatMap((planned) => {
    const request = requests?.get(planned.name);
    return request && isChanged(planned) ? toStep(planned, request) : [];
  });
  const groups = Map.groupBy(steps, (step) => JSON.stringify({ ...step, streams: [] }));
  return [...groups.values()].map((group) => ({ ...group[0]!, streams: group.flatMap((step) => step.streams) }));
}

function toStep({ name, renamedFrom }: PlannedStream, request: RestoreRequest): RunStep {
  const { source, existing, isRepair } = request;
  const step = { streams: [renamedFrom ?? name], options: toRunOptions(request) };
  // A repair chooses the backup and the action again, because applications may have used the stream since.
  if (isRepair && renamedFrom === undefined && request.filter === undefined)
    return { kind: 'repair', ...step, ...(existing === 'replace' && { existing }) };
  return { kind: 'restore', source, ...step, existing, ...(renamedFrom !== undefined && { renameTo: name }) };
}

function toRunOptions({ overrides, filter = {}, nextSequence, inactive }: RestoreRequest): RunOptions {
  const { config = {}, replicas, cluster, tags } = overrides;
  const { until, subjects } = filter;
  return {
    ...(Object.keys(config).length > 0 && { config: stringifyJson(config) }),
    ...(replicas !== undefined && { replicas: String(replicas) }),
    ...(cluster !== undefined && { cluster }),
    ...(tags && { tags }),
    ...(until && { until: 'seq' in until ? String(until.seq) : until.time }),
    ...(subjects && { subjects }),
    nextSequence: formatNextSequence(nextSequence),
    ...(typeof inactive === 'boolean' && { outputs: inactive ? 'inactive' : 'active' }),
  };
}
