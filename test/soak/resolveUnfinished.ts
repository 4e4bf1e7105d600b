import assert from 'node:assert/strict';
import { messageOf } from '../../src/engine/errors';
import { findOperations } from '../../src/engine/jobs/journal/findOperations';
import { planResolution } from '../../src/engine/jobs/recovery/interrupted/planResolution';
import { resolveOperation } from '../../src/engine/jobs/recovery/interrupted/resolveOperation';
import { finishRun, plainSettings } from '../support/engine/engineRun';
import type { Finding } from './finding';
import { context } from './run';

/** Resolves the unfinished operation, if there is one, and returns what was done. Adds a failure to `findings`. */
export async function resolveUnfinished(
  url: string,
  safetyFolder: string,
  resolution: 'finish' | 'rollBack',
  findings: Finding[],
): Promise<'finish' | 'rollBack' | 'no record' | 'unresolved'> {
  const { operations } = await findOperations(safetyFolder);
  // The upload of a swap has a record of its own if it relaxes a limit.
  const operation = operations.find(({ kind }) => kind !== 'restore') ?? operations[0];
  if (operation === undefined) return 'no record';
  const settings = plainSettings(url, context);
  const request = { settings, safetyFolder, parallel: 1, toolVersion: '0.0.0', confirmed: [operation.stream] };
  try {
    const { result } = await finishRun(async (ctx) => {
      const plan = await planResolution({ ...request, folder: operation.folder, resolution }, ctx);
      return await resolveOperation(request, plan, ctx);
    });
    assert.ok(result.isResolved, result.restore?.streams[0]?.error?.message);
    return resolution;
  } catch (error) {
    findings.push({ broken: 'left-over', text: `${resolution} failed: ${messageOf(error)}` });
    return 'unresolved';
  }
}
