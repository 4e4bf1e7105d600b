import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { promisify } from 'node:util';
import { buildGoProgram } from '../../support/application/buildGoProgram';
import { useWipedServer } from '../../support/application/useWipedServer';
import { useCleanUp } from '../../support/disk/cleanUp';
import { eventually } from '../../support/eventually';
import { natsServerVersions } from '../../support/servers/tools';
import { readConsumer } from '../../support/streams/consumerClients';

/** The first build downloads and compiles the modules. */
const buildTimeoutMs = 600_000;

for (const version of natsServerVersions.slice(-2)) {
  describe(`the repair of asyncjobs after a wipe on nats-server ${version}`, () => {
    const cleanUp = useCleanUp();
    const site = useWipedServer(() => ({ version }));
    let program = '';
    beforeEach(async function () {
      this.timeout(buildTimeoutMs);
      program = await buildGoProgram('asyncjobs', site.folder());
    });

    const run = async (...args: string[]) =>
      (await promisify(execFile)(program, [site.server().url, ...args])).stdout.split('\n').filter(Boolean);

    async function startWorker(): Promise<void> {
      const worker = spawn(program, [site.server().url, 'work'], { stdio: 'ignore' });
      const exited = once(worker, 'exit');
      cleanUp(worker, async () => {
        worker.kill('SIGKILL');
        await exited;
      });
      await eventually(async () =>
        assert.ok((await readConsumer(site.server().url, 'CHORIA_AJ_Q_DEFAULT', 'WORKERS')).num_waiting > 0),
      );
    }

    const awaitCompletion = (jobs: string[], output = '') =>
      eventually(async () => {
        const completed = (await run('states', ...jobs)).filter((state) => state === 'complete').length;
        assert.equal(completed, jobs.length, `${completed} of ${jobs.length} jobs are complete.\n${output}`);
      });

    for (const newerCount of [0, 5]) {
      it(`completes 200 waiting jobs with a worker that keeps running and has finished ${newerCount} newer ones`, async () => {
        const waiting = await run('enqueue', '200');
        assert.equal(waiting.length, 200);
        await site.backUpAndWipe();
        await startWorker();
        const newer = await run('enqueue', String(newerCount));
        await awaitCompletion(newer);
        const { codes, output } = await site.followRepair();
        assert.deepEqual(codes, [0], output);
        await awaitCompletion([...waiting, ...newer, ...(await run('enqueue', '1'))], output);
        await site.assertNoAlarm();
      });
    }
  });
}
