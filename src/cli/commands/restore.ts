import {
  openBackup,
  parseMessageFilter,
  parseNextSequenceOption,
  type OperationContext,
  type RestoreRequest,
} from '../../engine';
import { checkMode } from '../checkMode';
import { findBackupLocation, findSafetyLocation } from '../locations';
import type { Outcome } from '../output';
import type { Invocation } from '../readArguments';
import { readOverrides } from '../readOverrides';
import { resolveWritableSettings, unnamedServer } from '../resolveConnection';
import { usageError } from '../usageError';
import { planSelectedStreams } from './planSelectedStreams';
import { runResolve } from './resolve';
import { runConsumerRestore } from './restoreConsumers';
import { runEntryRestore } from './restoreEntries';
import { restoreFromMirror } from './restoreFromMirror';
import { runRestorePlan } from './runRestorePlan';

const existingModes = ['fail', 'skip', 'update', 'replace', 'replace-empty', 'merge'] as const;

export async function runRestore(invocation: Invocation, ctx: OperationContext): Promise<Outcome> {
  const { flags, parallel } = invocation;
  checkMode(invocation);
  if (flags.consumer !== undefined) return await runConsumerRestore(invocation, flags.consumer, ctx);
  if (flags.key !== undefined) return await runEntryRestore(invocation, ctx);
  if (flags.resolve !== undefined) return await runResolve(invocation, ctx);
  const existing = readExistingMode(invocation);
  const overrides = await readOverrides(invocation);
  const filter = parseMessageFilter(flags.until, flags.subject, { until: '--until', subjects: '--subject' });
  const nextSequence = parseNextSequenceOption(flags['next-sequence']);
  const backup = invocation.source === undefined ? undefined : openBackup(invocation.source);
  const source = await backup?.identify();
  const settings = await resolveWritableSettings(
    invocation,
    ctx.signal,
    source && (source.set?.context ?? unnamedServer),
  );
  const safetyFolder = findSafetyLocation(invocation, source);
  const request = {
    settings,
    existing,
    overrides,
    nextSequence,
    parallel,
    safetyFolder,
    cleanUp: flags.confirm ?? [],
    assumeLost: flags['assume-lost'] ?? [],
    acceptDamaged: flags['accept-damaged'] ?? [],
    otherLocations: [findBackupLocation(invocation, source)],
    inactive: flags['keep-outputs'] ? false : ('copiesInSameAccount' as const),
    renameBuckets: true,
    ...(filter && { filter }),
    ...(flags['rename-to'] !== undefined && { renameTo: flags['rename-to'] }),
  };
  if (flags['from-mirror'] !== undefined)
    return await restoreFromMirror(invocation, flags['from-mirror'], request, ctx);
  return await runRestorePlan(invocation, request, await planSelectedStreams(invocation, backup, request, ctx), ctx);
}

function readExistingMode({ flags: { existing = 'fail' } }: Invocation): RestoreRequest['existing'] {
  const mode = existingModes.find((each) => each === existing);
  if (mode === undefined) throw usageError('--existing must be fail, skip, update, replace, replace-empty or merge.');
  return mode;
}
