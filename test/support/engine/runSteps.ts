import assert from 'node:assert/strict';
import { applyConfiguration, planConfiguration } from '../../../src/engine/jobs/recreate/configurationOperations';
import type { ConfigurationPlan } from '../../../src/engine/jobs/configuration/plan/plan';
import { planStreamChange } from '../../../src/engine/jobs/configuration/plan/planStreamChange';
import { inspectMirror } from '../../../src/engine/jobs/recovery/promote/inspectMirror';
import { copyStreams } from '../../../src/engine/jobs/restore/copyStreams';
import { promoteMirror } from '../../../src/engine/jobs/recovery/promote/promoteMirror';
import { decidePromotion } from '../../../src/engine/jobs/recovery/promote/promotion';
import { restore } from '../../../src/engine/jobs/restore/restore';
import { planRestore } from '../../../src/engine/jobs/restore/plan/planRestore';
import type { OperationContext } from '../../../src/engine/jobs/run/operationContext';
import type { ConnectionSettings } from '../../../src/engine/model';
import type { GuidedStep, RecoveryCommand } from '../../../src/engine/results/recoveryResults';
import { type RestoreResult, type StreamRestoreResult } from '../../../src/engine/results/runResults';
import { withClient } from '../streams/sampleStreams';
import { backupRequest, finishRun, restoreRequest, runBackup } from './engineRun';

/** Connections and folders that {@link runSteps} uses to execute the steps of a recovery guide. */
export interface StepTargets {
  /** Connection to the mirror's account. */
  here: ConnectionSettings;
  /** Connection to the origin's account, if it differs from the mirror's. */
  home?: ConnectionSettings;
  /** Folder for the backups that the steps create. */
  folder: string;
  /** Folder with the origin's configuration files. */
  files?: string;
}

/** Runs the engine operations behind the commands of guided steps, as if the user confirmed every prompt. */
export async function runSteps(steps: readonly GuidedStep[], targets: StepTargets): Promise<void> {
  for (const { command, text, between } of steps) {
    const result = command === undefined ? undefined : await runStepCommand(command, targets, between);
    assert.deepEqual([result?.error, result?.differences ?? []], [undefined, []], text);
  }
}

async function runStepCommand(
  command: RecoveryCommand,
  { here: settings, home = settings, folder, files }: StepTargets,
  between: GuidedStep['between'],
): Promise<StreamRestoreResult | undefined> {
  switch (command.id) {
    case 'backupStream': {
      const { result } = await runBackup(backupRequest(settings, folder, command.options));
      assert.equal(result.streams[0]?.outcome, 'backedUp');
      return undefined;
    }
    case 'changeStreams': {
      const plan = (await finishRun((ctx) => planStreamChange({ settings, ...command.options }, ctx))).result;
      return await applyPlan(settings, plan, folder);
    }
    case 'restoreConfiguration': {
      if (files === undefined) return undefined;
      const request = { settings, source: files, ...command.options };
      return await applyPlan(settings, (await finishRun((ctx) => planConfiguration(request, ctx))).result, folder);
    }
    case 'restoreStream': {
      const { source, streams } = command.options;
      const request = {
        ...restoreRequest(settings, source, {
          streams,
          existing: 'replace',
          confirmedDeletions: streams,
          assumeLost: streams,
        }),
        ...buildTarget(folder),
      };
      const plan = (await finishRun((ctx) => planRestore(request, ctx))).result;
      return await firstResultOf((ctx) => restore(request, plan, ctx));
    }
    case 'copyStream': {
      const { streams, renameTo, existing = 'fail', config = {} } = command.options;
      const [from, to] =
        between === 'toOrigin' ? [settings, home] : [between === undefined ? settings : home, settings];
      const options = { streams, renameTo, overrides: { config }, confirmedDeletions: [renameTo] };
      return await firstResultOf((ctx) =>
        copyStreams({ from, settings: to, existing, ...options, ...buildTarget(folder) }, ctx),
      );
    }
    case 'promoteMirror': {
      const { stream, as } = command.options;
      const mirrorState = (await finishRun((ctx) => inspectMirror({ settings, stream }, ctx))).result;
      const promotionOptions = { as, confirmed: [stream, mirrorState.origin], assumeLost: [mirrorState.origin] };
      const request = { settings, ...promotionOptions, mirror: mirrorState, ...buildTarget(folder) };
      if (decidePromotion(mirrorState, promotionOptions).way === 'copy')
        return await firstResultOf((ctx) => promoteMirror(request, ctx));
      return await withClient(`nats://${settings.servers[0]}`, async (nc) => {
        // Cancel as soon as the origin is deleted. At that point, cancellation must have no effect.
        const lateCancel = new AbortController();
        nc.subscribe(`$JS.API.STREAM.DELETE.${mirrorState.origin}`, { callback: () => lateCancel.abort() });
        await nc.flush();
        return await firstResultOf((ctx) => promoteMirror(request, ctx), lateCancel.signal);
      });
    }
    default:
      return assert.fail(`nothing here runs ${command.id}`);
  }
}

async function applyPlan(
  settings: ConnectionSettings,
  plan: ConfigurationPlan,
  undoFolder: string,
): Promise<undefined> {
  const request = { settings, confirmed: [], undoFolder };
  const { failed, applied } = (await finishRun((ctx) => applyConfiguration(request, plan, ctx))).result;
  assert.deepEqual([failed, applied.length], [[], 1]);
}

function buildTarget(safetyFolder: string) {
  return { safetyFolder, toolVersion: '0.0.0', parallel: 2 };
}

async function firstResultOf(
  start: (ctx: OperationContext) => Promise<RestoreResult>,
  signal?: AbortSignal,
): Promise<StreamRestoreResult | undefined> {
  return (await finishRun(start, signal)).result.streams[0];
}
