import { ManifestCache } from '../../../backupSet/manifest/manifestCache';
import { sortOriginsFirst } from '../../../config/names/origins';
import type { OperationContext } from '../../run/operationContext';
import type { OpenedBackup } from '../../run/source/openBackup';
import { openBackup } from '../../run/source/openBackup';
import { mergeRestorePlans } from './mergeRestorePlans';
import { planRestore } from './planRestore';
import { discardRestorePlan, type RestorePlan, type RestoreRequest } from './restorePlan';

interface MultiSourceRestoreRequest extends Omit<RestoreRequest, 'source' | 'streams' | 'before'> {
  /** Absolute path of the backup of each stream, by stream name. */
  sources: ReadonlyMap<string, string>;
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
      const before = plans.flatMap(({ streams }) => streams);
      plans.push(await planRestore({ ...request, ...part, before }, ctx));
    }
    return mergeRestorePlans(plans);
  } catch (error) {
    await discardRestorePlan({
      streams: plans.flatMap(({ streams }) => streams),
      backups: parts.map(({ source }) => source),
    });
    throw error;
  }
}

/** Returns runs of streams from the same backup, in the order in which to restore them. */
async function splitIntoParts(
  sources: ReadonlyMap<string, string>,
  manifests: ManifestCache,
  signal: AbortSignal,
): Promise<{ source: OpenedBackup; streams: string[] }[]> {
  const entries = [];
  for (const path of new Set(sources.values())) {
    const source = openBackup(path, manifests);
    const names = [...sources].flatMap(([name, each]) => (each === path ? name : []));
    const configs = new Map((await source.inspect(names, signal)).streams.map(({ name, config }) => [name, config]));
    for (const name of names) entries.push({ source, config: { ...configs.get(name), name } });
  }
  const parts: { source: OpenedBackup; streams: string[] }[] = [];
  for (const { source, config } of sortOriginsFirst(entries, (entry) => entry.config)) {
    const last = parts.at(-1);
    if (last?.source === source) last.streams.push(config.name);
    else parts.push({ source, streams: [config.name] });
  }
  return parts;
}
