import assert from 'node:assert/strict';
import { applyConfiguration } from '../../../src/engine/jobs/configuration/apply';
import type { ConfigurationPlan } from '../../../src/engine/jobs/configuration/plan/plan';
import { planConfiguration } from '../../../src/engine/jobs/configuration/plan/planSource';
import { planStreamChange } from '../../../src/engine/jobs/configuration/plan/planStreamChange';
import { lookAtMirror } from '../../../src/engine/jobs/replace/lookAtMirror';
import { promoteInPlace } from '../../../src/engine/jobs/replace/promoteInPlace';
import { decidePromotion } from '../../../src/engine/jobs/replace/promotion';
import { replaceStreams } from '../../../src/engine/jobs/replace/replaceStreams';
import { planRestore } from '../../../src/engine/jobs/restore/planRestore';
import type { RestoreRequest } from '../../../src/engine/jobs/restore/restorePlan';
import type { ConnectionSettings } from '../../../src/engine/model';
import type { GuidedStep, RecoveryCommand } from '../../../src/engine/recoveryResults';
import type { StreamRestoreResult } from '../../../src/engine/results';
import { withClient } from '../streams/sampleStreams';
import { backupRequest, finishRun, restoreRequest, runBackup, workerFile } from './engineRun';

const never = new AbortController().signal;

/** Accounts and folders that the commands of guided steps use. */
export interface StepPlaces {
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
export async function runSteps(steps: readonly GuidedStep[], places: StepPlaces): Promise<void> {
  for (const { command, text, between } of steps) {
    const result = command === undefined ? undefined : await run(command, places, between);
    assert.deepEqual([result?.error, result?.differences ?? []], [undefined, []], text);
  }
}

async function run(
  command: RecoveryCommand,
  { here: settings, home = settings, folder, files }: StepPlaces,
  between: GuidedStep['between'],
): Promise<StreamRestoreResult | undefined> {
  const places = { from: settings, to: settings, folder };
  switch (command.id) {
    case 'backupStream': {
      const { result } = await runBackup(backupRequest(settings, folder, command.options));
      assert.equal(result.streams[0]?.outcome, 'backedUp');
      return undefined;
    }
    case 'changeStreams': {
      const plan = (await finishRun(planStreamChange({ settings, ...command.options }, never))).result;
      return await apply(settings, plan, folder);
    }
    case 'restoreConfiguration': {
      if (files === undefined) return undefined;
      const request = { settings, source: files, workerFile, ...command.options };
      return await apply(settings, (await finishRun(planConfiguration(request, never))).result, folder);
    }
    case 'copyStream': {
      const { streams, renameTo, existing = 'fail', config = {} } = command.options;
      const how: Partial<RestoreRequest> = { renameTo, existing, overrides: { config }, cleanUp: [renameTo] };
      const ends = between === undefined ? {} : between === 'toOrigin' ? { to: home } : { from: home };
      return await copy(streams, how, { ...places, ...ends });
    }
    case 'promoteMirror': {
      const { stream, as } = command.options;
      const seen = (await finishRun(lookAtMirror({ settings, stream }, never))).result;
      const wanted = { as, confirmed: [stream, seen.origin], assumeLost: [seen.origin] };
      const promotion = decidePromotion(seen, wanted);
      if (promotion.way === 'copy') return await copy([stream], promotion.restore, places);
      return await withClient(`nats://${settings.servers[0]}`, async (nc) => {
        // Cancel as soon as the origin is deleted. At that point, cancellation must have no effect.
        const late = new AbortController();
        nc.subscribe(`$JS.API.STREAM.DELETE.${seen.origin}`, { callback: () => late.abort() });
        await nc.flush();
        return (await finishRun(promoteInPlace({ settings, stream, ...wanted }, late.signal))).result.streams[0];
      });
    }
    default:
      return assert.fail(`nothing here runs ${command.id}`);
  }
}

async function apply(settings: ConnectionSettings, plan: ConfigurationPlan, undoFolder: string): Promise<undefined> {
  const request = { settings, confirmed: [], undoFolder };
  const { failed, applied } = (await finishRun(applyConfiguration(request, plan, never))).result;
  assert.deepEqual([failed, applied.length], [[], 1]);
}

async function copy(
  streams: string[],
  how: Partial<RestoreRequest>,
  { from, to, folder }: { from: ConnectionSettings; to: ConnectionSettings; folder: string },
): Promise<StreamRestoreResult | undefined> {
  const { result: saved } = await runBackup(backupRequest(from, folder, { streams }));
  assert.equal(saved.streams[0]?.outcome, 'backedUp', saved.streams[0]?.error?.message);
  const request = restoreRequest(to, saved.directory ?? '', { streams, ...how });
  const plan = (await finishRun(planRestore(request, never))).result;
  const places = { safetyFolder: folder, toolVersion: '0.0.0' };
  return (await finishRun(replaceStreams({ ...request, ...places }, plan, never))).result.streams[0];
}
