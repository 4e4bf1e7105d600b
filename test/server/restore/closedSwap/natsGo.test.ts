import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { RetentionPolicy } from 'nats';
import { buildGoProgram } from '../../../support/application/buildGoProgram';
import { backlog, history, mergeCommand, useSwapSite } from '../../../support/application/useSwapSite';
import { eventually } from '../../../support/eventually';
import { newestVersion } from '../../../support/servers/tools';

describe('a nats.go worker that restarts after every failure @matrix', () => {
  const site = useSwapSite(newestVersion, 3);

  it('receives every acknowledged and every returned message of a merge', async () => {
    const program = await buildGoProgram('natsGo', site.tool.folder());
    await site.loseBacklog({ retention: RetentionPolicy.Interest });
    const worker = spawn(program, [site.url()]);
    const exited = once(worker, 'exit');
    const lines: string[] = [];
    createInterface(worker.stdout).on('line', (line) => lines.push(line));
    const list = (event: string) =>
      lines.flatMap((line) => (line.startsWith(event) ? line.slice(event.length + 1) : []));
    const awaitMore = async (event: string, count: number) => {
      const total = list(event).length + count;
      await eventually(() => assert.ok(list(event).length >= total, lines.at(-1)));
    };
    try {
      await awaitMore('received', 5);
      const run = site.startHeld(mergeCommand, (step) =>
        step.endsWith('the upload') ? awaitMore('restart', 1) : undefined,
      );
      const { code, out, log } = await run.ended;
      assert.equal(code, 0, out + log);
      await awaitMore('sent', 5);
      const owed = [...backlog, ...list('sent')];
      await eventually(() =>
        assert.deepEqual(
          owed.filter((payload) => !list('received').includes(payload)),
          [],
        ),
      );
      assert.deepEqual(
        list('received').filter((payload) => history.includes(payload)),
        [],
      );
      await site.assertOpen();
    } finally {
      worker.kill('SIGKILL');
      await exited;
    }
  });
});
