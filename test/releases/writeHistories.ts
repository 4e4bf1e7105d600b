import assert from 'node:assert/strict';
import { join } from 'node:path';
import { AckPolicy } from 'nats';
import { createKeyring, setKeyring, testKey } from '../support/encryption/testKeys';
import { createContext, finishRun } from '../support/engine/engineRun';
import { deleteStream, readStream, withClient } from '../support/streams/sampleStreams';
import { waitTimeoutMs } from '../support/waitTimeout';
import type { StoredReset } from './fixtureRecord';
import type { FixtureRun, WrittenItem } from './fixtureRun';
import { readServerConfigurations } from './serverConfigurations';

const stream = 'LEDGER';
const consumer = 'BILLING';

/** Writes an encrypted base and two increments, with new messages, acks and a deletion between them, and a full copy. */
export async function writeEncryptedChain(run: FixtureRun): Promise<WrittenItem[]> {
  const context = 'chain';
  setKeyring(createKeyring([testKey], [testKey]));
  try {
    await createLedger(run.url, 3);
    const base = await runJob(run, context, 'base of an encrypted chain');
    await appendEntries(run.url, 2);
    const first = await runJob(run, context, 'first increment of an encrypted chain', 2);
    await appendEntries(run.url, 2);
    await withClient(run.url, (_, jsm) => jsm.streams.deleteMessage(stream, 4, false));
    const second = await runJob(run, context, 'second increment of an encrypted chain', 2);
    await deleteStream(run.url, stream);
    return [base, first, second, ...(await writeFullCopy(run, second))];
  } finally {
    setKeyring(undefined);
  }
}

/** Combines a chain into one unencrypted set in a location of its own, as `copy --full` does. */
async function writeFullCopy({ release, folder, signal }: FixtureRun, increment: WrittenItem): Promise<WrittenItem[]> {
  const { copyStandaloneSet } = release.engine;
  if (copyStandaloneSet === undefined) return [];
  const request = { source: increment.path ?? '', target: join(folder, 'combined') };
  const { directory } = await copyStandaloneSet(request, createContext(signal));
  return [{ ...increment, title: 'full copy of a chain', path: directory }];
}

/** Backs up a stream before and after it is recreated, verifies both sets, and accepts the reset. */
export async function writeAcceptedReset(run: FixtureRun): Promise<{ items: WrittenItem[]; reset?: StoredReset }> {
  const { engine } = run.release;
  if (engine.checkStatus === undefined || engine.verifyBackup === undefined) return { items: [] };
  const context = 'reset';
  const items: WrittenItem[] = [];
  for (const [title, entries] of Object.entries({ 'set from before a reset': 5, 'set from after a reset': 2 })) {
    await createLedger(run.url, entries);
    const item = await runJob(run, context, title);
    await finishRun((ctx) => engine.verifyBackup!({ source: item.path ?? '', parallel: 1 }, ctx), run.signal);
    await deleteStream(run.url, stream);
    items.push(item);
  }
  const request = { location: run.folder, context };
  assert.equal((await engine.checkStatus(request)).status, 'reset');
  assert.equal((await engine.checkStatus({ ...request, acceptResets: [stream] })).status, 'ok');
  return { items, reset: { context, stream, recordedAt: Date.now() } };
}

async function createLedger(url: string, entries: number): Promise<void> {
  await withClient(url, async (_, jsm) => {
    await jsm.streams.add({ name: stream, subjects: ['ledger'] });
    await jsm.consumers.add(stream, { durable_name: consumer, ack_policy: AckPolicy.Explicit });
  });
  await appendEntries(url, entries);
}

/** Publishes messages, and acknowledges the oldest undelivered one. */
async function appendEntries(url: string, count: number): Promise<void> {
  await withClient(url, async (nc) => {
    const js = nc.jetstream();
    for (let entry = 1; entry <= count; entry += 1) await js.publish('ledger', `entry ${entry} of ${count}`);
    const reader = await js.consumers.get(stream, consumer);
    for await (const message of await reader.fetch({ max_messages: 1, expires: waitTimeoutMs })) await message.ackAck();
  });
}

/**
 * Records the stream, and backs it up as the command-line tool does, which also writes to `.catalog`.
 *
 * @param newMessages Number of messages that the increment must add. Default: the backup must be a full one.
 */
async function runJob(run: FixtureRun, context: string, title: string, newMessages?: number): Promise<WrittenItem> {
  const { engine, toolVersion } = run.release;
  const entries = Object.entries(await readServerConfigurations(run.url));
  const contents = {
    streams: { [stream]: await readStream(run.url, stream) },
    configurations: Object.fromEntries(entries.filter(([key]) => key.split('/')[0] === stream)),
  };
  const request = {
    context,
    resolveSettings: () => Promise.resolve({ ...run.settings, context }),
    backupFolder: run.folder,
    streams: [stream],
    data: true,
    consumers: true,
    checkMessages: false,
    keepPartial: false,
    incremental: true,
    ignoresIncrementSize: true,
    parallel: 1,
    toolVersion,
  };
  const outcome = await engine.runBackupJob?.(request, createContext(run.signal));
  assert.ok(outcome !== undefined && 'result' in outcome, outcome?.summary);
  const { directory: path, streams } = outcome.result;
  assert.deepEqual([streams[0]?.outcome, streams[0]?.increment?.messages], ['backedUp', newMessages]);
  const configurations = Object.keys(contents.configurations);
  return { title, kind: 'set', path, streams: [stream], configurations, contents };
}
