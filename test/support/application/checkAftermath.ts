import assert from 'node:assert/strict';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { RetentionPolicy } from 'nats';
import { eventually } from '../eventually';
import { moveLeader } from '../streams/moveLeader';
import { withClient } from '../streams/sampleStreams';
import { awaitConnection, readFollower } from './followers';
import { assertReceived, type Owed } from './ledger';

export interface AftermathSite {
  url: string;
  /** Folder with the team's configuration files, from before the incident. */
  files: string;
  /** The flags that select the backups. */
  location: string[];
  /** The flags with which the tool connects. */
  connection: string[];
  /** Runs the tool, and throws unless it exits with 0. */
  run(...args: string[]): Promise<unknown>;
  /** Stops a standalone server gracefully, and starts it again. */
  restart(): Promise<void>;
}

export interface UsedStream {
  name: string;
  /** A subject that all of these consumers and followers read. */
  subject: string;
  /** The messages that each durable pull consumer has yet to deliver. */
  consumers?: Record<string, Owed>;
  /** The messages that each mirror and sourcing stream must hold. */
  followers?: Record<string, Owed>;
}

const laterPayloads = ['aftermath 1', 'aftermath 2', 'aftermath 3'];

/**
 * Continues after a restore, repair or recreation as production does, because some faults appear only after the next deploy or
 * restart. Asserts that each reader then gets what it was owed, and that the next backup raises no alarm. Stop the application first.
 */
export async function checkAftermath(site: AftermathSite, streams: readonly UsedStream[]): Promise<void> {
  const { url, files, location, connection } = site;
  editDescriptions(files);
  await site.run('apply', files, '--update-streams', '--yes', ...connection, ...location);

  const deliveries = new Map<string, string[]>();
  const drain = async ({ name, consumers = {} }: UsedStream) => {
    for (const consumer of Object.keys(consumers)) {
      const key = `${name} ${consumer}`;
      deliveries.set(key, [...(deliveries.get(key) ?? []), ...(await drainConsumer(url, name, consumer))]);
    }
  };
  if (await withClient(url, (nc) => Promise.resolve(nc.info?.cluster !== undefined))) {
    for (const stream of streams) await moveLeaders(url, stream);
  } else {
    for (const stream of streams) if (await losesBacklogAtRestart(url, stream.name)) await drain(stream);
    await site.restart();
  }

  for (const stream of streams) {
    const { name, subject, consumers = {}, followers = {} } = stream;
    await awaitConnection(url, Object.keys(followers));
    await withClient(url, async (nc) => {
      const js = nc.jetstream({ timeout: 5000 });
      for (const payload of laterPayloads) await eventually(() => js.publish(subject, payload, { msgID: payload }));
    });
    const withLater = (owed: Owed) => ({ ...owed, payloads: [...owed.payloads, ...laterPayloads] });
    for (const [follower, owed] of Object.entries(followers))
      assertReceived(follower, await readFollower(url, follower, laterPayloads.at(-1)!), withLater(owed));
    await drain(stream);
    for (const [consumer, owed] of Object.entries(consumers))
      assertReceived(consumer, deliveries.get(`${name} ${consumer}`) ?? [], withLater(owed));
  }

  await site.run('backup', ...connection, ...location);
  await site.run('status', ...location);
}

/** Receives and acknowledges all messages of a pull consumer, and returns their payloads. A redelivery by this call counts once. */
export async function drainConsumer(url: string, stream: string, name: string): Promise<string[]> {
  const payloads = new Map<number, string>();
  await withClient(url, (nc) =>
    eventually(async () => {
      const consumer = await nc.jetstream({ timeout: 5000 }).consumers.get(stream, name);
      const { num_pending: pending, num_ack_pending: unacknowledged } = await consumer.info(true);
      if (pending + unacknowledged === 0) return;
      for await (const message of await consumer.fetch({ max_messages: pending + unacknowledged, expires: 1000 })) {
        payloads.set(message.seq, message.string());
        message.ack();
      }
      assert.fail(`consumer ${name} of ${stream} had ${pending} pending and ${unacknowledged} unacknowledged messages`);
    }),
  );
  return [...payloads.values()];
}

/** Like {@link drainConsumer}, but first waits for a number of messages. A replica whose catch-up has stalled counts none for 5 s. */
export async function drainBacklog(url: string, stream: string, name: string, count: number): Promise<string[]> {
  await withClient(url, (_, jsm) =>
    eventually(async () => assert.equal((await jsm.consumers.info(stream, name)).num_pending, count, name)),
  );
  return await drainConsumer(url, stream, name);
}

/** Gives every stream an edit that does not concern its messages, so that a deploy sends its configuration. */
function editDescriptions(folder: string): void {
  for (const path of readdirSync(folder, { recursive: true, encoding: 'utf8' })) {
    if (!/^stream_(?!.*_consumer_).*\.json$/.test(basename(path))) continue;
    const file = join(folder, path);
    writeFileSync(file, JSON.stringify({ ...JSON.parse(readFileSync(file, 'utf8')), description: 'Deployed later' }));
  }
}

/** Returns whether the server has that fault without any restore, as the control in `followers/serverFaults` shows. */
async function losesBacklogAtRestart(url: string, stream: string): Promise<boolean> {
  return await withClient(url, async (_, jsm) => {
    if ((await jsm.streams.info(stream)).config.retention !== RetentionPolicy.Interest) return false;
    return (await jsm.consumers.list(stream).next()).some(({ config }) => 'sourcing' in config);
  });
}

async function moveLeaders(url: string, { name, consumers = {}, followers = {} }: UsedStream): Promise<void> {
  await withClient(url, async (nc) => {
    for (const stream of [name, ...Object.keys(followers)]) await moveLeader(nc, 'STREAM', stream);
    for (const consumer of Object.keys(consumers)) await moveLeader(nc, 'CONSUMER', `${name}.${consumer}`);
  });
}
