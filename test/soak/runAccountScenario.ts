import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { mkdtempSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { RetentionPolicy } from 'nats';
import { messageOf } from '../../src/engine/errors';
import { findOperations } from '../../src/engine/jobs/journal/findOperations';
import type { UsedStream } from '../support/application/checkAftermath';
import { DeclaringApplication, habits } from '../support/application/declaringApplication';
import { assertReceived } from '../support/application/ledger';
import { readPayloads } from '../support/engine/replaceRun';
import { buildToolEnv, startTool } from '../support/engine/useTool';
import { eventually } from '../support/eventually';
import { SeededRandom } from '../support/mutation/seededRandom';
import { startRelay, type Relay } from '../support/servers/network/relay';
import { natsServerVersions } from '../support/servers/tools';
import { deleteStream, withClient } from '../support/streams/sampleStreams';
import { Aftermath } from './aftermath';
import { Deployment } from './deployment';
import { workerConfig } from './fill';
import type { Finding } from './finding';
import { context } from './run';
import type { ScenarioOutcome } from './runScenario';
import { generatePlainScenario, totalPayloadBytes, type PlannedStream, type Scenario } from './scenario';

/** Generates a repair or a replace of several streams above 256 KiB, which is usually killed or canceled. */
export function generateAccountScenario(seed: number): Scenario {
  const random = new SeededRandom(seed);
  const plain = generatePlainScenario(seed, random);
  const clustered = random.chance(0.6);
  const streams = Array.from({ length: random.between(3, 5) }, (_, index): PlannedStream => ({
    name: `S${index}`,
    kind: random.pick(['plain', 'queue'] as const),
    messages: random.between(50, 150),
    messageSize: 8 * 1024,
    replicas: clustered ? 3 : 1,
  }));
  const kind = random.pick(['engine killed', 'engine killed', 'cancel', 'cancel', 'nothing'] as const);
  return {
    ...plain,
    version: random.pick(natsServerVersions.slice(-2)),
    clustered,
    operation: random.pick(['account repair', 'account replace'] as const),
    streams,
    faults: [{ ...plain.faults[0]!, kind }],
    bytesPerSecond: totalPayloadBytes({ streams }),
  };
}

/** Runs the tool while an application uses each stream, completes an interrupted run, and checks the aftermath. */
export async function runAccountScenario(scenario: Scenario): Promise<ScenarioOutcome> {
  const deployment = await Deployment.start(scenario);
  const { url } = deployment;
  const relay = await startRelay({ target: new URL(url).host, bytesPerSecond: scenario.bytesPerSecond });
  const runner = new AccountRunner(scenario, url, relay);
  const aftermath = new Aftermath(deployment, runner.folder, runner.folder);
  try {
    await runner.fillAndBackUp();
    await aftermath.exportFiles();
    await runner.loseMessages();
    const findings = await runner.recover().then(
      (owed) => aftermath.check(owed),
      (error: unknown): Finding[] => [{ broken: 'lost messages', text: messageOf(error) }],
    );
    return { ...runner.outcome, findings, secondsAfterFirstFault: 0, crash: deployment.crashMessage };
  } finally {
    await runner.stopApplications();
    await relay.cut();
    await deployment.stop();
    rmSync(runner.folder, { recursive: true, force: true });
  }
}

class AccountRunner {
  readonly folder = realpathSync(mkdtempSync(join(tmpdir(), 'soak-')));
  readonly outcome: Pick<ScenarioOutcome, 'injectedFaults' | 'summaries' | 'messages'> = {
    injectedFaults: [],
    summaries: [],
    messages: [],
  };
  private readonly apps = new Map<string, DeclaringApplication>();
  private readonly backedUp = new Map<string, string[]>();
  private readonly random: SeededRandom;
  private readonly isRepair: boolean;

  constructor(
    private readonly scenario: Scenario,
    private readonly url: string,
    private readonly relay: Relay,
  ) {
    this.random = new SeededRandom(~scenario.seed);
    this.isRepair = scenario.operation === 'account repair';
  }

  async fillAndBackUp(): Promise<void> {
    for (const stream of this.scenario.streams) {
      const { name, messages, messageSize } = stream;
      const createPayload = () => randomBytes((3 * messageSize) / 4).toString('base64');
      const payloads = Array.from({ length: messages }, createPayload);
      await this.declare(stream);
      await withClient(this.url, async (nc) => {
        for (const [index, payload] of payloads.entries())
          await eventually(() => nc.jetstream().publish(`${name}.saved`, payload, { msgID: String(index) }));
      });
      this.backedUp.set(name, payloads);
    }
    assert.equal(await this.start(this.url, 'backup').ended, 0, this.outcome.messages.join('\n'));
  }

  /** WORKER stays idle, so that the aftermath check finds every message. A stream with limits has an active worker too. */
  async loseMessages(): Promise<void> {
    const { url, random, isRepair } = this;
    for (const stream of this.scenario.streams) {
      const habit = random.pick(habits);
      if (isRepair) await deleteStream(url, stream.name);
      else await withClient(url, (_, jsm) => jsm.streams.purge(stream.name, { seq: 10 }));
      const exists = !isRepair || habit !== 'only retries';
      if (isRepair && exists) await this.declare(stream);
      const app = await DeclaringApplication.start(url, {
        stream: configOf(stream),
        consumer: consumersOf(stream).at(-1)!,
        habit,
        isWorkerIdle: stream.kind === 'queue',
      });
      this.apps.set(stream.name, app);
      if (exists) await app.ledger.awaitWrites(2);
    }
  }

  /** Returns what each consumer is owed. Throws if a command fails, or if a stream is closed or lacks a message. */
  async recover(): Promise<UsedStream[]> {
    const { url, folder, isRepair } = this;
    const names = [...this.apps.keys()];
    const approval = ['--yes', ...names.flatMap((name) => ['--confirm', name])];
    const command = isRepair ? ['repair'] : ['restore', '--existing', 'replace'];
    const code = await this.runWithFault(...command, ...approval);
    const { length } = (await findOperations(folder)).operations;
    assert.ok(code === null || length === 0, 'a run that was not killed left an operation unfinished');
    this.outcome.summaries.push(`exit ${code}`, `${length} unfinished`);
    const completion = isRepair ? command : ['restore', '--resolve', this.random.pick(['finish', 'roll-back'])];
    if (isRepair ? code !== 0 : length > 0)
      assert.equal(await this.start(this.relay.url, ...completion, ...approval).ended, 0, completion.join(' '));
    assert.deepEqual((await findOperations(folder)).operations, []);
    assert.deepEqual((await withClient(url, (_, jsm) => jsm.streams.names().next())).sort(), names);
    const owed: UsedStream[] = [];
    for (const stream of this.scenario.streams) owed.push(await this.checkStream(stream, code === 0));
    return owed;
  }

  async stopApplications(): Promise<void> {
    await Promise.all([...this.apps.values()].map((app) => app.stop()));
  }

  private async runWithFault(...args: string[]): Promise<number | null> {
    const { scenario, relay } = this;
    const fault = scenario.faults[0]!;
    const { child, ended } = this.start(relay.url, ...args);
    // A replace takes two safety backups of a busy stream before its upload.
    const bytes = fault.progressFraction * totalPayloadBytes(scenario) * (this.isRepair ? 1 : 3);
    const isDue = await Promise.race([relay.waitForBytes(bytes).then(() => delay(fault.delayMs, true)), ended]);
    if (isDue === true) this.outcome.injectedFaults.push(fault);
    if (isDue === true && fault.kind !== 'nothing') child.kill(fault.kind === 'cancel' ? 'SIGINT' : 'SIGKILL');
    const code = await ended;
    relay.dropConnections();
    assert.ok(code === 0 || child.killed, `exit ${code} without a fault`);
    return code;
  }

  private async checkStream({ name, kind }: PlannedStream, hasSucceeded: boolean): Promise<UsedStream> {
    const app = this.apps.get(name)!;
    await app.ledger.awaitWrites(2);
    const undelivered = kind === 'queue' ? [] : await app.listUndelivered();
    await app.stop();
    const payloads = await eventually(() => readPayloads(this.url, name));
    const stored = new Set(payloads);
    const backedUp = this.backedUp.get(name) ?? [];
    const isRestored = this.isRepair || hasSucceeded || stored.has(backedUp[0]!);
    const acknowledged = app.ledger.acknowledged.map(({ payload }) => payload);
    // A replace sets the messages from before its pause aside.
    const firstKept = isRestored && !this.isRepair ? acknowledged.findIndex((each) => stored.has(each)) : 0;
    const expected = [...backedUp.slice(isRestored ? 0 : 9), ...acknowledged.slice(firstKept)];
    assertReceived(name, payloads, { payloads: [...new Set([...expected, ...payloads])] });
    assert.equal(undelivered.filter((each) => stored.has(each)).join(), '', `the worker of ${name} missed messages`);
    return { name, subject: `${name}.later`, consumers: { WORKER: { payloads } } };
  }

  private async declare(stream: PlannedStream): Promise<void> {
    await withClient(this.url, async (_, jsm) => {
      await jsm.streams.add(configOf(stream));
      for (const consumer of consumersOf(stream)) await jsm.consumers.add(stream.name, consumer);
    });
  }

  private start(url: string, ...args: string[]) {
    const { folder } = this;
    const target = ['--server', url, '--name', context, '--directory', folder];
    const { child, ended } = startTool([...args, ...target], folder, buildToolEnv(folder));
    const recorded = ended.then(({ code, out, log }) => {
      this.outcome.messages.push(`> ${args.join(' ')}`, log, out);
      return code;
    });
    return { child, ended: recorded };
  }
}

function configOf({ name, kind, replicas }: PlannedStream) {
  const retention = kind === 'queue' ? RetentionPolicy.Workqueue : RetentionPolicy.Limits;
  return { name, subjects: [`${name}.*`], retention, num_replicas: replicas };
}

function consumersOf({ kind }: PlannedStream) {
  return [{ ...workerConfig }, ...(kind === 'queue' ? [] : [{ ...workerConfig, durable_name: 'APP', ack_wait: 2e9 }])];
}
