import assert from 'node:assert/strict';
import { BackupError } from '../../src/engine';
import { runSequentially } from '../../src/extension/services/runs/cancellation';
import { Runner } from '../../src/extension/services/runs/runner';
import { Settings } from '../../src/extension/services/settings';
import { Log } from '../../src/extension/ui/log';
import { runtime } from '../support/engine/engineRun';

describe('sequential operations', () => {
  const runner = new Runner(new Settings(), new Log(), runtime);
  after(() => runner.dispose());

  /** Simulates an operation that is canceled just as it finishes. */
  async function cancelAtEnd(): Promise<string> {
    await Promise.resolve();
    for (const run of runner.runs) run.cancel();
    return 'whole';
  }

  it('skip the remaining operations if one is canceled, even if it had already finished its work', async () => {
    const results: string[] = [];
    await runSequentially(['first', 'second'], async (name, token) => {
      results.push(`${name}: ${await runner.run(name, cancelAtEnd, token)}`);
    });
    assert.deepEqual(results, ['first: whole']);
  });

  it('continue after a failure and report all failures at the end', async () => {
    const started: string[] = [];
    const all = runSequentially(['first', 'second', 'third'], (name) => {
      started.push(name);
      return name === 'third' ? Promise.resolve() : Promise.reject(new BackupError('fileAccess', `No ${name}.`));
    });
    await assert.rejects(all, { code: 'fileAccess', message: 'No first. No second.' });
    assert.deepEqual(started, ['first', 'second', 'third']);
  });
});
