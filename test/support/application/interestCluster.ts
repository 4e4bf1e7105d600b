import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import type { ClusterInfo, NatsConnection, StreamInfo, StreamState } from 'nats';
import { eventually } from '../eventually';
import { AccountCluster, type AccountClusterOptions } from '../servers/accountCluster';
import type { NatsServer } from '../servers/natsServer';
import { connectTestClient } from '../servers/testClient';
import { requestApi } from '../streams/consumerClients';

const reportSubject = '$SYS.REQ.SERVER.PING.JSZ';
const publishIntervalMs = 100;
/** Maximum number of empty starts until a server drops messages, which is a race. */
const maxEmptyStarts = 5;

/** The consumers of a stream, by their filters. The streams have these shapes in turn, and two subjects each. */
const shapes: readonly Record<string, string | undefined>[] = [{ all: undefined }, { left: 'left', right: 'right' }];

interface Queue {
  consumers: string[];
  /** The payloads that the server has acknowledged to the publisher. */
  acknowledged: Set<string>;
  received: Set<string>;
}

/** A cluster, by default of three servers, with interest streams, their publishers and their workers. Clients connect to n1. */
export class InterestCluster {
  private readonly queues = new Map<string, Queue>();
  private readonly restarted: NatsServer[] = [];
  private loops: Promise<void>[] = [];
  private isRunning = false;

  private constructor(
    readonly accounts: AccountCluster,
    readonly client: NatsConnection,
    private readonly system: NatsConnection,
  ) {}

  static async start(version: string, size?: number, options?: AccountClusterOptions): Promise<InterestCluster> {
    const accounts = await AccountCluster.start(version, size, options);
    const servers = accounts.cluster.url;
    return new InterestCluster(
      accounts,
      await connectTestClient({ servers }),
      await connectTestClient({ servers, user: 'sys', pass: 'sys' }),
    );
  }

  get url(): string {
    return this.accounts.cluster.url;
  }

  get streams(): string[] {
    return [...this.queues.keys()];
  }

  /** The contexts `prod` and `system`. */
  get contexts() {
    return { prod: { url: this.url }, system: { url: this.url, user: 'sys', password: 'sys' } };
  }

  listConsumers(stream: string): string[] {
    return this.queues.get(stream)?.consumers ?? [];
  }

  /** Creates the streams `Q01`, `Q02` and so on. */
  async createStreams(count: number, replicas = 3): Promise<void> {
    for (let index = 0; index < count; index += 1) {
      const name = `Q${String(index + 1).padStart(2, '0')}`;
      const stream = { name, subjects: [`${name}.*`], retention: 'interest', num_replicas: replicas };
      await this.request(`STREAM.CREATE.${name}`, stream);
      const shape = shapes[index % shapes.length] ?? {};
      for (const [consumer, filter] of Object.entries(shape)) {
        const config = {
          durable_name: consumer,
          ack_policy: 'explicit',
          ack_wait: 5e9,
          filter_subject: filter && `${name}.${filter}`,
        };
        await this.request(`CONSUMER.DURABLE.CREATE.${name}.${consumer}`, { stream_name: name, config });
      }
      this.queues.set(name, { consumers: Object.keys(shape), acknowledged: new Set(), received: new Set() });
    }
    await this.awaitReplicas(replicas);
  }

  /** Starts a publisher for each stream, and waits until each has sent some messages. */
  async startPublishers(): Promise<void> {
    const js = this.client.jetstream({ timeout: 2000 });
    for (const [name, { acknowledged }] of this.queues)
      this.repeat(async () => {
        const payload = crypto.randomUUID();
        await js.publish(`${name}.${acknowledged.size % 2 === 0 ? 'left' : 'right'}`, payload);
        acknowledged.add(payload);
      });
    await eventually(() => assert.ok([...this.queues.values()].every(({ acknowledged }) => acknowledged.size >= 20)));
  }

