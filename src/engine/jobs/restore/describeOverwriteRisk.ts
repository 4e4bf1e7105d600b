import { copyStoreAdvice } from '../repairPlan/listCautions';
import type { RestorePlan } from './plan/restorePlan';

/** Returns the advice for a plan that creates a stream whose files the server may still have. */
export function describeOverwriteRisk({ streams }: RestorePlan): string[] {
  const createsFiles = streams.some(
    ({ action, renamedFrom, upload }) =>
      action === 'restore' && renamedFrom === undefined && upload?.config.storage !== 'memory',
  );
  return createsFiles ? [copyStoreAdvice] : [];
}
