import { toPlainError } from '../../../errors';
import type { NextStep } from '../../../nextStep';
import type { ReplacedStream, StreamRestoreResult } from '../../../results/runResults';
import type { OperationContext } from '../../run/operationContext';
import type { SafetyBackupRequest } from '../../safety/createSafetyBackup';
import type { SafeDeletion } from '../../safety/safeDeletion';
import type { KnownServer } from '../../server/knownServer';
import type { ServerTarget } from '../../server/withApi';
import { describeMqttRestart } from '../plan/effects/mqttWarnings';
import type { EmptyOriginal, PlannedStream } from '../plan/restorePlan';
import { removeHalfCreatedStream } from './removeHalfCreatedStream';
import { recreateEmptyStream, rollBackStream, type FailedUpload } from './rollback';

/**
 * Puts a deleted stream back after the restore of its replacement failed. Ends or interrupts `deletion`.
 *
 * @returns Where the original stream is now, and what the rollback leaves for the user to do.
 */
export async function rollBackReplacement(
  target: SafetyBackupRequest & { server: KnownServer },
  { name, upload, emptyOriginal }: PlannedStream,
  result: StreamRestoreResult,
  deletion: SafeDeletion,
  ctx: OperationContext,
): Promise<{ now: ReplacedStream['now']; nextSteps: string[]; steps?: NextStep[] }> {
  const nextSteps: string[] = [];
  const failed: FailedUpload = {
    upload: result.leftBehind === 'nothing' ? undefined : upload,
    removeLeftover: async (failedUpload) => {
      const folder = await removeHalfCreatedStream(target, failedUpload, emptyOriginal !== undefined, ctx);
      if (folder === undefined) return;
      const text = `Stream ${name} was used after its restore failed, and the rollback does not include those changes. They are only in ${folder}`;
      ctx.emit({ kind: 'message', level: 'warning', text });
      nextSteps.push(text);
    },
  };
  if (emptyOriginal !== undefined)
    return { now: await rollBackEmptyStream(target, emptyOriginal, result, failed, deletion, ctx), nextSteps };
  const { savedIn } = deletion.report;
  if (savedIn !== undefined) {
    try {
      const advice = await deletion.step('putBack', () => rollBackStream(target, savedIn, name, failed, ctx));
      await deletion.end();
      ctx.emit({ kind: 'message', level: 'warning', text: `Stream ${name} was rolled back to its safety backup.` });
      return { now: 'putBack', nextSteps: [...nextSteps, ...advice, ...describeMqttRestart(name)] };
    } catch (thrown) {
      const text = `The original stream ${name} was deleted and could not be rolled back. Restore it from ${savedIn}.`;
      ctx.emit({ kind: 'message', level: 'error', text: `${text} ${toPlainError(thrown).message}` });
    }
  }
  await deletion.interrupt();
  if (result.error?.code !== 'streamExists') return { now: 'onlyInBackup', nextSteps };
  const resolution = savedIn === undefined ? 'finish' : 'roll-back';
  nextSteps.push(
    `Stop the client that created stream ${name}, then ${savedIn === undefined ? 'finish' : 'roll back'} the operation.`,
  );
  return {
    now: 'onlyInBackup',
    nextSteps,
    steps: [{ kind: 'resolve', stream: name, resolution, location: target.safetyFolder }],
  };
}

/** Creates an empty stream again after its replacement failed, unless its name is in use. Ends or interrupts `deletion`. */
async function rollBackEmptyStream(
  target: ServerTarget,
  original: EmptyOriginal,
  { restoredAs: name, error }: StreamRestoreResult,
  { upload, removeLeftover }: FailedUpload,
  deletion: SafeDeletion,
  ctx: OperationContext,
): Promise<ReplacedStream['now']> {
  let isNameTaken = error?.code === 'streamExists';
  if (!isNameTaken) {
    try {
      await deletion.step('putBack', async () => {
        if (upload !== undefined) await removeLeftover(upload);
        await recreateEmptyStream(target, original, ctx);
      });
      await deletion.end();
      ctx.emit({ kind: 'message', level: 'warning', text: `The empty stream ${name} was created again.` });
      return 'putBack';
    } catch (thrown) {
      const { code, message } = toPlainError(thrown);
      isNameTaken = code === 'streamExists' && upload === undefined;
      ctx.emit({
        kind: 'message',
        level: 'error',
        text: `The empty stream ${name} could not be rolled back. ${message}`,
      });
    }
  }
  // If another client has created the stream, the server is in the same situation as before, and nothing is unfinished.
  await (isNameTaken ? deletion.end() : deletion.interrupt());
  return 'deleted';
}
