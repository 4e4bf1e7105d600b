import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import {
  AckPolicy,
  StorageType,
  type ConsumerConfig,
  type JetStreamManager,
  type NatsConnection,
  type StreamConfig,
} from 'nats';
import type { BackupResult } from '../../../src/engine';
import { testKey } from '../encryption/testKeys';
import { compileCacheEnv, toolFile } from '../engine/useTool';
import { eventually } from '../eventually';
import { startCluster } from '../servers/cluster';
import { startNatsServer, type NatsServer } from '../servers/natsServer';
import { streamFolderOf } from '../servers/streamFolderOf';
import { withClient } from '../streams/sampleStreams';
import { writeContextFiles } from '../vscode/contextFiles';

export interface SiteOptions {
  version: string;
  folder: string;
  /** Path or address of the backup location. */
  location: string;
  /** Variables that the location needs. */
  env: NodeJS.ProcessEnv;
  isEncrypted: boolean;
  /** Whether there are three servers, and streams have three replicas by default. A cluster cannot be restarted. */
  isClustered?: boolean;
  /** With `otherUser`, the context leads to another account, and flags override its user. */
  connection: 'context' | 'flags' | 'otherUser';
}

export interface Printed {
  exitCode: number;
  out: string;
  /** Standard output and standard error. */
  output: string;
}

const password = 'correct-horse-battery';
const accountOf = (user: string) => `{ jetstream: enabled, users: [{ user: ${user}, password: ${password} }] }`;
const config = `accounts { APP: ${accountOf('app')}, OTHER: ${accountOf('other')} }`;

/**
 * A server, its backups and an operator's shell. The messages of each stream name are numbered from 1, across losses, so
 * that a text such as `1-20 26-30` describes exactly what a stream holds.
 */
export class IncidentSite {
  private readonly servers: NatsServer[] = [];
  private readonly published = new Map<string, number>();
  private server!: NatsServer;

  private constructor(private readonly options: SiteOptions) {}

  static async start(options: SiteOptions): Promise<IncidentSite> {
    const site = new IncidentSite(options);
    writeFileSync(join(options.folder, 'key.txt'), testKey.identity, { mode: 0o600 });
    writeFileSync(join(options.folder, 'subjects.json'), JSON.stringify({ subjects: ['copy.>'] }));
    await site.moveToNewServer();
    return site;
  }

  async stop(): Promise<void> {
    for (const server of this.servers.toReversed()) await server.stop();
  }

  /** Points the clients and the tool at an empty server with another address. Returns a function that points them back. */
  async moveToNewServer(): Promise<() => void> {
    const previous = this.server;
    await this.startServers({});
    return () => this.use(previous);
  }

  async wipe(): Promise<void> {
    await (this.options.isClustered ? this.stop() : this.server.stop());
    await this.startServers({ port: this.server.port });
  }

  /** @param whileStopped Receives a function that returns the folder of a stream. */
  async restart(whileStopped?: (folderOf: (stream: string) => string) => void): Promise<void> {
    await this.server.end();
    whileStopped?.((stream) => streamFolderOf(this.server.storeDirectory, stream, 'APP'));
    this.use(await this.server.restart());
  }

  /** Returns a copy of the stopped server's data directory. */
  async copyVolume(): Promise<string> {
    const copy = mkdtempSync(join(this.options.folder, 'volume-'));
    await this.restart(() => cpSync(this.server.storeDirectory, copy, { recursive: true }));
    return copy;
  }

  async rollBackVolume(copy: string): Promise<void> {
    await this.restart(() => {
      rmSync(this.server.storeDirectory, { recursive: true });
      cpSync(copy, this.server.storeDirectory, { recursive: true });
    });
  }

  connect<T>(body: (jsm: JetStreamManager, connection: NatsConnection) => Promise<T>, user = 'app'): Promise<T> {
    return withClient(this.server.url, (connection, jsm) => body(jsm, connection), { user, pass: password });
  }

  async create(name: string, count = 0, fields: Partial<StreamConfig> = {}): Promise<void> {
    const replicas = this.options.isClustered ? 3 : 1;
    const { max_msgs_per_subject: history = 1, storage = StorageType.File } = fields;
    await this.connect(async (jsm, connection) => {
      if (name.startsWith('KV_')) await connection.jetstream().views.kv(name.slice(3), { replicas, history, storage });
      else
        await jsm.streams.add({
          name,
          num_replicas: replicas,
          ...(fields.mirror === undefined && { subjects: [name] }),
          ...fields,
        });
    });
    await this.publish(name, count);
  }

  async publish(stream: string, count: number): Promise<void> {
    const last = this.published.get(stream) ?? 0;
    this.published.set(stream, last + count);
    await this.connect(async (_, connection) => {
      for (let number = last + 1; number <= last + count; number += 1) {
        const subject = stream.startsWith('KV_') ? `$KV.${stream.slice(3)}.key${number}` : stream;
        await connection.jetstream().publish(subject, String(number));
      }
    });
  }

  /** Purges up to but not including the sequence `until`. */
  async purge(stream: string, until?: number): Promise<void> {
    await this.connect((jsm) => jsm.streams.purge(stream, until === undefined ? undefined : { seq: until }));
  }

  async delete(stream: string): Promise<void> {
    await this.connect((jsm) => jsm.streams.delete(stream));
  }

