import { compareConfiguration, expandStreamSelection, forwardRunEvents, assessDrift } from '../../engine';
import { workerFile } from '../installation';
import { createEventLogger, type Outcome } from '../output';
import type { Invocation } from '../readArguments';
import { resolveReadOnlySettings, unnamedServer } from '../resolveConnection';
import { findDefaultConfigurationSource } from '../locations';

export async function runDrift(invocation: Invocation, signal: AbortSignal): Promise<Outcome> {
  const settings = await resolveReadOnlySettings(invocation, signal, invocation.source && unnamedServer);
  const source = invocation.source ?? findDefaultConfigurationSource(invocation, settings.context);
  const streams = await expandStreamSelection(invocation, { settings, source }, signal);
  const request = { settings, source, ...(streams && { streams }), workerFile };
  const { pairs, problems } = await forwardRunEvents(
    compareConfiguration(request, signal),
    createEventLogger(invocation),
  );
  const result = { compared: pairs.map(({ compared }) => compared), problems };
  return { ...assessDrift(result, streams), result };
}
