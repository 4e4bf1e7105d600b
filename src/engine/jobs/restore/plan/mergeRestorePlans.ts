import { BackupError } from '../../../errors';
import type { ConfigurationPlan } from '../../configuration/plan/plan';
import type { RestorePlan } from './restorePlan';

/**
 * Combines the plans of several backups for the same server, so that they run as one restore.
 *
 * @throws BackupError `notABackup` if there is no plan.
 */
export function mergeRestorePlans(plans: readonly RestorePlan[]): RestorePlan {
  const [first] = plans;
  if (first === undefined) throw new BackupError('notABackup', 'There is nothing to restore.');
  const { caution } = plans.find((plan) => plan.caution !== undefined) ?? {};
  const configurations = plans.flatMap((plan) => plan.configuration ?? []);
  return {
    ...first,
    backups: [...new Set(plans.flatMap(({ backups }) => backups))],
    streams: plans.flatMap(({ streams }) => streams),
    repeated: plans.flatMap(({ repeated = [] }) => repeated),
    requests: new Map(plans.flatMap(({ requests = [] }) => [...requests])),
    ...(plans.some(({ isRepair }) => isRepair) && { isRepair: true }),
    ...(plans.some(({ isOtherAccount }) => isOtherAccount) && { isOtherAccount: true }),
    nameChange: plans.find(({ nameChange }) => nameChange !== undefined)?.nameChange,
    ...(caution !== undefined && { caution }),
    ...(configurations.length > 0 && { configuration: configurations.reduce(mergeConfigurationPlans) }),
  };
}

function mergeConfigurationPlans(a: ConfigurationPlan, b: ConfigurationPlan): ConfigurationPlan {
  return {
    ...a,
    sources: [...a.sources, ...b.sources],
    items: [...a.items, ...b.items],
    switched: [...a.switched, ...b.switched],
    problems: [...a.problems, ...b.problems],
  };
}
