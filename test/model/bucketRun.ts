import { setTimeout as delay } from 'node:timers/promises';
import { headers } from 'nats';
import { inParallel } from '../../src/engine/util/async/inParallel';
import { backupRequest, plainSettings, restoreRequest, runBackup, runRestore } from '../support/engine/engineRun';
import { SeededRandom } from '../support/mutation/seededRandom';
import type { NatsServer } from '../support/servers/natsServer';
import type { ModelReport } from './modelRun';
import { PlainClient } from './plainClient';
import { readObservedStream } from './observedStream';

export interface BusyBucketOptions {
  seed: number;
  origin: NatsServer;
  /** Empty server to which the backup is restored. It runs the same version as `origin`. */
  target: NatsServer;
  folder: string;
}

/**
 * Backs up a random KV bucket while a client rewrites some of its keys. After a restore, every key must exist, hold only
 * revisions that were written, and be at least as new as when the backup started.
 */
export async function runBusyBucket({ seed, origin, target, folder }: BusyBucketOptions): Promise<ModelReport> {
  const random = new SeededRandom(seed);
  const stream = `KV_B${seed}`;
  const prefix = `$KV.B${seed}`;
  const workload = {
    keys: random.between(3000, 12_000),
    hotKeys: random.pick([1, 10, 50]),
    history: random.pick([1, 1, 1, 2, 5]),
    rollupChance: random.pick([0, 0, 0.5]),
    writeIntervalMs: random.pick([0, 1, 5]),
  };
  const client = await PlainClient.connect(origin.url);
  const targetClient = await PlainClient.connect(target.url);
  const writtenBySeq = new Map<number, string>();
  const latestSeqBySubject = new Map<string, number>();
  const put = async (key: number, isRollup = false) => {
    const subject = `${prefix}.key-${key}`;
    const value = random.bytes(100);
    const rollup = headers();
    rollup.set('Nats-Rollup', 'sub');
    const { seq, error } = await client.publish(subject, value, isRollup ? rollup : undefined);
    if (seq === undefined || error !== undefined) throw new Error(`${subject}: ${error?.description}`);
    writtenBySeq.set(seq, `${subject} ${value.toString('base64')}`);
    latestSeqBySubject.set(subject, seq);
  };
  try {
    const limits = {
      max_msgs_per_subject: workload.history,
      discard: 'new',
      allow_rollup_hdrs: true,
      deny_delete: true,
    };
    await client.requestOrThrow(`STREAM.CREATE.${stream}`, { name: stream, subjects: [`${prefix}.>`], ...limits });
    await inParallel([...Array(workload.keys).keys()], 64, (key) => put(key));
    const before = new Map(latestSeqBySubject);

    let isRunning = true;
    const rewriteHotKeys = async () => {
      while (isRunning) {
        await put(random.between(0, workload.hotKeys - 1), random.chance(workload.rollupChance));
        if (workload.writeIntervalMs > 0) await delay(workload.writeIntervalMs);
      }
    };
    const backup = runBackup(backupRequest(plainSettings(origin.url), folder, { streams: [stream] }));
    const [{ result }] = await Promise.all([backup.finally(() => (isRunning = false)), rewriteHotKeys()]);
    const problems = result.streams.flatMap(({ error }) => (error ? [`backup is incomplete: ${error.message}`] : []));

    if (result.directory !== undefined) await runRestore(restoreRequest(plainSettings(target.url), result.directory));
    const messages = [...((await readObservedStream(targetClient, stream))?.messages.values() ?? [])];
    const restored = new Map(messages.map(({ subject, seq }) => [subject, seq]));
    const failures = {
      'keys are missing': [...before.keys()].filter((subject) => !restored.has(subject)),
      'keys are older than the backup': [...before].filter(([subject, seq]) => (restored.get(subject) ?? seq) < seq),
      'revisions were never written': messages.filter(
        ({ seq, subject, data }) => writtenBySeq.get(seq) !== `${subject} ${data}`,
      ),
    };
    for (const [what, { length }] of Object.entries(failures)) if (length > 0) problems.push(`${length} ${what}`);

    await client.sendRequest(`STREAM.DELETE.${stream}`);
    await targetClient.sendRequest(`STREAM.DELETE.${stream}`);
    const fault = { where: `${stream} on ${origin.version}`, what: problems, history: [JSON.stringify(workload)] };
    const counts = { steps: writtenBySeq.size - workload.keys, backups: 1, live: 1, restores: 1, refused: 0 };
    return { ...counts, accepted: [], faults: problems.length === 0 ? [] : [fault] };
  } finally {
    await Promise.all([client.close(), targetClient.close()]);
  }
}
