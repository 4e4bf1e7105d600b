/** Gives the configuration operations the means to recreate or delete a stream. They cannot import a restore, because a restore uses them. */
import type { RestoreConfigurationResult } from '../../results/configurationResults';
import { applyConfiguration as apply } from '../configuration/apply';
import type { RunRecreation } from '../configuration/applyRecreations';
import { assertApplyStaysEncrypted } from '../configuration/backUpLosingStreams';
import type { ApplyRequest, ConfigurationPlan, ConfigurationRequest } from '../configuration/plan/plan';
import { planConfiguration as plan } from '../configuration/plan/planSource';
import { applyWithDeletions } from '../delete/applyWithDeletions';
import { addRemovalWarnings } from '../delete/planRemoval';
import type { OperationContext } from '../run/operationContext';
import { checkRecreation } from './planRecreation';
import { recreateStream } from './recreateStream';

/** Plans the changes that apply a source's configurations, including recreations and deletions. Changes nothing. */
export async function planConfiguration(
  request: ConfigurationRequest,
  ctx: OperationContext,
): Promise<ConfigurationPlan> {
  const planned = await plan(request, ctx, (recreation) => checkRecreation(request.settings, recreation, ctx));
  return await addRemovalWarnings(request.settings, planned, ctx.signal);
}

/** Applies the recreations, creations, updates and deletions of a plan. */
export async function applyConfiguration(
  request: ApplyRequest,
  planned: ConfigurationPlan,
  ctx: OperationContext,
): Promise<RestoreConfigurationResult> {
  const { safety, backUpFirst } = request;
  if (safety !== undefined) await assertApplyStaysEncrypted({ ...safety, backUpFirst }, planned, ctx);
  const recreate: RunRecreation = (target, recreation) => recreateStream(target, recreation, ctx);
  return await applyWithDeletions(request, planned, (hook) => apply(request, planned, ctx, recreate, hook), ctx);
}
