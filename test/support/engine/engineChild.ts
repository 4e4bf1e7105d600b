/**
 * Child process of {@link EngineProcess}. It runs the requested engine operations and periodically reports its memory
 * use.
 */
import { backup } from '../../../src/engine/jobs/backup/backup';
import { replaceStreams } from '../../../src/engine/jobs/replace/replaceStreams';
import { planRestore } from '../../../src/engine/jobs/restore/planRestore';
import { restore } from '../../../src/engine/jobs/restore/restore';
import { verifyBackup } from '../../../src/engine/jobs/verify/verify';
import { toBackupError } from '../../../src/engine/errors';
import type { RunEvent } from '../../../src/engine/progress';
import type { EngineOrder, EngineReport } from './engineProcess';

const send = (report: EngineReport) => process.send?.(report);
let cancel = new AbortController();

process.on('message', (order: EngineOrder | 'cancel') => {
  if (order === 'cancel') return cancel.abort();
  cancel = new AbortController();
  perform(order, cancel.signal)
    .then((result) => send({ kind: 'result', result }))
    .catch((error: Error) => {
      send({ kind: 'failed', error: error.stack ?? error.message, code: toBackupError(error).code });
    });
});
process.on('disconnect', () => process.exit());
setInterval(() => send({ kind: 'memory', bytes: process.memoryUsage.rss() }), 20);

async function perform(order: EngineOrder, signal: AbortSignal): Promise<unknown> {
  switch (order.verb) {
    case 'backup':
      return await follow(backup(order.request, signal));
    case 'verify':
      return await follow(verifyBackup(order.request, signal));
    case 'restore': {
      const plan = await follow(planRestore(order.request, signal), () => undefined);
      return await follow(restore(order.request, plan, signal));
    }
    case 'replace': {
      const plan = await follow(planRestore(order.request, signal), () => undefined);
      return await follow(replaceStreams(order.request, plan, signal));
    }
  }
}

async function follow<Result>(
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
