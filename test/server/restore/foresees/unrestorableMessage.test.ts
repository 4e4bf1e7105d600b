import assert from 'node:assert/strict';
import { headers } from 'nats';
import { restore } from '../../../../src/engine/jobs/restore/restore';
import { planRestore } from '../../../../src/engine/jobs/restore/plan/planRestore';
import { verifyBackup } from '../../../../src/engine/jobs/sets/verify/verify';
import { useTempDir } from '../../../support/disk/tempDir';
import {
  backupRequest,
  finishRun,
  plainSettings,
  forceRejectedRestore,
  restoreRequest,
  runBackup,
  runRestore,
} from '../../../support/engine/engineRun';
import { runNatsCliOrThrow } from '../../../support/servers/natsCli';
import { startNatsServer, withNatsServer, type NatsServer } from '../../../support/servers/natsServer';
import { natsServerVersions } from '../../../support/servers/tools';
import { withClient } from '../../../support/streams/sampleStreams';
import type { ReplaceRequest } from '../../../../src/engine/jobs/restore/replace/replaceStream';

const version = natsServerVersions.at(-1) ?? '';

/**
 * Tests archives with a message that the server rejects. The server restores a V2 archive message by message, so a
 * rejection leaves the earlier messages in a live stream.
 */
describe(`a single message that nats-server ${version} does not restore`, () => {
  const folder = useTempDir();
  let server: NatsServer;
  before(async () => {
    server = await startNatsServer({ version });
  });
  after(() => server.stop());

  /** Creates a stream with three messages. The second has the given size and headers. */
  async function createThreeMessageStream(
    url: string,
    name: string,
    size: number,
    headerValues: Record<string, string> = {},
  ): Promise<void> {
    await withClient(url, async (nc, jsm) => {
      await jsm.streams.add({ name, subjects: [name] });
      const messageHeaders = headers();
      for (const [key, value] of Object.entries(headerValues)) messageHeaders.set(key, value);
      await nc.jetstream().publish(name, 'first');
      await nc.jetstream().publish(name, 'x'.repeat(size), { headers: messageHeaders });
      await nc.jetstream().publish(name, 'last');
    });
  }

  /** Backs up the stream and deletes it from the server. Returns the backup directory. */
  async function backUpAndDelete(url: string, name: string): Promise<string> {
    const options = { streams: [name] };
    const { result } = await runBackup(backupRequest(plainSettings(url), folder('backups'), options));
    await withClient(url, (_, jsm) => jsm.streams.delete(name));
    return result.directory ?? '';
  }

  async function assertRejected(request: ReplaceRequest, text: RegExp, serverError: RegExp): Promise<void> {
    const plan = (await finishRun((ctx) => planRestore(request, ctx))).result;
    const [forced] = await forceRejectedRestore(
      { ...request, confirmedDeletions: plan.streams.map(({ name }) => name) },
      plan,
    );
    assert.match(forced?.error?.message ?? 'the server accepted the stream', serverError);
    assert.equal(plan.streams[0]?.action, 'refused');
    assert.match(plan.streams[0].error?.message ?? '', text);
  }

  async function assertRestored(request: ReplaceRequest): Promise<void> {
    const { result } = await runRestore(request);
    const [restored] = result.streams;
    assert.deepEqual([restored?.outcome, restored?.differences], ['restored', []], restored?.error?.message);
  }

  /**
   * Asserts that a replace leaves the existing stream in place if that stream could not be restored from its safety
   * backup.
   */
  async function assertNotReplaced(name: string): Promise<void> {
    await createThreeMessageStream(server.url, 'OTHER', 10);
    const source = await backUpAndDelete(server.url, 'OTHER');
    const options = { renameTo: name, existing: 'replace' as const, confirmedDeletions: [name] };
    const request = {
      ...restoreRequest(plainSettings(server.url), source, options),
      toolVersion: '0.0.0',
      safetyFolder: folder('safe'),
    };
    const plan = (await finishRun((ctx) => planRestore(request, ctx))).result;
    assert.equal(plan.streams[0]?.action, 'replace');
    const { result, messages } = await finishRun((ctx) => restore(request, plan, ctx));
    const [stream] = result.streams;
    assert.equal(stream?.replaced?.now, 'asItWas');
    assert.match(stream.error?.message ?? '', /safety backup.* would fail to restore/);
    assert.equal(messages.join('\n').match(/is unchanged/g)?.length, 1);
  }

  it('makes the plan reject a restore into memory if it exceeds max_payload', async () => {
    await createThreeMessageStream(server.url, 'BIG', 40_000);
    const set = await backUpAndDelete(server.url, 'BIG');
    await withNatsServer({ version, config: 'max_payload: 30000' }, async ({ url }) => {
      await assertRejected(
        restoreRequest(plainSettings(url), set, { overrides: { config: { storage: 'memory' } } }),
        /message 2 is .*accepts at most 30000 bytes \(max_payload\)/,
        /exceeds maximum payload size/,
      );
      await assertRestored(restoreRequest(plainSettings(url), set));
    });
  });

  it('is reported by backup, verify and plan if its TTL cannot be parsed', async () => {
    // Servers before 2.11 accept any Nats-TTL value, and later servers accept a V1 archive that contains one.
    await withNatsServer({ version: natsServerVersions[0] ?? '' }, async (oldestServer) => {
      await createThreeMessageStream(oldestServer.url, 'FLEETING', 10, { 'Nats-TTL': 'soon' });
      await assertRestored(
        restoreRequest(plainSettings(server.url), await backUpAndDelete(oldestServer.url, 'FLEETING')),
      );
    });
    const { result, messages } = await runBackup(
      backupRequest(plainSettings(server.url), folder('reported'), { streams: ['FLEETING'] }),
    );
    const expectedWarning =
      /^Stream FLEETING is intact, but cannot be restored as is: message 2 has .* --exclude-header Nats-TTL"/;
    assert.match(result.streams[0]?.notRestorable ?? '', expectedWarning);
    assert.ok(messages.some((text) => expectedWarning.test(text)));
    await assertNotReplaced('FLEETING');
    const set = await backUpAndDelete(server.url, 'FLEETING');
    const verified = await finishRun((ctx) => verifyBackup({ source: set, parallel: 1 }, ctx));
    assert.equal(verified.result.whole, true);
    assert.match(verified.result.archives[0]?.notRestorable ?? '', expectedWarning);
    assert.ok(verified.messages.some((text) => expectedWarning.test(text)));
    const request = restoreRequest(plainSettings(server.url), set);
    await assertRejected(request, /message 2 has the invalid header Nats-TTL "soon"/, /failed to parse message TTL/);
    const copy = folder('copy');
    await runNatsCliOrThrow(['backup', 'edit', `${set}/data/FLEETING`, copy, '--exclude-header', 'Nats-TTL']);
    await assertRestored({ ...request, source: copy });
  });
});
