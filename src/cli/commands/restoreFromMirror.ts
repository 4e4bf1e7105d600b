import {
  assertPromotionPlanHolds,
  backup,
  BackupError,
  buildPromotionSteps,
  consumeTemporaryBackup,
  decidePromotion,
  inspectMirror,
  planRestore,
  temporaryBackupOptions,
  type OperationContext,
} from '../../engine';
import { readVersion } from '../installation';
import { assertUsableSafetyLocation } from '../locations';
import { type Outcome } from '../output';
import type { Invocation } from '../readArguments';
import { usageError } from '../usageError';
import { runRestorePlan, type TargetRequest } from './runRestorePlan';

/** Replaces a lost stream with a copy of its mirror. */
export async function restoreFromMirror(
  invocation: Invocation,
  stream: string,
  target: TargetRequest,
  ctx: OperationContext,
): Promise<Outcome> {
  const { settings, safetyFolder, parallel, overrides } = target;
  const mirror = await inspectMirror({ settings, stream }, ctx);
  const { origin } = mirror;
  if (origin === stream)
    throw usageError(`Mirror ${stream} has the name of its origin, so it must be promoted in VS Code.`);
  const specified = overrides.config?.['subjects'];
  const subjects = Array.isArray(specified) ? specified.filter((each) => typeof each === 'string') : mirror.subjects;
  // The user confirms the plan below, before anything is deleted.
  const promotion = decidePromotion(mirror, {
    as: origin,
    subjects,
    confirmed: [origin],
    assumeLost: target.assumeLost ?? [],
  });
  if (promotion.way !== 'copy') throw new BackupError('internal', `Mirror ${stream} must be promoted by copying.`);
  await assertUsableSafetyLocation(invocation, { location: safetyFolder, context: settings.context }, false);

  const backupRequest = {
    settings,
    streams: [stream],
    backupFolder: safetyFolder,
    parallel,
    toolVersion: readVersion(),
  };
  const saved = await backup({ ...backupRequest, ...temporaryBackupOptions }, ctx);
  const { outcome } = await consumeTemporaryBackup(saved, async () => {
    const {
      directory,
      streams: [{ error } = { error: undefined }],
    } = saved;
    if (directory === undefined || error !== undefined) {
      throw new BackupError(
        error?.code ?? 'notSupported',
        `Mirror ${stream} could not be backed up. ${error?.message ?? ''}`,
      );
    }
    const config = { ...promotion.restore.overrides.config, ...overrides.config };
    const request = {
      ...target,
      ...promotion.restore,
      cleanUp: target.cleanUp,
      inactive: false,
      overrides: { ...overrides, config },
    };
    const plan = await planRestore({ ...request, source: directory }, ctx);
    assertPromotionPlanHolds(mirror, plan);
    const inferredNote = `The subjects ${subjects.join(', ')} were inferred from the messages. To set others, use --config.`;
    const steps = buildPromotionSteps(mirror, origin).filter(({ command }) => command?.id !== 'promoteMirror');
    const notes = [
      ...(mirror.subjectsAreKnown || specified ? [] : [inferredNote]),
      ...steps.map(({ text, why = '' }) => `${text} ${why}`),
    ];
    const run = await runRestorePlan(invocation, request, { plan, notes, gaps: [] }, ctx);
    return { ...run.result, outcome: run };
  });
  return outcome;
}
