// Measures how long an ordinary account takes to return, whose streams spend most of that time waiting.
import { cpSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { measureRestore, startRun } from './comparisons.mjs';
import { countMessages, createStreams, listNames } from './streams.mjs';

/**
 * Compares each way to bring the streams back with the NATS CLI. That restores missing streams, and deletes them first for a
 * replace.
 * @param {import('./comparisons.mjs').Comparison} comparison
 * @param {import('./workloads.mjs').AccountOperation[]} operations
 */
export async function compareAccountRestores(comparison, operations) {
  const { workload, runs, nc, url, folder, tool, nats, measure, wipe } = comparison;
  const { repair } = tool;
  if (repair === undefined) throw new Error(`${tool.name} cannot repair streams`);
  const names = listNames(workload);
  const confirmations = names.flatMap((name) => ['--confirm', name]);
  const ourFolder = join(folder, tool.name);
  const natsFolder = join(folder, nats.name);
  const copy = join(folder, 'copy');
  const counts = await countMessages(nc);
  await tool.backup(url, ourFolder);
  await nats.backup(url, natsFolder);
  const commands = {
    restore: () => tool.restore(url, copy),
    repair: () => repair(url, copy),
    'repair used': () => repair(url, copy, ...confirmations),
    replace: () => tool.replace(url, copy, names),
    'first message': () => timeFirstMessage(nc, names, tool.restore(url, copy)),
  };
  for (let run = 1; run <= runs; run++) {
    startRun(comparison, run);
    for (const operation of operations) {
      // The safety backups and the records of one measurement would change the next repair.
      cpSync(ourFolder, copy, { recursive: true, preserveTimestamps: true });
      const messages = operation === 'repair used' ? 2 : 0;
      if (operation !== 'replace') await wipe();
      if (messages > 0) await createStreams(nc, { ...workload, messages });
      await measure(operation, tool, commands[operation]);
      const expected = names.map((name) => `${name} ${workload.messages + messages}`).join('\n');
      if ((await countMessages(nc)) !== expected) throw new Error(`the ${operation} did not return every message`);
      rmSync(copy, { recursive: true });
      if (operation === 'replace') await measure(operation, nats, () => nats.replace(url, natsFolder, names));
      else if (operation === 'first message') {
        await wipe();
        await measure(operation, nats, () => timeFirstMessage(nc, names, nats.restore(url, natsFolder)));
      } else await measureRestore(comparison, nats, natsFolder, counts, operation);
    }
  }
}

/**
 * Returns the cost of a restore, with the time after which the last stream replies to a publisher.
 * @param {import('nats').NatsConnection} nc
 * @param {string[]} names
 * @param {Promise<import('./implementations.mjs').Cost>} restore
 */
async function timeFirstMessage(nc, names, restore) {
  const startTime = performance.now();
  // The stream rejects this expectation, so its messages stay those of the backup.
  const publish = () =>
    nc.jetstream({ timeout: 250 }).publish(`${names.at(-1)}.x`, '', { expect: { lastSequence: 1 } });
  let isRunning = true;
  const poll = async () => {
    while (isRunning && (await publish().catch((error) => error.api_error)) === undefined) await delay(20);
    return (performance.now() - startTime) / 1000;
  };
  const [cost, seconds] = await Promise.all([restore.finally(() => (isRunning = false)), poll()]);
  return { ...cost, seconds };
}
