import {
  CatalogReader,
  openBackup,
  parseMessageFilter,
  parseNextSequenceOption,
  planSelectedStreams,
  type OperationContext,
  type RestoreRequest,
} from '../../engine';
import { readBeforeTime } from '../applyAsOf';
import { findBackupLocation, findSafetyLocation, readBackups } from '../locations';
import type { Outcome } from '../output';
import { checkMode, usageError, type Invocation } from '../readArguments';
import { readOverrides } from '../readOverrides';
import { resolveWritableSettings, unnamedServer } from '../resolveConnection';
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
    confirmedDeletions: flags.confirm ?? [],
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
  const reader = new CatalogReader();
  const plan = await planSelectedStreams(
    {
      streams: invocation.streams,
      exclude: invocation.exclude,
      source: backup,
      before: readBeforeTime(invocation),
      location: invocation.directory,
      readBackups: (options) => readBackups(invocation, options, reader),
      manifests: reader.manifests,
    },
    request,
    ctx,
  );
  return await runRestorePlan(invocation, request, plan, ctx);
}

function readExistingMode({ flags: { existing = 'fail' } }: Invocation): RestoreRequest['existing'] {
  const mode = existingModes.find((each) => each === existing);
  if (mode === undefined) throw usageError('--existing must be fail, skip, update, replace, replace-empty or merge.');
  return mode;
}
