import assert from 'node:assert/strict';
import type { ChildProcess } from 'node:child_process';
import { AckPolicy, type JetStreamManager, type NatsConnection, type StreamConfig } from 'nats';
import { findOperations } from '../../../src/engine/jobs/journal/findOperations';
import { readPayloads } from '../engine/replaceRun';
import { numbered } from '../engine/useMergeSite';
import { useTool } from '../engine/useTool';
import { startCluster } from '../servers/cluster';
import { startNatsServer } from '../servers/natsServer';
import { startRelay, type Relay } from '../servers/network/relay';
import { connectTestClient } from '../servers/testClient';
import { useServerVersion } from '../servers/useServerVersion';
import { deleteStream } from '../streams/sampleStreams';

export const fourNames = numbered('S', 4);
export const saved = numbered('old', 3);
export const uploadRequest = /STREAM\.RESTORE\.(S\d+) \S+ [1-9]/g;

type Settings = Partial<StreamConfig> | ((name: string) => Partial<StreamConfig>);

/** Gives each test its own servers, and the tool behind a relay. */
export function useWaveSite(
  version: string,
  replicas: number,
  config = '',
  { names = fourNames, maxHaAssets = 0 } = {},
) {
  useServerVersion(version);
  const tool = useTool();
  let servers: { url: string; stop(): Promise<void> };
  let relay: Relay;
  let nc: NatsConnection;
  let jsm: JetStreamManager;
  let hold: ((text: string) => Promise<unknown> | undefined) | undefined;
  beforeEach(async () => {
    servers = await (replicas > 1
      ? startCluster({ version, config, ...(maxHaAssets > 0 && { maxHaAssets }) })
      : startNatsServer({ version, config }));
    relay = await startRelay({ target: new URL(servers.url).host, hold: (bytes) => hold?.(bytes.toString('latin1')) });
    nc = await connectTestClient({ servers: servers.url });
    jsm = await nc.jetstreamManager({ timeout: 30_000 });
  });
  afterEach(async () => {
    await nc.close();
    await relay.cut();
    await servers.stop();
  });
  const location = () => ['--name', 'test', '--directory', tool.folder('sets')];
  const publish = (name: string, payload: string) =>
    nc.jetstream().publish(`${name}.x`, payload, { msgID: payload.slice(0, 20) });
  const createAll = async (payloads: string[], settings: Settings = {}) => {
    for (const name of names) {
      await jsm.streams.add({
        name,
        subjects: [`${name}.*`],
        num_replicas: replicas,
        ...(typeof settings === 'function' ? settings(name) : settings),
      });
      await jsm.consumers.add(name, { durable_name: 'worker', ack_policy: AckPolicy.Explicit });
      for (const payload of payloads) await publish(name, payload);
    }
  };
  const site = {
    tool,
    jsm: () => jsm,
    publish,
    dropConnections: () => relay.dropConnections(),
    list: async () => (await tool.run(0, 'list', ...location())).out,
    status: async () => (await tool.run(3, 'status', ...location())).out,
    async loseAll(settings?: Settings) {
      await createAll(saved, settings);
      await tool.run(0, 'backup', '--server', relay.url, ...location());
      for (const name of names) await deleteStream(servers.url, name);
    },
    async recreateAll(settings?: Settings) {
      await site.loseAll(settings);
      await createAll(['new'], settings);
    },
    /** Runs a repair, or another command. Returns its output, and the number of fences at the upload of each stream. */
    async repair(
      exitCode: number | null,
      onTraffic?: (text: string, child: ChildProcess) => Promise<unknown> | undefined,
      command = ['repair'],
    ) {
      const confirmations = names.flatMap((name) => ['--confirm', name]);
      const args = [...command, '--server', relay.url, ...location(), '--yes', ...confirmations];
      const started = onTraffic && tool.start(...args);
      const ended = started?.ended ?? tool.runUnchecked(...args);
      const fenceCounts = new Map<string, number>();
      const countFences = async (uploads: string[]) => {
        const { length } = (await jsm.streams.names().next()).filter((name) => name.includes('_FENCE_'));
        for (const name of uploads) fenceCounts.set(name, length);
      };
      hold = (text) => {
        const uploads = [...text.matchAll(uploadRequest)].map(([, name = '']) => name);
        return (started && onTraffic?.(text, started.child)) ?? (uploads.length > 0 ? countFences(uploads) : undefined);
      };
      const { code, out, log } = await ended;
      hold = undefined;
      relay.dropConnections();
      assert.equal(code, exitCode, out + log);
      return { out, log, fenceCounts };
    },
    /** Asserts the messages of each stream, that it is open, and that neither a fence nor a record remains. */
    async assertStreams(expectedOf: (name: string, actual: string[]) => string[] = () => [...saved, 'new']) {
      assert.deepEqual((await jsm.streams.names().next()).sort(), names.toSorted());
      assert.deepEqual(await findOperations(tool.folder('sets')), { operations: [], problems: [] });
      for (const name of names) {
        const { config: live } = await jsm.streams.info(name);
        assert.deepEqual([live.subjects, live.num_replicas], [[`${name}.*`], replicas]);
        const actual = await readPayloads(servers.url, name);
        assert.deepEqual(actual, expectedOf(name, actual), name);
      }
    },
  };
  return site;
}

/** Holds the matching request of every stream until all have sent it, which is possible only if they run concurrently. */
export function createBarrier(pattern: RegExp, count = fourNames.length): (text: string) => Promise<void> | undefined {
  const waiters: (() => void)[] = [];
  return (text) =>
    pattern.test(text)
      ? new Promise((resolve) => {
          if (waiters.push(resolve) >= count) for (const release of waiters) release();
        })
      : undefined;
}

export const limitAccount = (limit: string) =>
  `accounts { A { jetstream { ${limit} }, users: [{ user: a, password: a }] } }\nno_auth_user: a`;
export const isUpload = (text: string) => text.search(uploadRequest) >= 0;
