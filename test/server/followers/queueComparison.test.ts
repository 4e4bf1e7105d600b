import assert from 'node:assert/strict';
import { AckPolicy, RetentionPolicy, type NatsConnection } from 'nats';
import { useCleanUp } from '../../support/disk/cleanUp';
import { useTempDir } from '../../support/disk/tempDir';
import { backupRequest, plainSettings, restoreRequest, runBackup, runRestore } from '../../support/engine/engineRun';
import { SeededRandom } from '../../support/mutation/seededRandom';
import { eachServerTiered } from '../../support/servers/eachServer';
import { startRelay } from '../../support/servers/network/relay';
import { connectTestClient } from '../../support/servers/testClient';

const subjects = ['a.x', 'a.y', 'b.x', 'b.y', 'c.z'];

/** A queue with random messages and filters, and a model of the messages that its consumers have yet to receive. */
class RandomQueue {
  readonly name: string;
  readonly random: SeededRandom;
  private filters: string[] = [];
  private readonly undelivered = new Map<string, Set<number>>();

  constructor(
    private readonly nc: NatsConnection,
    seed: number,
  ) {
    this.name = `Q${seed}`;
    this.random = new SeededRandom(seed);
  }

  async create() {
    const { nc, name, random } = this;
    const jsm = await nc.jetstreamManager();
    const retention = random.chance(0.7) ? RetentionPolicy.Interest : RetentionPolicy.Workqueue;
    const filters =
      retention === RetentionPolicy.Interest
        ? Array.from({ length: random.between(2, 4) }, () => random.pick(['', 'a.*', 'b.*', '*.x', '*.y', 'a.x']))
        : random.pick([[''], ['a.*', 'b.*'], ['*.x', 'a.y', 'c.z']]);
    this.filters = filters;
    await jsm.streams.add({ name, subjects: [`${name}.*.*`], retention });
    for (const [index, filter] of filters.entries()) {
      const config = { durable_name: `C${index}`, ack_policy: AckPolicy.Explicit, ack_wait: 3600e9 };
      await jsm.consumers.add(name, { ...config, ...(filter && { filter_subject: `${name}.${filter}` }) });
      this.undelivered.set(`C${index}`, new Set());
    }
    await this.publish([...Array.from({ length: random.between(5, 30) }, () => random.pick(subjects)), ...subjects]);
    await this.work(1);
  }

  async publish(list: readonly string[]) {
    for (const subject of list) {
      const { seq } = await this.nc.jetstream().publish(`${this.name}.${subject}`);
      for (const [index, filter] of this.filters.entries())
        if (new RegExp(filter.replace('*', '.')).test(subject)) this.undelivered.get(`C${index}`)?.add(seq);
    }
  }

  /** Lets some consumers receive messages, and acknowledge most of them. */
  async work(minRemaining: number) {
    const { nc, name, random } = this;
    for (const [consumer, undelivered] of this.undelivered) {
      const max = undelivered.size - minRemaining;
      const count = random.pick([0, max, random.between(0, max)]);
      if (count === 0) continue;
      const next = `$JS.API.CONSUMER.MSG.NEXT.${name}.${consumer}`;
      for (let index = 0; index < count; index++) {
        const { reply = '' } = await nc.request(next, '1', { noMux: true, timeout: 30_000 });
        undelivered.delete(Number(reply.split('.').at(-4)));
        if (random.chance(0.85)) await nc.request(reply, '+ACK', { timeout: 30_000 });
      }
    }
  }

  async deleteAllMessages() {
    await (await this.nc.jetstreamManager()).streams.purge(this.name);
    for (const each of this.undelivered.values()) each.clear();
  }

  async deleteOwedMessage() {
    const seq = this.random.pick([...this.undelivered.values()].flatMap((each) => [...each]));
    await (await this.nc.jetstreamManager()).streams.deleteMessage(this.name, seq, false);
    for (const each of this.undelivered.values()) each.delete(seq);
  }
}

eachServerTiered('the comparison of random queues whose consumers are working', (server, version) => {
  const folder = useTempDir();
  const cleanUp = useCleanUp();

  /** Restores queues, disturbs each directly after its upload, and returns the names by the result of their comparison. */
  async function compare(firstSeed: number, count: number, disturb: (queue: RandomQueue) => Promise<void>) {
    const { url } = server();
    const nc = cleanUp(await connectTestClient({ servers: url }), (each) => each.close());
    const queues = Array.from({ length: count }, (_, index) => new RandomQueue(nc, firstSeed + index));
    for (const queue of queues) await queue.create();
    const streams = queues.map(({ name }) => name);
    const { directory = '' } = (await runBackup(backupRequest(plainSettings(url), folder(), { streams }))).result;
    const jsm = await nc.jetstreamManager();
    // A server removes the account's folder with its last stream, which can fail a restore that follows immediately.
    await jsm.streams.add({ name: 'BYSTANDER' });
    for (const name of streams) await jsm.streams.delete(name);
    let disturbedCount = 0;
    const hold = (bytes: Buffer) => {
      const names = [...String(bytes).matchAll(/stream_create_response.*?"name": ?"(Q\d+)"/gs)].map(([, name]) => name);
      disturbedCount += names.length;
      return Promise.all(queues.filter(({ name }) => names.includes(name)).map(disturb));
    };
    const relay = cleanUp(await startRelay({ target: new URL(url).host, hold }), (each) => each.cut());
    // Uploads to 2.9 run concurrently on one connection, so holding one reply would stall the others.
    const results = [];
    for (const batch of version.startsWith('2.9.') ? streams.map((name) => [name]) : [streams]) {
      const request = restoreRequest(plainSettings(relay.url), directory, { streams: batch });
      results.push(...(await runRestore(request)).result.streams);
    }
    assert.equal(disturbedCount, count);
    return results.map(({ name, compared, differences }) => ({ name, compared, differences }));
  }

  it('does not let the deliveries of new messages excuse a lost backlog', async () => {
    const results = await compare(500, 15, async (queue) => {
      await queue.deleteAllMessages();
      await queue.publish(['a.x']);
      await queue.work(0);
    });
    assert.deepEqual(
      results.filter(({ compared }) => compared !== 'differs'),
      [],
    );
  });

  for (const { firstSeed, count, tag } of [
    { firstSeed: 0, count: 3, tag: '@quick' },
    { firstSeed: 3, count: 12, tag: '@full' },
    { firstSeed: 1000, count: 100, tag: '@matrix' },
  ]) {
    it(`accepts ${count} intact restores ${tag}`, async () => {
      const results = await compare(firstSeed, count, async (queue) => {
        if (queue.random.chance(0.5)) await queue.publish(subjects);
        await queue.work(0);
      });
      assert.deepEqual(
        results.filter(({ compared }) => compared !== 'equal'),
        [],
      );
    });

    it(`rejects ${count} restores that each lack one owed message ${tag}`, async () => {
      const results = await compare(firstSeed + count, count, async (queue) => {
        await queue.deleteOwedMessage();
        await queue.work(0);
      });
      assert.deepEqual(
        results.filter(({ differences }) => !differences.some(({ what }) => what === 'messages')),
        [],
      );
    });
  }
});