  /** Starts a worker for each consumer, or `only` for those of one name. By default, no consumer has one. */
  startWorkers(only?: string): void {
    for (const [name, { consumers }] of this.queues)
      for (const consumer of consumers.filter((each) => each === (only ?? each)))
        this.repeat(() => this.work(name, consumer));
  }

  /** Stops the publishers and the workers. */
  async stopClients(): Promise<void> {
    this.isRunning = false;
    await Promise.all(this.loops);
    this.loops = [];
  }

  /** Returns the latest process of a server. */
  server(name: string): NatsServer {
    const original = this.accounts.server(name);
    return this.restarted.findLast(({ port }) => port === original.port) ?? original;
  }

  /** Starts a server that has exited. */
  async restart(name: string, disk: 'own' | 'empty' = 'own'): Promise<void> {
    const server = this.server(name);
    if (disk === 'empty') rmSync(server.storeDirectory, { recursive: true });
    this.restarted.push(await server.restart());
  }

  /** Suspends a server, and repeats its last report in its place, so that its replicas are online but stuck. */
  async freeze(server: string): Promise<void> {
    const query = JSON.stringify({ server_name: server, account: 'APP', streams: true, config: true });
    const { data } = await this.system.request(reportSubject, query, { timeout: 30_000 });
    this.server(server).signal('SIGSTOP');
    this.system.subscribe(reportSubject, {
      callback: (_, request) => {
        const { server_name: addressed = server } = JSON.parse(request.string() || '{}') as { server_name?: string };
        if (addressed === server) request.respond(data);
      },
    });
    await this.system.flush();
  }

  /** Replaces n3 under its name until it has dropped messages of selected streams, and returns those streams. */
  async makeReplicasShort(isSelected: (stream: string) => boolean = () => true): Promise<string[]> {
    for (let attempt = 1; attempt <= maxEmptyStarts; attempt += 1) {
      await this.server('n3').end();
      await this.restart('n3', 'empty');
      await this.awaitReplicas(3);
      const short = (await this.listShortStreams('n3')).filter(isSelected);
      if (short.length > 0) return short;
    }
    assert.fail('the empty server has dropped no message');
  }

  /** Returns the streams of which a server has removed a message. Without workers, no server has a reason to. */
  async listShortStreams(server: string): Promise<string[]> {
    const states = await eventually(async () => {
      const leaders = await Promise.all(this.streams.map((name) => this.request<StreamInfo>(`STREAM.INFO.${name}`)));
      const replicas = await this.readReplicas(server);
      for (const { config, state } of leaders) assert.ok((replicas.get(config.name)?.last_seq ?? -1) >= state.last_seq);
      return replicas;
    });
    return this.streams.filter((name) => states.get(name)?.messages !== states.get(name)?.last_seq);
  }

  /** Returns the state of each stream on a server. */
  async readReplicas(server: string): Promise<Map<string, StreamState>> {
    const query = JSON.stringify({ server_name: server, account: 'APP', streams: true });
    const reply = await this.system.request(reportSubject, query, { timeout: 5000 });
    const { data } = reply.json<{
      data: { account_details: { stream_detail?: { name: string; state: StreamState }[] }[] };
    }>();
    return new Map(data.account_details[0]?.stream_detail?.map(({ name, state }) => [name, state]));
  }

  async scale(streams: readonly string[], replicas: number): Promise<void> {
    for (const name of streams) {
      const { config } = await this.request<StreamInfo>(`STREAM.INFO.${name}`);
      await this.request(`STREAM.UPDATE.${name}`, { ...config, num_replicas: replicas });
    }
    await this.awaitReplicas(replicas, streams);
  }

  /** Waits until the streams and their consumers have a leader and a number of current replicas. */
  async awaitReplicas(count: number, streams: readonly string[] = this.streams): Promise<void> {
    for (const group of this.listGroups(streams))
      await eventually(async () => {
        const { leader, replicas = [], ...rest } = await this.readGroup(group);
        const isSettled =
          replicas.length === count - 1 && replicas.every(({ current }) => current) && !('desired' in rest);
        assert.ok(
          leader !== undefined && isSettled,
          `${group.name} has ${JSON.stringify({ leader, replicas, ...rest })}`,
        );
      });
  }

