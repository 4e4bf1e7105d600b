import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import type { StreamConfig } from 'nats';
import { findOperations } from '../../../src/engine/jobs/journal/findOperations';
import type { ReplaceRequest } from '../../../src/engine/jobs/restore/replace/replaceStream';
import type { StreamRestoreResult } from '../../../src/engine/results/runResults';
import { isServerVersionAtLeast } from '../../../src/engine/util/serverVersion';
import { useTempDir } from '../disk/tempDir';
import { backUpStream, planReplace, runReplace } from './replaceRun';
import { eventually } from '../eventually';
import { startCluster } from '../servers/cluster';
import { startNatsServer } from '../servers/natsServer';
import { hasArchiveV2, intermediateServerVersions, natsServerVersions } from '../servers/tools';
import { withClient } from '../streams/sampleStreams';
import { useServerVersion } from '../servers/useServerVersion';
import { plainSettings } from './engineRun';

/** The server versions that differ in how they count the storage of a restore. */
export const smallStoreVersions = [
  ...natsServerVersions,
  ...intermediateServerVersions.filter((version) => !version.startsWith('2.11.')),
];

export const mebibyte = 1024 * 1024;
/** Number of messages that make up a mebibyte. */
export const messagesPerMebibyte = 8;

/** Returns whether a server counts the archives that it creates on top of the stream's `max_bytes`. */
export function countsArchive(version: string): boolean {
  return isServerVersionAtLeast(version, 10) && !hasArchiveV2(version);
}

/**
 * Provides each test with its own standalone server, or cluster of three, with 16 MiB of file storage per server. Clients
 * without credentials use the account APP. Sizes are in mebibytes. Call this inside a `describe`.
 *
 * @param replicas The replica count of the streams in a cluster. Undefined for a standalone server.
 */
export function useSmallStore(version: string, replicas?: number) {
  useServerVersion(version);
  const folder = useTempDir();
  let running: { url: string; stop(): Promise<void> } | undefined;
  afterEach(() => running?.stop());
  const url = () => running?.url ?? assert.fail('the server is not running');

  async function start({ limits = '' } = {}): Promise<void> {
    await running?.stop();
    const config = `no_auth_user: app, accounts {
      APP: { jetstream: { ${limits} }, users: [
        { user: app, password: x }
        { user: no_create, password: x, permissions: { publish: { deny: "$JS.API.STREAM.CREATE.*" } } }
        { user: no_delete, password: x, permissions: { publish: { deny: "$JS.API.STREAM.DELETE.*" } } }
      ] }
      OTHER: { jetstream: enabled, users: [{ user: other, password: x }] }
    }`;
    running = await (replicas === undefined
      ? startNatsServer({ version, config, maxFileStore: 16 * mebibyte })
      : startCluster({ version, config, small: ['n1', 'n2', 'n3'] }));
  }

  const publish = (size: number, subject = 'ORDERS') =>
    withClient(url(), async (nc) => {
      for (let count = 0; count < size * messagesPerMebibyte; count += 1)
        await nc.jetstream().publish(subject, randomBytes(mebibyte / messagesPerMebibyte));
    });

  /** @param maxSize 0 for no limit. */
  async function create(maxSize: number, size: number, config: Partial<StreamConfig> = {}): Promise<void> {
    const full = { name: 'ORDERS', num_replicas: replicas ?? 1, max_bytes: maxSize * mebibyte, ...config };
    await withClient(url(), (_, jsm) => jsm.streams.add(full));
    await publish(size, full.name);
  }

  /** Sets the reservation that another account has on every server. */
  const reserveElsewhere = (size: number) =>
    withClient(
      url(),
      async (_, jsm) => {
        await jsm.streams.delete('NEIGHBOR').catch(() => undefined);
        // Unlike a creation, an update does not depend on how much the servers store.
        await jsm.streams.add({ name: 'NEIGHBOR', num_replicas: replicas === undefined ? 1 : 3, max_bytes: 1 });
        await jsm.streams.update('NEIGHBOR', { max_bytes: size * mebibyte });
        if (replicas === undefined) return;
        // A cluster places streams by the reports of its servers, which are up to a second old (`limitStatsz`).
        const tooLarge = { name: 'PROBE', max_bytes: (16 - size) * mebibyte + 1 };
        await eventually(() =>
          assert.rejects(
            jsm.streams.add(tooLarge).then(() => jsm.streams.delete(tooLarge.name)),
            /insufficient/,
          ),
        );
      },
      { user: 'other', pass: 'x' },
    );

  const read = (name = 'ORDERS') => withClient(url(), (_, jsm) => jsm.streams.info(name));
  const backUp = () => backUpStream(url(), 'ORDERS', folder('sets'));
  const plan = (source: string, extra: Partial<ReplaceRequest> = {}) =>
    planReplace(url(), 'ORDERS', { source, safetyFolder: folder('safe') }, extra);
  const restore = async (source: string, extra: Partial<ReplaceRequest> = {}) =>
    await runReplace(await plan(source, extra));
  const asUser = (user: 'no_create' | 'no_delete') => ({
    settings: { ...plainSettings(url()), credentials: { user, password: 'x' } },
  });
  const listOperations = async () => (await findOperations(folder('safe'))).operations;

  /** Checks the stream's limits and messages, and that no record or probe is left. */
  async function assertHolds(maxSize: number, size: number): Promise<void> {
    const { config, state } = await read();
    assert.deepEqual(
      [config.max_bytes, config.discard, state.messages],
      [maxSize * mebibyte || -1, 'old', size * messagesPerMebibyte],
    );
    assert.deepEqual(await listOperations(), []);
    const names = await withClient(url(), (_, jsm) => jsm.streams.names().next());
    assert.deepEqual(
      names.filter((name) => !/^[A-Z]+$/.test(name)),
      [],
    );
    await eventually(async () => assert.ok((await read()).cluster?.replicas?.every(({ current }) => current) ?? true));
  }

  return {
    folder,
    url,
    start,
    create,
    publish,
    reserveElsewhere,
    read,
    backUp,
    plan,
    restore,
    asUser,
    listOperations,
    assertHolds,
  };
}

/** Checks that a stream equals its backup, and returns the temporary `max_bytes` that the result reports, if any. */
export function assertRestored(result: StreamRestoreResult): number | undefined {
  assert.deepEqual([result.outcome, result.compared], ['restored', 'equal'], JSON.stringify(result));
  const [, value] = /uploaded with max_bytes (-?\d+)/.exec(result.warnings?.join() ?? '') ?? [];
  return value === undefined ? undefined : Number(value);
}
