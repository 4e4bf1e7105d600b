/**
 * Child process of {@link EngineProcess}. It runs the requested engine operations and periodically reports its memory
 * use.
 */
import { backup } from '../../../src/engine/jobs/backup/backup';
import { restore } from '../../../src/engine/jobs/restore/restore';
import { planRestore } from '../../../src/engine/jobs/restore/plan/planRestore';
import { uploadStreams } from '../../../src/engine/jobs/restore/upload/uploadStreams';
import { verifyBackup } from '../../../src/engine/jobs/verify/verify';
import { toBackupError } from '../../../src/engine/errors';
import type { RunEvent } from '../../../src/engine/progress';
import type { EngineCommand, EngineReport } from './engineProcess';

const send = (report: EngineReport) => process.send?.(report);
let abortController = new AbortController();

process.on('message', (command: EngineCommand | 'cancel') => {
  if (command === 'cancel') return abortController.abort();
  abortController = new AbortController();
  runCommand(command, abortController.signal)
    .then((result) => send({ kind: 'result', result }))
    .catch((error: Error) => {
      send({ kind: 'failed', error: error.stack ?? error.message, code: toBackupError(error).code });
    });
});
process.on('disconnect', () => process.exit());
setInterval(() => send({ kind: 'memory', bytes: process.memoryUsage.rss() }), 20);

async function runCommand(command: EngineCommand, signal: AbortSignal): Promise<unknown> {
  switch (command.verb) {
    case 'backup':
      return await awaitResult(backup(command.request, signal));
    case 'verify':
      return await awaitResult(verifyBackup(command.request, signal));
    case 'restore': {
      const plan = await awaitResult(planRestore(command.request, signal), () => undefined);
      return await awaitResult(uploadStreams(command.request, plan, signal));
    }
    case 'replace': {
      const plan = await awaitResult(planRestore(command.request, signal), () => undefined);
      return await awaitResult(restore(command.request, plan, signal));
    }
  }
}

async function awaitResult<Result>(
  run: AsyncIterable<RunEvent<Result>>,
  onProgress = () => send({ kind: 'begun' }),
): Promise<Result> {
  for await (const event of run) {
    if (event.kind === 'progress') onProgress();
    if (event.kind === 'finished') return event.result;
    if (event.kind === 'message') send({ kind: 'message', text: event.text });
  }
  throw new Error('the run ended without a result');
}
