import assert from 'node:assert/strict';
import { StorageType, type StreamConfig } from 'nats';
import { findOperations } from '../../../src/engine/jobs/journal/findOperations';
import { planRestore } from '../../../src/engine/jobs/restore/plan/planRestore';
import { uploadStreams } from '../../../src/engine/jobs/restore/upload/uploadStreams';
import { findPrintedCommand, useConfigurationTool } from '../../support/cli/useConfigurationTool';
import { backupRequest, createContext, plainSettings, restoreRequest, runBackup } from '../../support/engine/engineRun';
import type { NatsServer } from '../../support/servers/natsServer';
import type { Relay } from '../../support/servers/network/relay';
import { useFlakyLink } from '../../support/servers/network/useFlakyLink';
import { newestVersion } from '../../support/servers/tools';
import { deleteStream, withClient } from '../../support/streams/sampleStreams';

const names = ['A', 'B', 'C'];
const approval = ['--yes', ...names.flatMap((name) => ['--confirm', name])];
const upload = /STREAM\.RESTORE\.[ABC] \S+ [1-9]/;

/** Replaces all streams of an account, each of which has one message in the backup and two on the server. */
function useWholeAccountReplace(version: string) {
  const tool = useConfigurationTool();
  const link = useFlakyLink(version);
  let hold: ((text: string) => Promise<unknown> | undefined) | undefined;
  const publish = (url: string) =>
    withClient(url, (nc) => Promise.all(names.map((name) => nc.jetstream().publish(name))));
  return {
    tool,
    link,
    async start(serverConfig = '', config: Partial<StreamConfig> = {}): Promise<{ server: NatsServer; relay: Relay }> {
      hold = undefined;
      const server = await link.startServer(serverConfig);
      await withClient(server.url, (_, jsm) => Promise.all(names.map((name) => jsm.streams.add({ name, ...config }))));
      await publish(server.url);
      const relay = await link.connect(server.url, (bytes) => hold?.(bytes.toString('latin1')));
      tool.select(relay.url);
      await tool.run(0, 'backup');
      await publish(server.url);
      return { server, relay };
    },
    /** Holds the traffic from the first such request until `fault` has ended. */
    async replace(request: RegExp, fault: () => unknown): Promise<{ code: number | null; out: string; log: string }> {
      let caused: Promise<unknown> | undefined;
      hold = (text) => (request.test(text) ? (caused ??= Promise.resolve(fault())) : caused);
      const output = await tool.runUnchecked('restore', '--existing', 'replace', ...approval);
      assert.ok(caused, output.out + output.log);
      return output;
    },
    listRecords: async () => (await findOperations(tool.folder('jetstream-backups'))).operations,
  };
}

/** Returns the subjects and the number of messages of each stream, including the fences. */
function describeStreams(url: string): Promise<string[]> {
  return withClient(url, async (_, jsm) =>
    (await jsm.streams.list().next()).map(({ config, state }) => `${String(config.subjects)}: ${state.messages}`),
  );
}

const originals = names.map((name) => `${name}: 2`);

