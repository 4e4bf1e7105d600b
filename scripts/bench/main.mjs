import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connect } from 'nats';
import { getNatsCli, getNatsServer } from '../tools/nats.mjs';
import { messageOf, runTimed } from '../tools/say.mjs';
import { build } from '../testRun/build.mjs';
import { compareAccountRestores } from './accounts.mjs';
import { compareFullBackups, compareIncrements } from './comparisons.mjs';
import { benchEncryptedUpload } from './encryptedUpload.mjs';
import { createNatsCliImplementation, createToolImplementation } from './implementations.mjs';
import { benchInVscode } from './inVscode.mjs';
import { startRelay } from './link.mjs';
import { benchLongHistory } from './longHistory.mjs';
import { benchManyAccounts } from './manyAccounts.mjs';
import { measureMessageExport } from './messages.mjs';
import { parseBenchOptions } from './options.mjs';
import { compareOutages } from './outages.mjs';
import { readCpuSeconds } from './processor.mjs';
import {
  measureConsumerRestores,
  measureDrills,
  measureKeyHistory,
  measureKeyRestores,
  measureMissingKeyRestores,
  measureObjectRestores,
} from './parts.mjs';
import { benchRemoteChain } from './remoteChain.mjs';
import { compareRepairs, measureKeyWrites } from './repairs.mjs';
import { benchSalvage } from './salvage.mjs';
import { createStreams, removeStreams } from './streams.mjs';
import { printTable, summarizeMeasurements } from './table.mjs';
import { awaitRemovedFiles, startBenchServers } from './target.mjs';

/** @type {import('./table.mjs').Measurement[]} */
const measurements = [];
try {
  const options = parseBenchOptions(process.argv.slice(2));
  await build();
  for (const workload of options.workloads) {
    for (const version of options.servers) {
      if (workload.uploads) measurements.push(...(await benchEncryptedUpload(workload, version, options.runs)));
      else if (workload.history) measurements.push(...(await benchLongHistory(workload, version, options.runs)));
      else if (workload.hasRemoteChain) measurements.push(...(await benchRemoteChain(workload, version, options.runs)));
      else if (workload.accounts) measurements.push(...(await benchManyAccounts(workload, version, options.runs)));
      else if (workload.salvages) measurements.push(...(await benchSalvage(workload, version, options.runs)));
      else await benchWorkload(workload, version, options);
    }
    // Print after each workload, so that an interrupted benchmark still shows its results so far.
    printTable(measurements.filter((each) => each.workload === workload.title));
  }
  const inVscode = options.inVscode ? await benchInVscode(options.servers.at(-1) ?? '', options.inVscode) : [];
  if (options.json !== undefined) {
    writeFileSync(
      options.json,
      `${JSON.stringify({ rows: summarizeMeasurements(measurements), measurements, inVscode }, undefined, 2)}\n`,
    );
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
  const program = await getNatsServer(version);
  const cli = await getNatsCli();
  const tool = await createToolImplementation(parallel);
  const nats = createNatsCliImplementation(cli, workload.streams === 1 && Number(version.split('.')[1]) >= 15);
  const folder = mkdtempSync(join(tmpdir(), 'jetstream-bench-'));
  const target = await startBenchServers(program, folder, workload.cluster);
  const relay = await startRelay(target.url, workload.roundTripMs);
  const nc = await connect({ servers: target.url });
  try {
    const bytes = await runTimed(topic, `creating ${workload.title}`, () => createStreams(nc, workload));
    /** @type {import('./comparisons.mjs').Comparison} */
    const comparison = {
      workload,
      runs,
      topic,
      nc,
      url: relay.url,
      folder,
      tool,
      nats,
      async wipe() {
        await awaitRemovedFiles(folder);
        await removeStreams(nc);
        await awaitRemovedFiles(folder);
      },
      async measure(operations, { name: who }, work) {
        // Flush earlier writes and deletions now, or the next operation that flushes would pay for them.
        spawnSync('sync');
        const cpuSecondsBefore = readCpuSeconds(target.pids);
        const cost = await work();
        const serverProcessor = readCpuSeconds(target.pids) - cpuSecondsBefore;
        for (const operation of [operations].flat())
          measurements.push({
            workload: workload.title,
            server: version,
            operation,
            who,
            ...cost,
            serverProcessor,
            bytes,
          });
      },
    };
    if (workload.existing !== undefined) await compareOutages(comparison, workload.existing);
    else if (workload.operations) await compareAccountRestores(comparison, workload.operations);
    else if (workload.exportsMessages) await measureMessageExport(comparison);
    else if (workload.part === 'keys') await measureKeyRestores(comparison);
    else if (workload.part === 'missing keys') await measureMissingKeyRestores(comparison);
    else if (workload.revisions) await measureKeyHistory(comparison);
    else if (workload.part === 'objects') await measureObjectRestores(comparison);
    else if (workload.part === 'consumers') await measureConsumerRestores(comparison);
    else if (workload.drills) await measureDrills(comparison, program);
    else if (workload.repairs === 'streams') await compareRepairs(comparison);
    else if (workload.repairs === 'keys') await measureKeyWrites(comparison);
    else await (workload.growth === undefined ? compareFullBackups(comparison) : compareIncrements(comparison));
  } finally {
    await nc.close();
    relay.stop();
    await target.stop();
    rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
  }
}
