// Measures how long lost messages take to return to streams and buckets that are in use again.
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { measureRestore, startRun } from './comparisons.mjs';
import { countMessages, createStreams, forEachConcurrently, listNames, removeStreams } from './streams.mjs';

/**
 * Compares the backup and the restore of streams with those of the NATS CLI, and their repair with its plain restore. That restore
 * comes last in each run, because it also resets the streams.
 * @param {import('./comparisons.mjs').Comparison} comparison
 */
export async function compareRepairs(comparison) {
  const { workload, runs, nc, url, folder, tool, nats, measure } = comparison;
  const { repair } = tool;
  if (repair === undefined) throw new Error(`${tool.name} cannot repair streams`);
  const names = listNames(workload);
  const ourFolder = join(folder, tool.name);
  const natsFolder = join(folder, nats.name);
  const counts = await countMessages(nc);
  const { messages, newMessages = 1, isBucket } = workload;
  // The new values of a bucket replace backed-up ones.
  const repaired = names.map((name) => `${name} ${messages + (isBucket ? 0 : newMessages)}`).join('\n');
  for (let run = 1; run <= runs; run++) {
    for (const each of startRun(comparison, run))
      await measure('backup', each, () => each.backup(url, join(folder, each.name)));
    await measureRestore(comparison, tool, ourFolder, counts);
    await comparison.wipe();
    await createStreams(nc, { ...workload, messages: newMessages });
    await measure('repair', tool, () => repair(url, ourFolder, ...names.flatMap((name) => ['--confirm', name])));
    if ((await countMessages(nc)) !== repaired) throw new Error('the repair did not return every message');
    await measureRestore(comparison, nats, natsFolder, counts, ['restore', 'repair']);
    for (const each of [ourFolder, natsFolder]) rmSync(each, { recursive: true });
  }
}

/**
 * Times a merge that writes the keys of a purged bucket back in place. The NATS CLI has no such operation.
 * @param {import('./comparisons.mjs').Comparison} comparison
 */
export async function measureKeyWrites(comparison) {
  const { workload, runs, nc, url, folder, tool, measure } = comparison;
  const jsm = await nc.jetstreamManager({ timeout: 60_000 });
  const ourFolder = join(folder, tool.name);
  const keys = Array.from({ length: workload.messages }, (_, index) => `key-${index}`);
  for (let run = 1; run <= runs; run++) {
    startRun(comparison, run);
    await removeStreams(nc);
    const bucket = await nc.jetstream().views.kv('bench');
    await forEachConcurrently(keys, (key) => bucket.put(key, Buffer.alloc(workload.messageSize, key)));
    await tool.backup(url, ourFolder);
    await jsm.streams.purge('KV_bench');
    await measure('merge', tool, () => tool.restore(url, ourFolder, '--existing', 'merge'));
    if ((await countMessages(nc)) !== `KV_bench ${keys.length}`) throw new Error('the merge did not return every key');
    rmSync(ourFolder, { recursive: true });
  }
}
