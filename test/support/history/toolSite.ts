import assert from 'node:assert/strict';
import {
  cpSync,
  existsSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { AckPolicy, type StreamConfig } from 'nats';
import type { BackupResult } from '../../../src/engine';
import { compileCacheEnv, runTool, startTool } from '../engine/useTool';
import type { ToolRun } from '../reuse/runInToolHost';
import { eventually } from '../eventually';
import { startNatsServer, type NatsServer } from '../servers/natsServer';
import { firstBlockOf } from '../servers/streamFolderOf';
import { natsServerVersions } from '../servers/tools';
import { deleteStream, withClient } from '../streams/sampleStreams';
import { writeContextFiles } from '../vscode/contextFiles';

/** With this body, a block file of 8 MiB holds about 8,100 messages. */
const body = Buffer.alloc(1000, 'x');

/** Size of a record in a block file, apart from its subject and body. */
const recordOverheadBytes = 30;

/** The default backup location of the tool. */
export const mainLocation = 'jetstream-backups';

/** A production server, and a folder in which the command-line tool runs with that server as its context `prod`. */
export class ToolSite {
  readonly folder = realpathSync(mkdtempSync(join(tmpdir(), 'jetstream-backup-')));
  private readonly servers: NatsServer[];

  private constructor(
    public server: NatsServer,
    private readonly config: string,
  ) {
    this.servers = [server];
    writeContextFiles(this.folder, { prod: { url: server.url } });
  }

  /** @param config Text for the configuration file of every server. */
  static async start(version = natsServerVersions.at(-1) ?? '', config = ''): Promise<ToolSite> {
    return new ToolSite(await startNatsServer({ version, config }), config);
  }

  async stop(): Promise<void> {
    for (const server of this.servers.toReversed()) await server.stop();
    rmSync(this.folder, { recursive: true, force: true });
  }

  /** Starts an empty server at another address. */
  async startScratchServer(): Promise<NatsServer> {
    return this.own(await startNatsServer({ version: this.server.version, config: this.config }));
  }

  /** Makes another server the one that the context `prod` names. */
  moveTo(server: NatsServer): void {
    this.server = server;
    writeContextFiles(this.folder, { prod: { url: server.url } });
  }

  /** Kills the server, and starts one with an empty disk at its address. */
  async wipe(): Promise<void> {
    const { version, port } = this.server;
    await this.server.stop();
    this.server = this.own(await startNatsServer({ version, port, config: this.config }));
  }

  async restart(whileStopped?: () => void): Promise<void> {
    await this.server.end();
    whileStopped?.();
    this.server = this.own(await this.server.restart());
  }

  /** Copies the server's disk. Returns a function that restarts the server with that copy. */
  async snapshotDisk(): Promise<() => Promise<void>> {
    const copy = mkdtempSync(join(this.folder, 'disk-'));
    await this.restart(() => cpSync(this.server.storeDirectory, copy, { recursive: true }));
    return () =>
      this.restart(() => {
        rmSync(this.server.storeDirectory, { recursive: true });
        cpSync(copy, this.server.storeDirectory, { recursive: true });
      });
  }

  /** Restarts the server with one flipped bit in the length of a record. The record must be in the stream's first block. */
  async damageRecord(stream: string, sequence: number): Promise<void> {
    await this.restart(() => {
      const path = firstBlockOf(this.server.storeDirectory, stream);
      const block = readFileSync(path);
      const offset = (sequence - 1) * (recordOverheadBytes + stream.length + body.length) + 3;
      block.writeUInt8(block.readUInt8(offset) ^ 0x40, offset);
      writeFileSync(path, block);
    });
    // The server checks only the last block at startup, and truncates another one when a client reads from it.
    await withClient(this.server.url, (_, jsm) => jsm.streams.getMessage(stream, { seq: sequence }).catch(() => null));
  }

  /** Creates a stream that listens on its own name. */
  async create(name: string, count = 0, config: Partial<StreamConfig> = {}): Promise<void> {
    await withClient(this.server.url, (_, jsm) => jsm.streams.add({ name, ...config }));
    await this.publish(name, count);
  }

  async publish(stream: string, count: number): Promise<void> {
    await withClient(this.server.url, async (connection) => {
      const client = connection.jetstream({ timeout: 60_000 });
      for (let left = count; left > 0; left -= 1000)
        await Promise.all(Array.from({ length: Math.min(left, 1000) }, () => client.publish(stream, body)));
    });
  }

  /** Purges a stream as another client would, up to but not including the sequence `until`. */
  async purge(stream: string, until?: number): Promise<void> {
    await withClient(this.server.url, (_, jsm) =>
      jsm.streams.purge(stream, until === undefined ? undefined : { seq: until }),
    );
  }

  /** Deletes the messages from `first` to `last`, as another client would. */
  async deleteMessages(stream: string, first: number, last: number): Promise<void> {
    await withClient(this.server.url, async (_, jsm) => {
      for (let seq = first; seq <= last; seq++) await jsm.streams.deleteMessage(stream, seq, false);
    });
  }

  async delete(stream: string): Promise<void> {
    await deleteStream(this.server.url, stream);
  }

  async update(stream: string, config: Partial<StreamConfig>): Promise<void> {
    await withClient(this.server.url, (_, jsm) => jsm.streams.update(stream, config));
  }

  /** Changes keys of the bucket that a stream holds, and creates the bucket if it is missing. */
  async changeKeys(
    stream: string,
    operation: 'put' | 'delete' | 'purge',
    keys: readonly string[],
    history = 1,
  ): Promise<void> {
    await withClient(this.server.url, async (connection) => {
      const bucket = await connection.jetstream({ timeout: 60_000 }).views.kv(stream.slice('KV_'.length), { history });
      await Promise.all(
        keys.map(async (key) => await (operation === 'put' ? bucket.put(key, body) : bucket[operation](key))),
      );
    });
  }

  /** Removes the markers of a bucket as `nats kv compact` does, which would keep them for their first 30 minutes. */
  async compact(stream: string): Promise<void> {
    await withClient(this.server.url, async (_, jsm) => {
      const { subjects = {} } = (await jsm.streams.info(stream, { subjects_filter: '>' })).state;
      for (const filter of Object.keys(subjects)) {
        const { header } = await jsm.streams.getMessage(stream, { last_by_subj: filter });
        if (header.has('KV-Operation')) await jsm.streams.purge(stream, { filter });
      }
    });
  }

  async addConsumer(stream: string): Promise<void> {
    await withClient(this.server.url, (_, jsm) =>
      jsm.consumers.add(stream, { durable_name: 'worker', ack_policy: AckPolicy.Explicit }),
    );
  }

  /** Deletes the consumer of an interest stream, and waits until the server has removed its backlog. */
  async deleteConsumer(stream: string): Promise<void> {
    await withClient(this.server.url, (_, jsm) => jsm.consumers.delete(stream, 'worker'));
    await this.waitUntilEmpty(stream);
  }

  /** Lets the consumer of a work queue or an interest stream acknowledge every message. */
  async drain(stream: string): Promise<void> {
    await withClient(this.server.url, async (connection, jsm) => {
      const { messages } = (await jsm.streams.info(stream)).state;
      if (messages === 0) return;
      const consumer = await connection.jetstream().consumers.get(stream, 'worker');
      for await (const message of await consumer.fetch({ max_messages: messages })) await message.ackAck();
    });
    await this.waitUntilEmpty(stream);
  }

  async waitUntilEmpty(stream: string): Promise<void> {
    await eventually(async () => assert.equal((await this.countMessages())[stream], 0));
  }

  /** Returns the number of messages in each stream of a server. */
  async countMessages({ url } = this.server): Promise<Record<string, number>> {
    const streams = await withClient(url, (_, jsm) => jsm.streams.list().next());
    return Object.fromEntries(streams.map(({ config, state }) => [config.name, state.messages]));
  }

  startTool(...args: string[]) {
    const { child, ended } = startTool(args, this.folder, this.env);
    return { child, ended: ended.then(joinOutput) };
  }

  async runUnchecked(...args: string[]) {
    return joinOutput(await runTool(args, this.folder, this.env));
  }

  /** Runs the tool, checks its exit code, and returns everything that it printed. */
  async run(expectedCode: number, ...args: string[]): Promise<string> {
    const { exitCode, output } = await this.runUnchecked(...args);
    assert.equal(exitCode, expectedCode, `${args.join(' ')} exited with ${exitCode}:\n${output}`);
    return output;
  }

  async runForResult<Result>(expectedCode: number, ...args: string[]): Promise<Result> {
    const { exitCode, out, output } = await this.runUnchecked(...args, '--json');
    assert.equal(exitCode, expectedCode, `${args.join(' ')} exited with ${exitCode}:\n${output}`);
    return (JSON.parse(out) as { result: Result }).result;
  }

  /** Runs the first command line in `output` that contains `part`, and approves its plan. */
  async runPrinted(expectedCode: number, output: string, part: string, ...args: string[]): Promise<string> {
    return await this.run(expectedCode, ...findPrintedCommand(output, part), '--yes', ...args);
  }

  /** Returns the folder of the new set. */
  async backUp(...args: string[]): Promise<string> {
    return (
      (await this.runForResult<BackupResult>(0, 'backup', ...args)).directory ?? assert.fail('No set was written.')
    );
  }

  /** Returns the folders of a location's sets, oldest first. */
  listSets(location = mainLocation): string[] {
    const folder = join(this.folder, location, 'prod');
    const names = existsSync(folder) ? readdirSync(folder).filter((name) => /^\d{4}-[\dTZ-]+$/.test(name)) : [];
    return names.sort().map((name) => join(folder, name));
  }

  /** Copies only the folder of a set, as `cp -a` does. */
  copyFolder(set: string, location: string): void {
    cpSync(set, join(this.folder, location, 'prod', basename(set)), { recursive: true, preserveTimestamps: true });
  }

  private get env(): NodeJS.ProcessEnv {
    return { ...compileCacheEnv, XDG_CONFIG_HOME: this.folder, HOME: this.folder, NATS_CONTEXT: 'prod' };
  }

  private own(server: NatsServer): NatsServer {
    this.servers.push(server);
    return server;
  }
}

/** Gives each test a site of its own. Call this inside a `describe`. */
export function useToolSite(assign: (site: ToolSite) => void, version?: string): void {
  let site: ToolSite | undefined;
  beforeEach(async () => assign((site = await ToolSite.start(version))));
  afterEach(() => site?.stop());
}

function joinOutput({ code, out, log }: ToolRun) {
  return { exitCode: code ?? -1, out, output: out + log };
}

/** Returns the arguments of the first command line in the tool's output that contains `part`. */
function findPrintedCommand(output: string, part: string): string[] {
  const lines = [...output.matchAll(/^ +jetstream-backup (.*)$/gm)].map(([, line = '']) => line);
  const line = lines.find((each) => each.includes(part)) ?? assert.fail(`No command with ${part} in:\n${output}`);
  return [...line.matchAll(/'([^']*)'|\S+/g)].map(([word, quoted]) => quoted ?? word);
}
