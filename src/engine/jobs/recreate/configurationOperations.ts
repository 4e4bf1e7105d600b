/** Gives the configuration operations the means to recreate a stream. They cannot import a restore, because a restore uses them. */
import type { RestoreConfigurationResult } from '../../results/configurationResults';
import { applyConfiguration as apply } from '../configuration/apply';
import type { ApplyRequest, ConfigurationPlan, ConfigurationRequest } from '../configuration/plan/plan';
import { planConfiguration as plan } from '../configuration/plan/planSource';
import type { OperationContext } from '../run/operationContext';
import { checkRecreation } from './planRecreation';
import { recreateStream } from './recreateStream';

/** Plans the changes that apply a source's configurations, including recreations. Changes nothing. */
export async function planConfiguration(
  request: ConfigurationRequest,
  ctx: OperationContext,
): Promise<ConfigurationPlan> {
  return await plan(request, ctx, (recreation) => checkRecreation(request.settings, recreation, ctx));
}

/** Applies the recreations, creations and updates of a plan. */
export async function applyConfiguration(
  request: ApplyRequest,
  planned: ConfigurationPlan,
  ctx: OperationContext,
): Promise<RestoreConfigurationResult> {
  return await apply(request, planned, ctx, (target, recreation) => recreateStream(target, recreation, ctx));
}
