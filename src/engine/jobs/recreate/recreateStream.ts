import { collectSteps } from '../../nextStep';
import type { RecreatedStream } from '../../results/configurationResults';
import type { Recreation } from '../configuration/plan/recreations';
import { assessRestore } from '../restore/assessRestore';
import { discardRestorePlan, type RestorePlan } from '../restore/plan/restorePlan';
import type { SavedOriginal } from '../restore/replace/backUpAndDelete';
import { replaceWithArchive } from '../restore/replace/replaceStream';
import type { OperationContext } from '../run/operationContext';
import type { SafetyBackupRequest } from '../safety/createSafetyBackup';
import type { KnownServer } from '../server/knownServer';
import { assertFollowersCurrent, planRecreation } from './planRecreation';

/** Replaces a stream with its own safety backup under new configurations, and rolls it back if that fails. */
export async function recreateStream(
  target: SafetyBackupRequest & { server: KnownServer },
  recreation: Recreation,
  ctx: OperationContext,
): Promise<RecreatedStream> {
  const { name: stream } = recreation.live;
  let latest: Pick<RestorePlan, 'streams'> = { streams: [] };
  const update = async ({ folder, isOutdated }: SavedOriginal) => {
    await discardRestorePlan(latest);
    const archive = await planRecreation(target.settings, recreation, folder, ctx);
    latest = archive.plan;
    if (!isOutdated) await assertFollowersCurrent(target, recreation, archive.planned, ctx);
    return archive;
  };
  const request = {
    ...target,
    existing: 'replace' as const,
    overrides: {},
    confirmedDeletions: [stream],
    isRecreation: true,
  };
  const source = { stream, kind: 'replace' as const, recreatedAs: recreation.config, update };
  const result = await replaceWithArchive(request, source, ctx).finally(() => discardRestorePlan(latest));
  // The live stream would have lost its expired messages too, unless the plan has announced their deletion.
  delete result.expired;
  const { status, findings, details } = assessRestore(target.settings.context, { streams: [result], seconds: 0 });
  const { savedIn, pausedSeconds } = result.replaced ?? {};
  const facts = {
    stream,
    ...(savedIn !== undefined && { savedIn }),
    ...(pausedSeconds !== undefined && { pausedSeconds }),
  };
  if (status === 'ok')
    return {
      ...facts,
      warnings: findings.flatMap(({ kind, text }) => (kind === undefined ? text : [])),
    };
  const error = {
    code: result.error?.code ?? 'restoredDiffers',
    message: details.join(' '),
    steps: collectSteps(findings),
  };
  return { ...facts, warnings: [], error };
}
