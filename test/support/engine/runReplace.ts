import assert from 'node:assert/strict';
import { replaceStreams, type ReplaceRequest } from '../../../src/engine/jobs/replace/replaceStreams';
import { planRestore } from '../../../src/engine/jobs/restore/planRestore';
import type { PlannedStream } from '../../../src/engine/jobs/restore/restorePlan';
import type { StreamRestoreResult } from '../../../src/engine/results';
import { backupRequest, finishRun, plainSettings, restoreRequest, runBackup } from './engineRun';

const never = new AbortController().signal;

/** A planned replace of one stream. */
export interface PlannedReplace {
  planned: PlannedStream;
  run: () => Promise<StreamRestoreResult>;
}

/** Backs up one stream, and returns a function that plans a confirmed replace from that backup. */
export async function backUpForReplace(
  url: string,
  stream: string,
  folder: string,
): Promise<(more?: Partial<ReplaceRequest>) => Promise<PlannedReplace>> {
  const settings = plainSettings(url);
  const { result: saved } = await runBackup(backupRequest(settings, `${folder}/sets`, { streams: [stream] }));
  assert.equal(saved.streams[0]?.outcome, 'backedUp', saved.streams[0]?.error?.message);
  const base = restoreRequest(settings, saved.directory ?? '', { existing: 'replace', cleanUp: [stream] });
  return async (more = {}) => {
    const request = { ...base, safetyFolder: `${folder}/safety`, toolVersion: '0.0.0', ...more };
    const { result: plan } = await finishRun(planRestore(request, never));
    const [planned] = plan.streams;
    assert.ok(planned);
    const run = async () => {
      const [result] = (await finishRun(replaceStreams(request, plan, never))).result.streams;
      assert.ok(result);
      return result;
    };
    return { planned, run };
  };
}
