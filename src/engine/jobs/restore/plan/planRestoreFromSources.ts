import { sortOriginsFirst } from '../../../config/names/origins';
import type { OperationContext } from '../../run/operationContext';
import { mergeRestorePlans } from './mergeRestorePlans';
import { planRestore } from './planRestore';
import { discardRestorePlan, type RestorePlan, type RestoreRequest } from './restorePlan';
import { inspectStreams } from '../../../backupSet/read/inspectStreams';

interface MultiSourceRestoreRequest extends Omit<RestoreRequest, 'source' | 'streams' | 'before'> {
  /** Absolute path of the backup of each stream, by stream name. */
  sources: ReadonlyMap<string, string>;
}

/**
 * Plans one restore of streams that are in different backups. Each backup is planned as if the earlier ones had been
 * restored, and origins come before the streams that read them, even across backups.
 *
 * @throws BackupError as {@link planRestore}
 */
export async function planRestoreFromSources(
  { sources, ...request }: MultiSourceRestoreRequest,
  ctx: OperationContext,
): Promise<RestorePlan> {
  const plans: RestorePlan[] = [];
  try {
    for (const part of await splitIntoParts(sources, ctx.signal)) {
      const before = plans.flatMap(({ streams }) => streams);
      plans.push(await planRestore({ ...request, ...part, before }, ctx));
    }
    return mergeRestorePlans(plans);
  } catch (error) {
    for (const plan of plans) await discardRestorePlan(plan);
    throw error;
  }
}

/** Returns runs of streams from the same backup, in the order in which to restore them. */
async function splitIntoParts(
  sources: ReadonlyMap<string, string>,
  signal: AbortSignal,
): Promise<{ source: string; streams: string[] }[]> {
  const entries = [];
  for (const source of new Set(sources.values())) {
    const names = [...sources].flatMap(([name, each]) => (each === source ? name : []));
    const configs = new Map(
      (await inspectStreams(source, names, signal)).streams.map(({ name, config }) => [name, config]),
    );
    for (const name of names) entries.push({ source, config: { ...configs.get(name), name } });
  }
  const parts: { source: string; streams: string[] }[] = [];
  for (const { source, config } of sortOriginsFirst(entries, (entry) => entry.config)) {
    const last = parts.at(-1);
    if (last?.source === source) last.streams.push(config.name);
    else parts.push({ source, streams: [config.name] });
  }
  return parts;
}
