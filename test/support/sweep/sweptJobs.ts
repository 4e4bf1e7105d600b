import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { AckPolicy, DeliverPolicy, RetentionPolicy, type JetStreamManager, type NatsConnection } from 'nats';
import { numbered } from '../engine/useMergeSite';
import { eventually } from '../eventually';
import { withClient } from '../streams/sampleStreams';
import { work } from '../twins/twinHistory';
import type { SweepSite } from './sweepSite';

/** The streams that have the consumer `worker`. */
export const workedStreams = {
  ORDERS: RetentionPolicy.Limits,
  JOBS: RetentionPolicy.Workqueue,
  EVENTS: RetentionPolicy.Interest,
};
export const sweptStreams = [...Object.keys(workedStreams), 'KV_STATE'];
/** The further streams with which a replace needs more than one wave. */
export const crowdStreams = Array.from({ length: 20 }, (_, index) => `CROWD${index}`);

export interface SweptJob {
  command: string[];
  /** Creates the job's situation from an account that has been backed up, and whose files are in the folder `nats`. */
  arrange(site: SweepSite): Promise<void>;
  /** Brings a result into the account that the job has left elsewhere. */
  load?(site: SweepSite): Promise<void>;
  /** Runs after a fault, before the user follows any advice. */
  continueWork?(site: SweepSite): Promise<void>;
  /** The command that the user runs after a kill. Default: the job's own. */
  afterKill?: string[];
  /** Whether the user ignores the suggestions of a command that succeeds. */
  trustsSuccess?: true;
  /** Whether the job must succeed by itself after a dropped link. */
  isUnattended?: true;
}

const worker = {
  durable_name: 'worker',
  ack_policy: AckPolicy.Explicit,
  deliver_policy: DeliverPolicy.All,
  max_deliver: 2,
  ack_wait: 600e9,
};

/** Creates a limits stream, a work queue, an interest stream, a failed job and a bucket. */
export async function createAccount({ url, replicas }: SweepSite): Promise<void> {
  // A cluster removes the failed jobs of an interest stream by itself, at each election of a consumer and every two minutes.
  const failing = replicas > 1 ? 'JOBS' : 'EVENTS';
  await withClient(url, async (nc, jsm) => {
    for (const [name, retention] of Object.entries(workedStreams)) {
      await jsm.streams.add({ name, subjects: [`${name}.*`], retention, num_replicas: replicas });
      await jsm.consumers.add(name, worker);
      await publish(nc, name, numbered('done', 3));
      // A new consumer in a cluster can reply to a pull before it has seen the messages, which would end the work.
      await eventually(async () => assert.equal((await jsm.consumers.info(name, 'worker')).num_pending, 3));
      await work(nc, name, worker, ['ack', name === failing ? 'fail' : 'ack', 'ack', 'ack']);
      await publish(nc, name, numbered('waiting', 3));
    }
    await putKeys(nc, replicas, numbered('old', 3));
  });
}

async function publish(nc: NatsConnection, stream: string, payloads: readonly string[]): Promise<void> {
  // A cluster can confirm a stream before the connected server knows its subjects.
  for (const payload of payloads)
    await eventually(() => nc.jetstream().publish(`${stream}.job`, payload, { msgID: payload }));
}

async function putKeys(nc: NatsConnection, replicas: number, values: readonly string[]): Promise<void> {
  const bucket = await nc.jetstream().views.kv('STATE', { replicas });
  for (const value of values) await eventually(() => bucket.put(value.replaceAll(' ', '_'), value));
}

async function addMessages({ url, replicas }: SweepSite): Promise<void> {
  await withClient(url, async (nc) => {
    for (const name of Object.keys(workedStreams)) await publish(nc, name, numbered('new', 2));
    await putKeys(nc, replicas, numbered('new', 2));
  });
}

async function deleteStreams(_: NatsConnection, jsm: JetStreamManager): Promise<void> {
  for (const name of sweptStreams) await jsm.streams.delete(name);
}