  /** Makes a server the leader of the streams and of all their consumers, or `only` of one kind. */
  async moveLeadersTo(
    server: string,
    streams: readonly string[] = this.streams,
    only?: 'STREAM' | 'CONSUMER',
  ): Promise<void> {
    const groups = this.listGroups(streams).filter(({ kind }) => kind === (only ?? kind));
    const moves = groups.map((group) =>
      eventually(async () => {
        if ((await this.readGroup(group)).leader === server) return;
        await requestApi(this.client, `${group.kind}.LEADER.STEPDOWN.${group.name}`, {
          placement: { preferred: server },
        });
        // Another step-down during the election would disturb it.
        await delay(1000);
        assert.fail(`${server} does not lead ${group.name}`);
      }),
    );
    await Promise.all(moves);
  }

  async moveMetaLeaderTo(server: string): Promise<void> {
    await eventually(async () => {
      const reply = await this.system.request(reportSubject, JSON.stringify({ server_name: server }));
      if (reply.json<{ data: { meta_cluster: ClusterInfo } }>().data.meta_cluster.leader === server) return;
      await requestApi(this.system, 'META.LEADER.STEPDOWN', { placement: { preferred: server } });
      // Another step-down during the election would disturb it.
      await delay(1000);
      assert.fail(`${server} does not lead the meta group`);
    });
  }

  /** Stops the clients, drains the consumers, and returns the number of acknowledged messages that never arrived, by stream. */
  async countLostMessages(): Promise<Record<string, number>> {
    await this.stopClients();
    const counts = [...this.queues].map(async ([name, { consumers, acknowledged, received }]) => {
      for (const consumer of consumers)
        await eventually(async () => {
          await this.work(name, consumer);
          const info = await this.request<{ num_pending: number; num_ack_pending: number }>(
            `CONSUMER.INFO.${name}.${consumer}`,
          );
          assert.equal(info.num_pending + info.num_ack_pending, 0);
        });
      return [name, [...acknowledged].filter((payload) => !received.has(payload)).length] as const;
    });
    return Object.fromEntries((await Promise.all(counts)).filter(([, count]) => count > 0));
  }

  /** Sends a request to the JetStream API, and repeats it during an election. */
  request<Reply>(subject: string, body?: object): Promise<Reply> {
    return eventually(() => requestApi<Reply>(this.client, subject, body));
  }

  async stop(): Promise<void> {
    await this.stopClients();
    await Promise.all([this.client.close(), this.system.close()]);
    await Promise.all(this.restarted.map((server) => server.stop()));
    await this.accounts.stop();
  }

  private listGroups(streams: readonly string[]): { kind: string; name: string }[] {
    return streams.flatMap((name) => [
      { kind: 'STREAM', name },
      ...this.listConsumers(name).map((consumer) => ({
        kind: 'CONSUMER',
        name: `${name}.${consumer}`,
      })),
    ]);
  }

  private async readGroup({ kind, name }: { kind: string; name: string }): Promise<ClusterInfo> {
    return (await this.request<{ cluster: ClusterInfo }>(`${kind}.INFO.${name}`)).cluster;
  }

  private async work(stream: string, consumer: string): Promise<void> {
    for await (const message of this.client
      .jetstream()
      .fetch(stream, consumer, { batch: 500, no_wait: true, expires: 1000 })) {
      this.queues.get(stream)?.received.add(message.string());
      message.ack();
    }
  }

  /** Repeats a client's step until the clients are stopped. The step can fail while a server is down. */
  private repeat(step: () => Promise<void>): void {
    this.isRunning = true;
    const run = async () => {
      while (this.isRunning) {
        await step().catch(() => undefined);
        await delay(publishIntervalMs);
      }
    };
    this.loops.push(run());
  }
}
