import {
  assessDrift,
  assessExport,
  backupConfiguration,
  compareConfiguration,
  expandStreamSelection,
  isWholeFolder,
  toDriftResult,
  type OperationContext,
} from '../../engine';
import { onlyNamedStreamOf } from '../../engine/helpers';
import { findDefaultConfigurationFolder, findDefaultConfigurationSource } from '../locations';
import { type Outcome } from '../output';
import type { Invocation } from '../readArguments';
import { readOverrides } from '../readOverrides';
import { resolveReadOnlySettings, unnamedServer } from '../resolveConnection';

export async function runExport(invocation: Invocation, ctx: OperationContext): Promise<Outcome> {
  const settings = await resolveReadOnlySettings(invocation, ctx.signal, invocation.source && unnamedServer);
  const directory = invocation.source ?? findDefaultConfigurationFolder(invocation, settings.context);
  const streams = await expandStreamSelection(invocation, { settings }, ctx);
  const request = { settings, directory, ...(streams && { streams }), defaultStream: onlyNamedStreamOf(invocation) };
  const excludeConsumers = invocation.flags['exclude-consumer'];
  const result = await backupConfiguration({ ...request, excludeConsumers }, ctx);
  return { ...assessExport(result), result };
}

export async function runDrift(invocation: Invocation, ctx: OperationContext): Promise<Outcome> {
  const overrides = await readOverrides(invocation);
  const settings = await resolveReadOnlySettings(invocation, ctx.signal, invocation.source && unnamedServer);
  const source = invocation.source ?? findDefaultConfigurationSource(invocation, settings.context);
  const streams = await expandStreamSelection(invocation, { settings, source }, ctx);
  const request = { settings, source, ...(streams && { streams }), defaultStream: onlyNamedStreamOf(invocation) };
  const excludeConsumers = invocation.flags['exclude-consumer'];
  const comparison = await compareConfiguration({ ...request, overrides, excludeConsumers }, ctx);
  const result = toDriftResult(comparison);
  const isBackup = comparison.source.kind === 'set' || comparison.source.kind === 'streamFolder';
  return {
    ...assessDrift(result, streams, { canDelete: isWholeFolder(comparison.source, request), isBackup }),
    result,
  };
}
