import { assessDrift, compareConfiguration, expandStreamSelection, type OperationContext } from '../../engine';
import { onlyNamedStreamOf } from '../../engine/helpers';
import { type Outcome } from '../output';
import type { Invocation } from '../readArguments';
import { resolveReadOnlySettings, unnamedServer } from '../resolveConnection';
import { findDefaultConfigurationSource } from '../locations';

export async function runDrift(invocation: Invocation, ctx: OperationContext): Promise<Outcome> {
  const settings = await resolveReadOnlySettings(invocation, ctx.signal, invocation.source && unnamedServer);
  const source = invocation.source ?? findDefaultConfigurationSource(invocation, settings.context);
  const streams = await expandStreamSelection(invocation, { settings, source }, ctx);
  const request = { settings, source, ...(streams && { streams }), defaultStream: onlyNamedStreamOf(invocation) };
  const { pairs, problems } = await compareConfiguration(request, ctx);
  const result = { compared: pairs.map(({ compared }) => compared), problems };
  return { ...assessDrift(result, streams), result };
}
