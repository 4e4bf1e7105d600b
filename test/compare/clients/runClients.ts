import { mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connect, type NatsConnection, type StreamConfig } from 'nats';
import { messageOf } from '../../../src/engine/errors';
import { buildToolEnv, startTool } from '../../support/engine/useTool';
import { startCluster } from '../../support/servers/cluster';
import { Deployment } from '../../support/servers/deployment';
import { startNatsServer } from '../../support/servers/natsServer';
import { deleteStream, requestApi } from '../accounts/accountClient';
import type { Faults, Outcome } from '../compareCase';
import { EventStream, histories, type Client } from './eventStream';
import { WatchedBucket } from './watchedBucket';

export const operations = [
  'a restore',
  'a replace',
  'a rollback',
  'the repair of a purge',
  'a removed filter',
  'a lower limit',
] as const;

export interface ClientSituation {
  version: string;
  servers: 'a standalone server' | 'a cluster' | 'a supercluster';
  operation: (typeof operations)[number];
}

export interface ClientOutcome extends Outcome {
  /** The commands that have failed, and the clients that fail although the tool has not announced it. */
  faults: Faults;
}

interface Site {
  clientUrl: string;
  toolUrl: string;
  /** The fields that every stream has. */
  placed: Partial<StreamConfig>;
  stop(): Promise<void>;
}

/**
 * Runs an operation twice in one folder, and then the clients of its streams. Each stream has a twin with the same history, which
 * the operation leaves alone. Throws if a client fails there, because the case would then prove nothing.
 */
export async function runClients(situation: ClientSituation, toolFile: string): Promise<ClientOutcome> {
  const site = await startSite(situation);
  const folder = realpathSync(mkdtempSync(join(tmpdir(), 'clients-')));
  let nc: NatsConnection | undefined;
  try {
    nc = await connect({ servers: site.clientUrl, user: 'app', pass: 'app', ignoreClusterUpdates: true });
    return await new ClientRun(situation, site, nc, folder, toolFile).run();
  } finally {
    await nc?.close();
    await site.stop();
    rmSync(folder, { recursive: true, force: true });
  }
}

async function startSite({ version, servers }: ClientSituation): Promise<Site> {
  if (servers !== 'a supercluster') {
    const started = await (servers === 'a cluster' ? startCluster : startNatsServer)({ version });
    const placed = { num_replicas: servers === 'a cluster' ? 3 : 1 };
    return { clientUrl: started.url, toolUrl: started.url, placed, stop: () => started.stop() };
  }
  const clusters = { east: ['n1', 'n2'], west: ['n3', 'n4'] };
  const deployment = await Deployment.start({ version, clusters, tags: { n1: ['ssd'], n3: ['ssd'] } });
  return {
    clientUrl: deployment.server('n3').url,
    toolUrl: deployment.server('n1').url.replace('//', '//app:app@'),
    placed: { placement: { cluster: '', tags: ['ssd'] } },
    stop: () => deployment.stop(),
  };
}

class ClientRun {
  private readonly transcript: string[] = [];
  private readonly faults: Faults = new Map();
  private readonly streams: EventStream[];
  private readonly buckets: WatchedBucket[];
  private readonly twins: (EventStream | WatchedBucket)[];

  constructor(
    private readonly situation: ClientSituation,
    private readonly site: Site,
    private readonly nc: NatsConnection,
    private readonly folder: string,
    private readonly toolFile: string,
  ) {
    const isFiltered = situation.operation === 'a removed filter';
    const names = Object.keys(histories) as (keyof typeof histories)[];
    const listStreams = (prefix: string) =>
      names.map((name) => new EventStream(nc, prefix + name, name, site.placed, isFiltered));
    const hasBuckets = situation.operation === 'a restore' || situation.operation === 'a replace';
    const listBuckets = (prefix: string) =>
      hasBuckets ? ['PLAIN', 'REPUBLISHED'].map((name, index) => new WatchedBucket(nc, prefix + name, index > 0)) : [];
    this.streams = listStreams('');
    this.buckets = listBuckets('');
    this.twins = [...listStreams('TWIN_'), ...listBuckets('TWIN_')];
  }

