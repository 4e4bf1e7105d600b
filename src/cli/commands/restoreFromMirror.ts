import {
  BackupError,
  buildPromotionSteps,
  decidePromotion,
  inspectMirror,
  promoteMirror,
  type OperationContext,
  type RestorePlan,
  type RestoreRequest,
} from '../../engine';
import { readVersion } from '../installation';
import { assertUsableSafetyLocation, findDefaultConfigurationFolder } from '../locations';
import { type Outcome } from '../output';
import { usageError, type Invocation } from '../readArguments';
import { runRestorePlan, type TargetRequest } from './runRestorePlan';

/** Replaces a lost stream with a copy of its mirror. */
export async function restoreFromMirror(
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
  const steps = buildPromotionSteps(mirror, origin).filter(({ command }) => command?.id !== 'promoteMirror');
  const notes = [
    ...(mirror.subjectsAreKnown || specified ? [] : [inferredNote]),
    ...steps.map(({ text, why = '' }) => `${text} ${why}`),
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
    return run.result;
  };
  const { streams } = await promoteMirror({ ...options, mirror, runPlan }, ctx);
  if (outcome !== undefined) return outcome;
  const { code = 'notSupported', message = '' } = streams[0]?.error ?? {};
  throw new BackupError(code, `Mirror ${stream} could not be backed up. ${message}`);
}