/** Passes jobs through the work queue without touching its backlog. A closed or missing queue rejects them. */
async function finishJobs(nc: NatsConnection, jsm: JetStreamManager, count: number): Promise<void> {
  for (const payload of numbered('quick', count)) {
    const ack = await nc
      .jetstream()
      .publish('JOBS.job', payload)
      .catch(() => undefined);
    if (ack !== undefined) await jsm.streams.deleteMessage('JOBS', ack.seq, false);
  }
}

function editFile(path: string, changes: object): void {
  writeFileSync(path, JSON.stringify({ ...JSON.parse(readFileSync(path, 'utf8')), ...changes }));
}

function defineBackup(...flags: string[]): SweptJob {
  return {
    command: ['backup', ...flags],
    isUnattended: true,
    arrange: addMessages,
    load: async (site) => {
      await withClient(site.url, deleteStreams);
      await site.succeed('restore', '--yes');
    },
  };
}

export const sweptJobs = {
  backup: defineBackup(),
  increment: defineBackup('--incremental'),
  restore: { command: ['restore'], arrange: ({ url }) => withClient(url, deleteStreams) },
  replace: { command: ['restore', '--existing', 'replace'], arrange: addMessages },
  repair: {
    command: ['repair'],
    // The applications have recreated the limits stream and the bucket, but not the queues.
    arrange: ({ url, replicas }) =>
      withClient(url, async (nc, jsm) => {
        await deleteStreams(nc, jsm);
        await jsm.streams.add({ name: 'ORDERS', subjects: ['ORDERS.*'], num_replicas: replicas });
        await jsm.consumers.add('ORDERS', worker);
        await publish(nc, 'ORDERS', numbered('new', 2));
        await putKeys(nc, replicas, numbered('new', 2));
      }),
  },
  busyRepair: {
    command: ['repair'],
    trustsSuccess: true,
    // The applications have recreated everything, and the queue has not reached its earlier sequences yet.
    arrange: ({ url, replicas }) =>
      withClient(url, async (nc, jsm) => {
        await deleteStreams(nc, jsm);
        for (const name of ['ORDERS', 'JOBS'] as const) {
          await jsm.streams.add({
            name,
            subjects: [`${name}.*`],
            retention: workedStreams[name],
            num_replicas: replicas,
          });
          await jsm.consumers.add(name, worker);
        }
        await publish(nc, 'ORDERS', numbered('new', 2));
        await finishJobs(nc, jsm, 1);
      }),
    continueWork: ({ url }) =>
      withClient(url, async (nc, jsm) => {
        // These jobs vanish without a delivery. Behind returned jobs, that rightly looks like a loss, even without a fault.
        const queue = await jsm.streams.info('JOBS').catch(() => undefined);
        if (queue?.state.messages === 0) await finishJobs(nc, jsm, 10);
      }),
  },
  waves: {
    command: ['restore', '--existing', 'replace'],
    afterKill: ['restore', '--resolve', 'finish'],
    arrange: async (site) => {
      await withClient(site.url, async (nc, jsm) => {
        for (const name of crowdStreams) await jsm.streams.add({ name, subjects: [`${name}.*`] });
        for (const name of crowdStreams) await publish(nc, name, ['old']);
        await site.succeed('backup');
        await site.succeed('export', 'nats');
        for (const name of crowdStreams) await publish(nc, name, ['new']);
      });
    },
  },
  apply: {
    command: ['apply', 'nats', '--update-streams', '--recreate'],
    // An update, a recreation and a creation.
    arrange: async (site) => {
      editFile(site.folder('nats/stream_JOBS.json'), { max_msgs: 1000 });
      editFile(site.folder('nats/stream_EVENTS.json'), { retention: RetentionPolicy.Workqueue });
      await withClient(site.url, (_, jsm) => jsm.consumers.delete('ORDERS', 'worker'));
    },
  },
} satisfies Record<string, SweptJob>;
