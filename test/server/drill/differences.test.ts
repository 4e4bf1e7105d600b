import assert from 'node:assert/strict';
import { headers, AckPolicy, RetentionPolicy } from 'nats';
import type { MessageRecord } from '../../../src/engine/archive/messages/messageSource';
import { readMessages } from '../../../src/engine/archive/messages/readSections';
import { inspectSource } from '../../../src/engine/backupSet/read/inspectSource';
import { checkStreams } from '../../../src/engine/jobs/drill/checkStreams';
import { planIsolatedRestore, runIsolatedRestore } from '../../../src/engine/jobs/drill/drill';
import { classifyFindings } from '../../../src/engine/jobs/drill/drillRun';
import { selectBackups } from '../../../src/engine/jobs/drill/selectBackups';
import { withDrillServer } from '../../../src/engine/jobs/drill/server/drillServer';
import type { PlannedUpload } from '../../../src/engine/jobs/restore/plan/restorePlan';
import { buildVerifyTask } from '../../../src/engine/jobs/sets/verify/archiveStatistics';
import { LocalArchives } from '../../../src/engine/jobs/source/fetchArchives';
import { openBackup } from '../../../src/engine/jobs/source/openBackup';
import { JetStreamApi } from '../../../src/engine/nats/api/jetstreamApi';
import { connectServer } from '../../../src/engine/nats/connection/connect';
import { compareMessages } from '../../../src/engine/transfer/drill/compareMessages';
import { StreamReader } from '../../../src/engine/transfer/drill/streamReader';
import { MessageReader } from '../../../src/engine/transfer/messageReader';
import { useSuiteTempDir } from '../../support/disk/tempDir';
import { backUpAll } from '../../support/engine/drillRun';
import { createContext, plainSettings } from '../../support/engine/engineRun';
import { eventually } from '../../support/eventually';
import { eachServer } from '../../support/servers/eachServer';
import { hasArchiveV2, natsServerPath } from '../../support/servers/tools';
import { withClient } from '../../support/streams/sampleStreams';

const { signal } = new AbortController();
const bytesOf = (text: string) => Buffer.from(text);

