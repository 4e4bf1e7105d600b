/**
 * Child process of {@link EngineProcess}. It runs the requested engine operations and periodically reports its memory
 * use.
 */
import { backup } from '../../../src/engine/jobs/backup/backup';
import { restore } from '../../../src/engine/jobs/restore/restore';
import { planRestore } from '../../../src/engine/jobs/restore/plan/planRestore';
import { verifyBackup } from '../../../src/engine/jobs/sets/verify/verify';
import { toBackupError } from '../../../src/engine/errors';
import type { RunEvent } from '../../../src/engine/progress';
import { runConsumerRun } from './consumerRun';
import type { EngineCommand, EngineReport } from './engineProcess';
import { createContext } from './engineRun';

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
  const planning = createContext(signal, (event) => void (event.kind === 'message' && report(event)));
  const ctx = createContext(signal, report);
  switch (command.verb) {
    case 'backup':
      return await backup(command.request, ctx);
    case 'verify':
      return await verifyBackup(command.request, ctx);
    case 'restore':
      return await restore(command.request, await planRestore(command.request, planning), ctx);
    case 'restoreConsumers':
      return await runConsumerRun(command.request, ctx);
    case 'replace': {
      const plan = await planRestore(command.request, planning);
      for (const { merge } of plan.streams) if (merge) send({ kind: 'mergePlanned', merge: merge.report });
      return await restore(command.request, plan, ctx);
    }
  }
}

function report(event: RunEvent): void {
  send(event.kind === 'progress' ? { kind: 'begun' } : { kind: 'message', text: event.text });
}
