/** The child process of `killDuring`. It runs one replace or delete and exits. */
import { removeFromStreams, type RemoveRequest } from '../../../src/engine/jobs/delete/removeFromStreams';
import { openBackup } from '../../../src/engine/jobs/source/openBackup';
import { finishRun } from './engineRun';
import { runReplace, type PlannedReplace } from './replaceRun';

process.on('disconnect', () => process.exit());
process.once('message', (operation: PlannedReplace | RemoveRequest) => {
  if ('plan' in operation) operation.plan.backups = [openBackup(operation.plan.source)];
  const signal = new AbortController().signal;
  const run =
    'plan' in operation ? runReplace(operation) : finishRun((ctx) => removeFromStreams(operation, ctx), signal);
  void run.then(() => process.exit());
});