eachServer('the comparison of a drill', (server, version) => {
  const folder = useSuiteTempDir();
  let set = '';
  let laterSet = '';

  before(async () => {
    await withClient(server().url, async (nc, jsm) => {
      const js = nc.jetstream();
      const trace = headers();
      trace.set('Trace', '1');
      for (const [name, retention] of [
        ['LOG', RetentionPolicy.Limits] as const,
        ['JOBS', RetentionPolicy.Workqueue] as const,
      ]) {
        await jsm.streams.add({ name, subjects: [`${name}.*`], retention });
        for (let seq = 1; seq <= 600; seq++) await js.publish(`${name}.a`, `body ${seq}`, { headers: trace });
        await jsm.streams.deleteMessage(name, 400, false);
      }
      await jsm.consumers.add('LOG', { durable_name: 'reader', ack_policy: AckPolicy.Explicit });
      for await (const message of await (await js.consumers.get('LOG', 'reader')).fetch({ max_messages: 5 }))
        await message.ackAck();
      for (const [name, retention, options] of [
        ['QUEUE', RetentionPolicy.Workqueue, {}] as const,
        ['INTEREST', RetentionPolicy.Interest, {}] as const,
        ['IDLE_LIMIT', RetentionPolicy.Interest, { inactive_threshold: 3600e9 }] as const,
      ]) {
        await jsm.streams.add({ name, retention });
        await jsm.consumers.add(name, { durable_name: 'worker', ack_policy: AckPolicy.Explicit, ...options });
        for (let seq = 1; seq <= 20; seq++) await js.publish(name, `body ${seq}`);
        for await (const message of await (await js.consumers.get(name, 'worker')).fetch({ max_messages: 10 }))
          if (message.seq % 2 === 0) await message.ackAck();
        await eventually(async () => assert.equal((await jsm.streams.info(name)).state.messages, 15));
      }
      set = await backUpAll(server().url, folder('first'));
      for (const name of ['LOG', 'QUEUE', 'INTEREST', 'IDLE_LIMIT']) await jsm.streams.deleteMessage(name, 7, false);
      laterSet = await backUpAll(server().url, folder('later'));
    });
  });

  /** Compares the original stream on the server with its archive, in which message 300 is replaced. */
  async function compareChanged(stream: string, change: (message: MessageRecord) => MessageRecord[]) {
    const source = (await inspectSource(stream === 'LOG' ? laterSet : set)).streams.find(({ name }) => name === stream);
    const { index, bytes } = await new MessageReader().open(buildVerifyTask(source!), () => undefined, signal);
    async function* readChanged() {
      for await (const batch of readMessages(index, bytes))
        yield batch.flatMap((each) => (each.seq === 300n ? change(each) : each));
    }
    const connection = await connectServer(plainSettings(server().url), { purpose: 'transfer', signal });
    try {
      const reader = await StreamReader.open(await JetStreamApi.open(connection), stream, true);
      const task = { lastSeq: 600n, expiry: { now: 0n, maxAge: 0n, appliesTtl: false } };
      const { differences, missing, extra } = await compareMessages(readChanged(), reader, task, () => false);
      return { differences: differences.map(({ what }) => what), missing: missing.count, extra: extra.count };
    } finally {
      await connection.close();
    }
  }

  for (const [stream, method] of Object.entries({ LOG: 'a consumer', JOBS: 'requests' })) {
    const changes: Record<string, (message: MessageRecord) => MessageRecord> = {
      body: (message) => message.with({ body: bytesOf('body 3OO') }),
      headers: (message) => message.with({ headers: bytesOf('NATS/1.0\r\nTrace: 2\r\n\r\n') }),
      subject: (message) => message.with({ subject: bytesOf(`${stream}.b`) }),
      time: (message) => message.with({ nanoseconds: message.nanoseconds + 1n }),
    };
    for (const [part, change] of Object.entries(changes)) {
      it(`finds a change in the ${part} of one message when it reads with ${method}`, async () => {
        const expected = { differences: [`message 300: ${part}`], missing: 0, extra: 0 };
        assert.deepEqual(await compareChanged(stream, (message) => [change(message)]), expected);
      });
    }

    it(`finds a message that only the server has when it reads with ${method}`, async () => {
      assert.deepEqual(await compareChanged(stream, () => []), { differences: [], missing: 0, extra: 1 });
    });
  }

  /** Runs the steps of a drill, but changes the expectation about the stream after the plan. */
  async function drillChanged(source: string, change: (upload: PlannedUpload) => PlannedUpload, stream = 'LOG') {
    const run = { ...createContext(signal), parallel: 1 };
    const backup = (await selectBackups(openBackup(source), { streams: [stream] }, { signal, emit: () => undefined }))
      .backups[0]!;
    const [findings] = await withDrillServer(
      { program: natsServerPath(version), isEncrypted: false },
      signal,
      async (drillServer) => {
        const original = await planIsolatedRestore(backup, drillServer, run);
        const streams = original.streams.map((each) => {
          const upload = change(each.upload!);
          const { messages, consumers } = upload.summary;
          return { ...each, upload, expected: { ...each.expected, messages, consumers: consumers.length } };
        });
        const plan = { ...original, streams };
        const restored = await runIsolatedRestore(backup, plan, drillServer, run);
        return await checkStreams(
          plan,
          restored,
          { server: drillServer, archives: new LocalArchives(new Map()), hasFailed: () => false },
          run,
        );
      },
    );
    const { outcome, differences } = classifyFindings(findings!, { isOtherVersion: false, serverFailure: undefined });
    return [outcome, ...differences.map(({ what }) => what)];
  }

  for (const [direction, offset] of Object.entries({ behind: 1n, 'ahead of': -1n })) {
    it(`fails if a consumer is ${direction} its backup`, async () => {
      const [outcome, ...differences] = await drillChanged(set, (upload) => {
        const consumers = upload.summary.consumers.map((saved) => {
          const moved = { consumer: 5n + offset, stream: 5n + offset };
          return { ...saved, position: { ...saved.position, delivered: moved, ackFloor: moved } };
        });
        return { ...upload, summary: { ...upload.summary, consumers } };
      });
      assert.equal(outcome, 'failed');
      assert.match(differences.join(), /^consumer reader: /);
    });
  }

  for (const [outcome, threshold] of Object.entries({ failed: 3600e9, passed: 1 })) {
    it(`has ${outcome} if a consumer with an inactive_threshold of ${threshold} ns is missing`, async () => {
      const [found] = await drillChanged(set, (upload) => {
        const [saved] = upload.summary.consumers;
        const missing = { ...saved!, name: 'watcher', config: { inactive_threshold: threshold } };
        return { ...upload, summary: { ...upload.summary, consumers: [saved!, missing] } };
      });
      assert.equal(found, outcome);
    });
  }

  /** Uploads the later archive, which lacks message 7, but compares the stream with the earlier one. */
  async function drillWithLostMessage(summary: Partial<PlannedUpload['summary']> = {}, stream = 'LOG', config = {}) {
    const complete = (await inspectSource(set)).streams.find(({ name }) => name === stream);
    const change = (upload: PlannedUpload) => ({
      ...upload,
      summary: { ...upload.summary, ...summary },
      download: { path: upload.source.archivePath, sha256: upload.sha256 },
      source: {
        ...upload.source,
        config: { ...upload.source.config, ...config },
        archivePath: complete?.archivePath ?? '',
        sha256: complete?.sha256 ?? '',
      },
    });
    return await drillChanged(laterSet, change, stream);
  }

  for (const stream of ['QUEUE', 'INTEREST', 'IDLE_LIMIT']) {
    it(`does not attribute the loss of an unacknowledged message of ${stream} to its retention`, async () => {
      assert.deepEqual(await drillWithLostMessage({ messages: 15 }, stream), ['failed', 'messages']);
      // If the counts agree, only the comparison of the messages can find the loss.
      assert.deepEqual(await drillWithLostMessage({}, stream), ['failed', 'message 7']);
    });
  }

  it('fails if the restored stream lacks a message of the archive', async () => {
    assert.deepEqual(await drillWithLostMessage(), ['failed', 'message 7']);
  });

  if (!hasArchiveV2(version)) return;

  it('does not attribute a lost message to the TTLs of other messages', async () => {
    const summary = { messages: 599, expiring: 1 };
    assert.deepEqual(await drillWithLostMessage(summary), ['failed', 'messages']);
    // If the stream applies TTLs, they explain the count, so only the comparison of the messages can find the loss.
    assert.deepEqual(await drillWithLostMessage(summary, 'LOG', { allow_msg_ttl: true }), ['failed', 'message 7']);
  });
});
