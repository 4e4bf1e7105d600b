import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { availableParallelism, loadavg, tmpdir } from 'node:os';
import { join } from 'node:path';
import { connect } from 'nats';
import { root } from '../launch.mjs';
import { getNatsCli, getNatsServer } from '../tools/nats.mjs';
import { runProgramOk } from '../tools/runProgram.mjs';
import { messageOf, say, timed } from '../tools/say.mjs';
import { commandLine, ourselves } from './contestants.mjs';
import { benchInVscode } from './inVscode.mjs';
import { startRelay } from './link.mjs';
import { benchOptions } from './options.mjs';
import { countMessages, makeStreams, removeStreams } from './streams.mjs';
import { printTable } from './table.mjs';
import { startTarget } from './target.mjs';

/** @type {import('./table.mjs').Measurement[]} */
const measurements = [];
try {
  const options = benchOptions(process.argv.slice(2));
  await timed('build', 'the engine and the production bundle', async () => {
    await runProgramOk(process.execPath, [join(root, 'node_modules', 'typescript', 'bin', 'tsc'), '-b'], { cwd: root });
    await runProgramOk(process.execPath, ['esbuild.mjs', '--production'], { cwd: root });
  });
  for (const workload of options.workloads) {
    for (const version of options.servers) await benchWorkload(workload, version, options);
    // At once: who ends a long bench has what was measured until then.
    printTable(measurements.filter((each) => each.workload === workload.title));
  }
  const inVscode = options.inVscode > 0 ? await benchInVscode(options.servers.at(-1) ?? '', options.inVscode) : [];
  if (options.json !== undefined) {
    writeFileSync(options.json, `${JSON.stringify({ measurements, inVscode }, undefined, 2)}\n`);
  }
} catch (error) {
  console.error(messageOf(error));
  process.exitCode = 1;
}

/**
 * @param {import('./workloads.mjs').Workload} workload
 * @param {string} version
 * @param {import('./options.mjs').BenchOptions} options
 */
async function benchWorkload(workload, version, { runs, parallel }) {
  const topic = `${workload.id}, nats-server ${version}`;
  const [program, cli] = [await getNatsServer(version), await getNatsCli()];
  const folder = mkdtempSync(join(tmpdir(), 'jetstream-bench-'));
  const target = await startTarget(program, folder, workload.cluster);
  const link = await startRelay(target.url, workload.roundTripMs);
  const nc = await connect({ servers: target.url });
  const contestants = [await ourselves(parallel), commandLine(cli, Number(version.split('.')[1]) >= 15)];
  try {
    const bytes = await timed(topic, `making ${workload.title}`, () => makeStreams(nc, workload));
    for (let run = 1; run <= runs; run++) {
      say(topic, `run ${run} of ${runs}, load ${loadavg()[0]?.toFixed(1)} on ${availableParallelism()} processors`);
      // Whoever comes second finds warmer caches.
      for (const contestant of run % 2 === 1 ? contestants : contestants.toReversed()) {
        const own = join(folder, `${contestant.name} ${run}`);
        for (const [operation, cost] of await measure(nc, contestant, link.url, own)) {
          const { title } = workload;
          measurements.push({ workload: title, server: version, operation, who: contestant.name, ...cost, bytes });
        }
      }
    }
  } finally {
    for (const contestant of contestants) contestant.stop();
    await nc.close();
    link.stop();
    await target.stop();
    rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
  }
}

/**
 * @param {import('nats').NatsConnection} nc
 * @param {import('./contestants.mjs').Contestant} contestant
 * @param {string} url
 * @param {string} folder
 * @returns {Promise<[string, import('./contestants.mjs').Cost][]>}
 */
async function measure(nc, contestant, url, folder) {
  const before = await countMessages(nc);
  mkdirSync(folder);
  /** @type {[string, import('./contestants.mjs').Cost][]} */
  const costs = [['backup', await contestant.backup(url, folder)]];
  if (contestant.verify !== undefined) costs.push(['verify', await contestant.verify(folder)]);
  await removeStreams(nc);
  costs.push(['restore', await contestant.restore(url, folder)]);
  if ((await countMessages(nc)) !== before) throw new Error(`${contestant.name} has not restored every message`);
  rmSync(folder, { recursive: true });
  return costs;
}