  async run(): Promise<ClientOutcome> {
    const { faults, transcript, twins } = this;
    const used = [...this.streams, ...this.buckets];
    await Promise.all([...used, ...twins].map((each) => each.create(this.site.placed)));
    await this.runTool('The first backup', ['backup', '--exclude', 'TWIN_*']);
    const commands = await this.causeNeed();
    for (const each of [...used, ...twins]) if (each instanceof WatchedBucket) await each.watch();
    for (const round of ['first', 'second'])
      for (const args of commands) await this.runTool(`The ${round} ${args[0]}`, args);
    await this.runTool('The next backup', ['backup', '--exclude', 'TWIN_*']);

    const output = transcript.join('\n');
    const useAll = async (clients: Client[], onFailure: (client: Client, error: unknown) => void) => {
      for (const client of clients) await client.use().catch((error: unknown) => onFailure(client, error));
    };
    await Promise.all(
      used.map((each) =>
        useAll(each.listClients(), ({ name, announcement }, error) => {
          if (announcement?.test(output) !== true)
            faults.set(`${each.name} fails ${name}`, messageOf(error).split('\n')[0]!);
        }),
      ),
    );
    // A stream that stalls its servers also stalls the twins.
    for (const twin of faults.size === 0 ? twins : [])
      await useAll(twin.listClients(), ({ name }, cause) => {
        throw new Error(`${twin.name} fails ${name}: ${messageOf(cause)}`, { cause });
      });
    const lines = [...faults].map(([name, detail]) => `Fault: ${name}: ${detail}`);
    return { faults, summary: `${faults.size} faults`, transcript: [output, ...lines].join('\n') };
  }

  /** Does the damage or edits the files that call for the operation, and returns its commands. */
  private async causeNeed(): Promise<string[][]> {
    const { nc, streams, buckets } = this;
    const { operation } = this.situation;
    const names = [...streams, ...buckets].map(({ name }) => name);
    const approval = ['--yes', ...names.flatMap((name) => ['--confirm', name])];
    const selection = [...names.flatMap((name) => ['--stream', name]), ...approval];
    if (operation === 'a removed filter' || operation === 'a lower limit') {
      for (const stream of streams) this.writeFiles(stream);
      const own = streams.flatMap(({ name }) => ['--stream', name]);
      return [
        ['apply', '.', '--update-streams', ...approval],
        ['drift', '.', ...own],
      ];
    }
    const until = new Date().toISOString();
    for (const bucket of buckets) await bucket.put('bad');
    await Promise.all(streams.map((stream) => stream.publish(5).then(() => stream.awaitFollowers())));
    if (operation === 'a replace') return [['restore', '--existing', 'replace', ...selection]];
    if (operation === 'a rollback') {
      await this.runTool('The backup for the rollback', ['backup', '--exclude', 'TWIN_*']);
      return [['restore', '--existing', 'replace', '--until', until, ...selection]];
    }
    for (const name of names)
      await (operation === 'a restore' ? deleteStream(nc, name) : requestApi(nc, `STREAM.PURGE.${name}`));
    return [operation === 'a restore' ? ['restore', '--existing', 'skip', ...selection] : ['repair', ...selection]];
  }

  /** Writes the changed configurations at the top of the folder, which also has the backups. */
  private writeFiles(stream: EventStream): void {
    const { name } = stream;
    if (this.situation.operation === 'a lower limit') stream.config = { ...stream.config, max_msgs: 15 };
    else stream.consumer = { ...stream.consumer, filter_subject: undefined };
    writeFileSync(join(this.folder, `stream_${name}.json`), JSON.stringify(stream.config));
    writeFileSync(join(this.folder, `stream_${name}_consumer_worker.json`), JSON.stringify(stream.consumer));
  }

  private async runTool(label: string, args: string[]): Promise<void> {
    const env = { ...buildToolEnv(this.folder), NATS_URL: this.site.toolUrl };
    const { code, out, log } = await startTool([...args, '--name', 'prod'], this.folder, env, this.toolFile).ended;
    this.transcript.push(`$ jetstream-backup ${args.join(' ')}\n${log}${out}[exit code ${code}]`);
    if (code !== 0) this.faults.set(`${label} fails`, `exit code ${code}`);
  }
}
