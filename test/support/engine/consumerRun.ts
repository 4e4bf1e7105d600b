import { planConsumerRestore, restoreConsumers, type ConsumerRestoreRequest } from '../../../src/engine';
import { CatalogReader } from '../../../src/engine/catalog/catalogReader';
import type { OperationContext } from '../../../src/engine/jobs/run/operationContext';

/** A restore of consumers that can be sent to another process. `contextFolder` has the backups. */
export interface ConsumerRun extends Omit<ConsumerRestoreRequest, 'backups'> {
  contextFolder: string;
  confirmed?: string[];
}

export function planConsumerRun({ contextFolder, ...request }: ConsumerRun, ctx: OperationContext) {
  const reader = new CatalogReader();
  const readCatalog = () => reader.read([contextFolder], request.settings.context);
  return planConsumerRestore({ ...request, backups: { readCatalog, manifests: reader.manifests } }, ctx);
}

/** Plans and restores. `meanwhile` runs between the two. */
export async function runConsumerRun(run: ConsumerRun, ctx: OperationContext, meanwhile?: () => Promise<unknown>) {
  const plan = await planConsumerRun(run, ctx);
  await meanwhile?.();
  const { settings, confirmed = [], contextFolder } = run;
  return await restoreConsumers({ settings, confirmed, undoFolder: `${contextFolder}/undo` }, plan, ctx);
}
