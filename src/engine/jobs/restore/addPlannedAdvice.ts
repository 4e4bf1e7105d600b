import { saveConfigurations, undoFolderOf } from '../../backupSet/configuration/saveConfigurations';
import { stepsFieldOf, type NextStep } from '../../nextStep';
import type { StreamRestoreResult } from '../../results/runResults';
import type { RestorePlan } from './plan/restorePlan';
import { diffValues } from './upload/diffValues';
import { withShortfall } from './upload/withShortfall';

/** Repeats a plan's advice in the results of the streams that it has restored, and saves the settings that they did not get. */
export async function addPlannedAdvice(
  results: readonly StreamRestoreResult[],
  { streams, context }: RestorePlan,
  safetyFolder: string,
): Promise<StreamRestoreResult[]> {
  const repaired = new Set(results.flatMap(({ restoredAs, error }) => (error === undefined ? restoredAs : [])));
  const advised = new Map(
    streams.filter(({ name, advice }) => advice && repaired.has(name)).map((each) => [each.name, each]),
  );
  const configs = [...advised.values()].flatMap(({ displaced }) => displaced?.config ?? []);
  const save = () =>
    saveConfigurations(undoFolderOf(safetyFolder, context), { streams: configs, consumers: new Map() });
  // Without the files, the advice still lists the values.
  const source = configs.length === 0 ? undefined : await save().catch(() => undefined);
  const mirrors = new Map(streams.map(({ name, upload }) => [name, upload?.rewritten?.mirror]));
  return results.map((uploaded) => {
    const mirror = mirrors.get(uploaded.restoredAs);
    const result = { ...uploaded, ...(mirror && uploaded.outcome === 'restored' && { mirror }) };
    const { name, advice: planned, displaced, fullReplicas, upload } = advised.get(result.restoredAs) ?? {};
    if (name === undefined || planned === undefined) return result;
    const steps: NextStep[] =
      source && displaced ? [{ kind: 'applyConfiguration', source, streams: [name], goal: displaced.goal }] : [];
    const advice = planned.map((each) => ({ ...each, ...stepsFieldOf([each, { steps }]) }));
    const differences = fullReplicas
      ? diffValues('configuration', 'num_replicas', fullReplicas, upload?.config.num_replicas ?? 1)
      : [];
    return {
      ...withShortfall(result, { differences, nextSteps: [] }),
      advice: [...(result.advice ?? []), ...advice],
      ...stepsFieldOf([result, ...advice]),
    };
  });
}