describe('a replace of all streams whose address leads to another server after an outage', () => {
  const site = useWholeAccountReplace(newestVersion);
  const switchTo = (relay: Relay, { url }: NatsServer) => {
    relay.redirect(new URL(url).host);
    relay.dropConnections();
  };

  for (const [title, request, config, streams] of [
    ['creates nothing on an empty server @quick', upload, '', []],
    ['creates nothing on a server with the same name and other streams', upload, 'server_name: nats', ['OTHER']],
    ['keeps the streams of the same names on the other server', upload, 'server_name: nats', names],
    ['does not take a stream for deleted because the other server lacks it', /STREAM\.DELETE\.[ABC] /, '', []],
    [
      'keeps the records of the streams that it has paused',
      /STREAM\.UPDATE\._J[^]*"subjects":\["_J\w+","[ABC]"/,
      '',
      [],
    ],
  ] as const)
    it(title, async () => {
      const { server, relay } = await site.start(config);
      const other = await site.link.startServer(config);
      await withClient(other.url, (_, jsm) => Promise.all(streams.map((name) => jsm.streams.add({ name }))));
      const readOther = () =>
        withClient(other.url, async (_, jsm) =>
          (await jsm.streams.list().next()).map(({ config, created }) => ({ config, created })),
        );
      const before = await readOther();

      const { code, out, log } = await site.replace(request, () => switchTo(relay, other));

      assert.deepEqual(await readOther(), before, out + log);
      assert.equal(code, 1, out + log);
      assert.doesNotMatch(out + log, /(was|were) rolled back/);
      assert.match(out + log, /different server/);
      switchTo(relay, server);
      await site.tool.runInShell(`${findPrintedCommand(out)} ${approval.join(' ')}`);
      assert.deepEqual(
        (await describeStreams(server.url)).filter((each) => !each.startsWith('_JETSTREAM_BACKUP_FENCE_')),
        originals,
        out + log,
      );
      assert.deepEqual(await site.listRecords(), []);
    });

  it('sends no upload to another server that only its worker reaches @quick', async () => {
    const server = await site.link.startServer();
    const other = await site.link.startServer();
    await withClient(server.url, (_, jsm) => jsm.streams.add({ name: 'A' }));
    const { result } = await runBackup(backupRequest(plainSettings(server.url), site.tool.folder('sets')));
    await deleteStream(server.url, 'A');
    await withClient(server.url, (_, jsm) => jsm.streams.add({ name: 'B' }));
    const relay = await site.link.connect(server.url);
    const request = restoreRequest(plainSettings(relay.url), result.directory!);
    const plan = await planRestore(request, createContext());
    // The run opens its own connection before that of the worker.
    void relay.waitForBytes(relay.sent + relay.received + 1).then(() => relay.redirect(new URL(other.url).host));
    const { streams } = await uploadStreams({ ...request, followsDeletion: true }, plan, createContext());
    assert.deepEqual(await describeStreams(other.url), []);
    assert.equal(streams[0]?.error?.code, 'connectionLost');
  });

  it('can be rolled back with the printed command after a wipe', async () => {
    const { relay } = await site.start();
    const wiped = await site.link.startServer();
    const { out } = await site.replace(upload, () => switchTo(relay, wiped));
    const { length } = await site.listRecords();
    await site.tool.runInShell(`${findPrintedCommand(out)} ${approval.join(' ')}`);
    assert.ok(length > 0);
    assert.ok((await describeStreams(wiped.url)).some((each) => originals.includes(each)));
    assert.deepEqual(await site.listRecords(), []);
  });
});

for (const [situation, version, config] of [
  ['fences', newestVersion, {}],
  ['memory streams', newestVersion, { storage: StorageType.Memory }],
  ['no fence', '2.9.10', {}],
] as const)
  describe(`a replace of all streams with ${situation} on nats-server ${version}`, () => {
    const site = useWholeAccountReplace(version);

    it('is rolled back after a restart that changes the name of the server and adds a stream', async () => {
      const { server } = await site.start('', config);
      let deleted: string[] = [];
      const { out, log } = await site.replace(upload, async () => {
        const existing = await withClient(server.url, async (_, jsm) => {
          await jsm.streams.add({ name: 'NEW' });
          return await jsm.streams.names().next();
        });
        deleted = names.filter((name) => !existing.includes(name));
        await site.link.restart(server);
      });
      const streams = await describeStreams(server.url);
      assert.ok(deleted.length > 0);
      // An upload that starts after the restart can succeed.
      for (const name of deleted) assert.match(streams.join(), new RegExp(`\\b${name}: [12]`), out + log);
      assert.match(out, /(was|were) rolled back/);
    });
  });

describe('a replace whose link drops while it removes its fences', () => {
  const site = useWholeAccountReplace(newestVersion);

  it('succeeds, and prints the command that removes them', async () => {
    const { server, relay } = await site.start();
    const { code, out, log } = await site.replace(/STREAM\.DELETE\._JETSTREAM_BACKUP_FENCE_/, () =>
      relay.dropFor(1000),
    );
    assert.equal(code, 0, out + log);
    await site.tool.runInShell(`${findPrintedCommand(out)} --yes`);
    assert.deepEqual(await describeStreams(server.url), ['A: 1', 'B: 1', 'C: 1'], out + log);
  });
});