  /** Creates the consumer `billing`, and acknowledges its first messages. */
  async consume(count: number, stream = 'ORDERS', fields: Partial<ConsumerConfig> = {}): Promise<void> {
    await this.connect(async (jsm, connection) => {
      const { name } = await jsm.consumers.add(stream, {
        durable_name: 'billing',
        ack_policy: AckPolicy.Explicit,
        ...fields,
      });
      // A cluster can confirm a consumer before the connected server knows its subscription.
      for (let left = count; left > 0; left -= 1)
        await (await eventually(() => connection.jetstream().pull(stream, name, 10_000))).ackAck();
    });
  }

  /** Returns the numbers of the messages in each stream of an account, in the stream's order. */
  async readContents(user?: string): Promise<Record<string, string>> {
    return await this.connect(async (jsm) => {
      const contents: Record<string, string> = {};
      // A cluster's list omits a stream that is electing a leader, as after a change of its replicas.
      for (const name of await jsm.streams.names().next()) {
        const { config, state } = await eventually(async () => {
          const info = await jsm.streams.info(name);
          assert.ok(info.cluster?.replicas === undefined || info.cluster.leader, `${name} has no leader`);
          return info;
        });
        const numbers: number[] = [];
        for (let seq = state.first_seq; seq <= state.last_seq && numbers.length < state.messages; seq += 1) {
          const message = await jsm.streams.getMessage(config.name, { seq }).catch(() => undefined);
          if (message?.data.length) numbers.push(Number(message.string()));
        }
        contents[config.name] = formatRanges(config.name.startsWith('KV_') ? numbers.sort((a, b) => a - b) : numbers);
      }
      return contents;
    }, user);
  }

  /** Runs a command with the options that the operator knows it needs. */
  run(line: string): Promise<Printed> {
    const { location, isEncrypted, connection } = this.options;
    const [command = ''] = line.split(' ');
    const flags = [`--directory '${location}'`, connection === 'flags' ? '--name prod' : '--context prod'];
    if (!['status', 'salvage', 'verify'].includes(command)) flags.push(this.connectionFlags);
    if (isEncrypted && ['backup', 'salvage'].includes(command)) flags.push(`--recipient ${testKey.recipient}`);
    if (isEncrypted && ['restore', 'repair', 'verify'].includes(command)) flags.push('--identity key.txt');
    return this.runInShell(`jetstream-backup ${line} ${flags.join(' ')}`);
  }

  /** Returns the new set. An account without streams has none. */
  async backUp(flags = ''): Promise<string> {
    const { out, output } = await this.run(`backup --json ${flags}`);
    return ((JSON.parse(out) as { result?: BackupResult }).result ?? assert.fail(output)).directory ?? '';
  }

  /** Pastes a printed command, fills in its placeholders, and gives the approval that it asks for. */
  async paste(command: string): Promise<Printed> {
    const values: Record<string, string> = {
      'CONNECTION OPTIONS': this.connectionFlags,
      PASSWORD: password,
      'KEY FILE': 'key.txt',
      'PUBLIC KEY': testKey.recipient,
      'SAFETY FOLDER': 'safety',
      'FILE WITH NEW SUBJECTS': 'subjects.json',
      KEY: '*',
    };
    const line = command.replace(/<([A-Z ]+)>/g, (_, name: string) => values[name] ?? assert.fail(command));
    const printed = await this.runInShell(line);
    const approval = /To proceed, add (--yes( --confirm \S+)*)$/m.exec(printed.output)?.[1];
    return approval === undefined ? printed : await this.runInShell(`${line} ${approval}`);
  }

  private async startServers(address: { port?: number }): Promise<void> {
    const { version, isClustered } = this.options;
    if (!isClustered) return this.use(await startNatsServer({ version, config, ...address }));
    const { servers } = await startCluster({
      version,
      name: 'prod',
      config: `${config}\nno_auth_user: app`,
      ...address,
    });
    for (const server of servers.toReversed()) this.use(server);
  }

  private get connectionFlags(): string {
    const user = `--user app --password ${password}`;
    return { context: '', otherUser: user, flags: `--server ${this.server.url} ${user}` }[this.options.connection];
  }

  private async runInShell(line: string): Promise<Printed> {
    const { folder, env } = this.options;
    const child = spawn(
      '/bin/sh',
      ['-c', line.replace(/^jetstream-backup/, '"$0" "$$1"'), process.execPath, toolFile],
      {
        cwd: folder,
        env: { ...env, ...compileCacheEnv, XDG_CONFIG_HOME: folder, HOME: folder },
      },
    );
    const [out, log] = await Promise.all([text(child.stdout), text(child.stderr), once(child, 'close')]);
    assert.ok(!(out + log).includes(password), out + log);
    return { exitCode: child.exitCode ?? -1, out, output: out + log };
  }

  private use(server: NatsServer): void {
    const { folder, connection } = this.options;
    if (!this.servers.includes(server)) this.servers.push(server);
    this.server = server;
    const user = connection === 'otherUser' ? 'other' : 'app';
    if (connection !== 'flags') writeContextFiles(folder, { prod: { url: server.url, user, password } });
  }
}

function formatRanges(numbers: readonly number[]): string {
  const firsts = numbers.filter((number, index) => numbers[index - 1] !== number - 1);
  const lasts = numbers.filter((number, index) => numbers[index + 1] !== number + 1);
  return firsts.map((first, index) => `${first}-${lasts[index]}`).join(' ');
}
