import { ManifestCache } from '../../../backupSet/manifest/manifestCache';
import { selectNextBatch } from '../../../config/names/origins';
import type { StreamConfig } from '../../../model';
import type { OperationContext } from '../../run/operationContext';
import { openBackup, type OpenedBackup } from '../../source/openBackup';
import { mergeRestorePlans } from './mergeRestorePlans';
import { planRestore } from './planRestore';
import { keepMqttTogether, listRepairStages } from './repairOrder';
import { discardRestorePlan, type RestorePlan, type RestoreRequest } from './restorePlan';

/** A stream, the absolute path of its backup, and the way to handle an existing stream of its name. */
type StreamSource = { name: string } & Pick<RestoreRequest, 'source' | 'existing'>;

/** Streams that one call of `planRestore` covers. */
type Part = { source: OpenedBackup; streams: string[] } & Pick<RestoreRequest, 'existing'>;

interface MultiSourceRestoreRequest extends Omit<RestoreRequest, 'source' | 'streams' | 'plannedEarlier' | 'existing'> {
  sources: readonly StreamSource[];
  /** The manifests that the caller has read while it chose the backups. */
  manifests?: ManifestCache;
}

/**
 * Plans one restore of streams that are in different backups. Each backup is planned as if the earlier ones had been
 * restored, and origins come before the streams that read them, even across backups.
 *
 * @throws BackupError as {@link planRestore}
 */
export async function planRestoreFromSources(
  { sources, manifests = new ManifestCache(), ...request }: MultiSourceRestoreRequest,
  ctx: OperationContext,
): Promise<RestorePlan> {
  const plans: RestorePlan[] = [];
  const parts = await splitIntoParts(sources, manifests, ctx.signal);
  try {
    for (const part of parts) {
      const plannedEarlier = plans.flatMap(({ streams }) => streams);
      plans.push(await planRestore({ ...request, ...part, plannedEarlier }, ctx));
    }
    const plan = mergeRestorePlans(plans);
    return plan.isRepair
      ? { ...plan, streams: listRepairStages(keepMqttTogether(plan.streams)).flatMap(({ streams }) => streams) }
      : plan;
  } catch (error) {
    await discardRestorePlan({
      streams: plans.flatMap(({ streams }) => streams),
      backups: parts.map(({ source }) => source),
    });
    throw error;
  }
}

/** Returns batches of streams with the same backup and handling, in the order in which to restore them. */
async function splitIntoParts(
  sources: readonly StreamSource[],
  manifests: ManifestCache,
  signal: AbortSignal,
): Promise<Part[]> {
  const pending = new Set<Omit<Part, 'streams'> & { name: string; config: StreamConfig }>();
  for (const [path, group] of Map.groupBy(sources, ({ source }) => source)) {
    const source = openBackup(path, manifests);
    const names = group.map(({ name }) => name);
    const configs = new Map((await source.inspect(names, signal)).streams.map(({ name, config }) => [name, config]));
    for (const [existing, streams] of Map.groupBy(group, (each) => each.existing))
      for (const { name } of streams) pending.add({ source, existing, name, config: configs.get(name) ?? { name } });
  }
  const parts: Part[] = [];
  for (;;) {
    const batch = selectNextBatch([...pending], ({ source, existing }) => `${existing} ${source.path}`);
    const [first] = batch;
    if (first === undefined) return parts;
    parts.push({ source: first.source, existing: first.existing, streams: batch.map(({ name }) => name) });
    for (const stream of batch) pending.delete(stream);
  }
}
