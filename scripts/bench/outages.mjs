// Measures how long a publisher is rejected while its stream is replaced or merged.
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { AckPolicy } from 'nats';
import { measureRestore, startRun } from './comparisons.mjs';
import { countMessages, listNames } from './streams.mjs';

const publishIntervalMs = 10;

/**
 * Compares the outage with the NATS CLI's plain restore of the same stream. That restore comes first in each run, because
 * it also resets the stream.
 * @param {import('./comparisons.mjs').Comparison} comparison
 * @param {'replace' | 'merge'} existing
 */
export async function compareOutages(comparison, existing) {
  const { workload, runs, nc, url, folder, tool, nats, measure } = comparison;
  const [stream = ''] = listNames(workload);
  const jsm = await nc.jetstreamManager({ timeout: 60_000 });
  const ourFolder = join(folder, tool.name);
  const natsFolder = join(folder, nats.name);
  const flags = ['--existing', existing, '--confirm', stream];
  if (existing === 'replace') flags.push('--next-sequence', 'auto');
  // With a durable consumer, the publisher also waits for the replicas.
  if (workload.replicas !== undefined)
    await jsm.consumers.add(stream, { durable_name: 'worker', ack_policy: AckPolicy.Explicit });
  const counts = await countMessages(nc);
  await nats.backup(url, natsFolder);
  for (let run = 1; run <= runs; run++) {
    startRun(comparison, run);
    await measureRestore(comparison, nats, natsFolder, counts, 'outage');
    await awaitReplicas(jsm, stream);
    await tool.backup(url, ourFolder);
    if (existing === 'merge') await jsm.streams.purge(stream, { seq: Math.floor(workload.messages / 2) + 1 });
    await measure('outage', tool, async () => {
      const restore = tool.restore(url, ourFolder, ...flags);
      const { acknowledged, outageSeconds } = await publishDuring(nc, `${stream}.live`, restore);
      const { messages } = (await jsm.streams.info(stream)).state;
      if (messages < workload.messages + (existing === 'merge' ? acknowledged : 0))
        throw new Error(`the stream has only ${messages} messages after the ${existing}`);
      return { ...(await restore), seconds: outageSeconds };
    });
    rmSync(ourFolder, { recursive: true });
  }
}

/**
 * Waits for the catch-up that follows the NATS CLI's restore, which would otherwise slow the next measurement down.
 * @param {import('nats').JetStreamManager} jsm
 * @param {string} stream
 */
async function awaitReplicas(jsm, stream) {
  do await delay(1000);
  while ((await jsm.streams.info(stream)).cluster?.replicas?.some(({ current }) => !current));
}

/**
 * Publishes until `work` has ended. The outage is the total time between the acknowledgments around rejected messages, so
 * every pause counts.
 * @param {import('nats').NatsConnection} nc
 * @param {string} subject
 * @param {Promise<unknown>} work
 */
async function publishDuring(nc, subject, work) {
  const js = nc.jetstream({ timeout: 1000 });
  const ended = work.then(() => true);
  // Prevent an unhandled rejection during a publish. The loop throws the error.
  ended.catch(() => undefined);
  let acknowledged = 0;
  let outageMs = 0;
  let lastAckTime = performance.now();
  let wasRejected = false;
  for (let hasEnded = false; !hasEnded;) {
    hasEnded = await Promise.race([ended, delay(publishIntervalMs, false)]);
    try {
      await js.publish(subject);
    } catch (error) {
      if (hasEnded) throw error;
      wasRejected = true;
      continue;
    }
    if (wasRejected) outageMs += performance.now() - lastAckTime;
    acknowledged++;
    lastAckTime = performance.now();
    wasRejected = false;
  }
  return { acknowledged, outageSeconds: outageMs / 1000 };
}
