import {
  BackupError,
  buildPromotionSteps,
  CatalogReader,
  decidePromotion,
  inspectMirror,
  openBackup,
  parseMessageFilter,
  parseNextSequenceOption,
  planSelectedStreams,
  promoteMirror,
  type OperationContext,
  type RestorePlan,
  type RestoreRequest,
} from '../../engine';
import { readBeforeTime } from '../applyAsOf';
import { readBackUpFirst } from '../checkSafetyBackups';
import { readVersion } from '../installation';
import {
  assertUsableSafetyLocation,
  findBackupLocation,
  findDefaultConfigurationFolder,
  findSafetyLocation,
  readBackups,
} from '../locations';
import type { Outcome } from '../output';
import { checkMode, usageError, type Invocation } from '../readArguments';
import { readOverrides } from '../readOverrides';
import { resolveWritableSettings, unnamedServer } from '../resolveConnection';
import { runResolve } from './resolve';
import { runConsumerRestore } from './restoreConsumers';
import { runEntryRestore } from './restoreEntries';
import { runRestorePlan, type TargetRequest } from './runRestorePlan';

const existingModes = ['fail', 'skip', 'update', 'replace', 'replace-empty', 'merge'] as const;

export async function runRestore(invocation: Invocation, ctx: OperationContext): Promise<Outcome> {
  const { flags, parallel } = invocation;
  checkMode(invocation);
  if (flags.consumer !== undefined) return await runConsumerRestore(invocation, flags.consumer, ctx);
  if (flags.key !== undefined) return await runEntryRestore(invocation, ctx);
  if (flags.resolve !== undefined) return await runResolve(invocation, ctx);
  const existing = readExistingMode(invocation);
  const backUpFirst = readBackUpFirst(invocation);
  if (!backUpFirst && existing !== 'update') throw usageError('--no-backup-first applies only with --existing update.');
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
    backUpFirst,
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
  const fromMirror = flags['from-mirror'];
  if (fromMirror !== undefined && flags.existing === undefined)
    return await restoreFromMirror(invocation, fromMirror, request, ctx);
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
    { ...request, fromMirror },
    ctx,
  );
  return await runRestorePlan(invocation, request, plan, ctx);
}

function readExistingMode({ flags: { existing = 'fail' } }: Invocation): RestoreRequest['existing'] {
  const mode = existingModes.find((each) => each === existing);
  if (mode === undefined) throw usageError('--existing must be fail, skip, update, replace, replace-empty or merge.');
  return mode;
}

/** Replaces a lost stream with a copy of its mirror. */
async function restoreFromMirror(
  invocation: Invocation,
  stream: string,
  target: TargetRequest,
  ctx: OperationContext,
): Promise<Outcome> {
  const { settings, safetyFolder, overrides, confirmedDeletions } = target;
  const findConfigurationFolder = () =>
    findDefaultConfigurationFolder(invocation, invocation.flags.name ?? settings.context);
  const mirror = await inspectMirror({ settings, stream, findConfigurationFolder }, ctx);
  const { origin } = mirror;
  if (origin === stream)
    throw usageError(`Mirror ${stream} has the name of its origin, so it must be promoted in VS Code.`);
  const specified = overrides.config?.['subjects'];
  const subjects = Array.isArray(specified) ? specified.filter((each) => typeof each === 'string') : mirror.subjects;
  // The user confirms the plan below, before anything is deleted.
  const options = { ...target, as: origin, subjects, confirmed: [origin], inactive: false, toolVersion: readVersion() };
  // Throws if the promotion is not possible, which matters more than a problem with the location.
  decidePromotion(mirror, options);
  await assertUsableSafetyLocation(invocation, { location: safetyFolder, context: settings.context }, false);

  const inferredNote = `The subjects ${subjects.join(', ')} were inferred from the messages. To set others, use --config.`;
  const steps = buildPromotionSteps(mirror, origin);
  const texts = steps.map(({ text, why = '' }) => `${text} ${why}`);
  const copyIndex = steps.findIndex(({ command }) => command?.id === 'promoteMirror');
  const notes = [
    ...(mirror.subjectsAreKnown || specified ? [] : [inferredNote]),
    ...texts.slice(0, copyIndex),
    `${origin} gets the consumers and limits of ${stream}.`,
  ];
  let outcome: Outcome | undefined;
  const runPlan = async (request: RestoreRequest, plan: RestorePlan) => {
    const run = await runRestorePlan(
      invocation,
      { ...target, ...request, confirmedDeletions },
      { plan, notes, gaps: [] },
      ctx,
    );
    outcome = run;
    if (run.result.streams.some((each) => each.outcome === 'restored'))
      outcome = { ...run, nextSteps: [...texts.slice(copyIndex + 1), ...(outcome.nextSteps ?? [])] };
    return run.result;
  };
  const { streams } = await promoteMirror({ ...options, mirror, runPlan }, ctx);
  if (outcome !== undefined) return outcome;
  const { code = 'notSupported', message = '' } = streams[0]?.error ?? {};
  throw new BackupError(code, `Mirror ${stream} could not be backed up. ${message}`);
}
