import { mkdtempSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import type { RestoreConsumersResult } from '../../src/engine';
import { EngineError, EngineProcess } from '../support/engine/engineProcess';
import { backupRequest, plainSettings } from '../support/engine/engineRun';
import { eventually } from '../support/eventually';
import { startRelay } from '../support/servers/network/relay';
import {
  consume,
  createConsumer,
  createNumberedStream,
  deleteConsumer,
  publishNumbered,
} from '../support/streams/consumerClients';
import { withClient } from '../support/streams/sampleStreams';
import { applyFault } from './applyFault';
import { Deployment } from './deployment';
import type { Finding } from './finding';
import { OtherClient } from './otherClient';
import { context, getChainOptions } from './run';
import type { ScenarioOutcome } from './runScenario';
import type { PlannedFault, Scenario } from './scenario';
import { readAccount } from './streamContents';

const stream = 'S0';
/** The backed-up ack floors. `DELETED` is then deleted, and `ADVANCED` acknowledges more messages. */
const savedFloors = { ADVANCED: 20, DELETED: 40 };
const advancedFloor = 35;
/** Approximate traffic of a run, over which the faults are spread. */
const trafficBytes = 24_000;

/** Restores two consumers under faults, and then again without any. An exception is a problem of the harness. */
export async function runConsumerScenario(scenario: Scenario): Promise<ScenarioOutcome> {
  const folder = realpathSync(mkdtempSync(join(tmpdir(), 'soak-')));
  const deployment = await Deployment.start(scenario);
  const relay = await startRelay({ target: new URL(deployment.url).host, bytesPerSecond: scenario.bytesPerSecond });
  const engine = new EngineProcess();
  const secondEngine = new EngineProcess();
  try {
    await prepare(scenario, deployment.url, () =>
      engine.backup(backupRequest(plainSettings(deployment.url, context), folder, getChainOptions(scenario))),
    );
    const before = await readAccount(deployment.url);
    const restore = (process: EngineProcess, url: string) =>
      process
        .restoreConsumers({
          settings: plainSettings(url, context),
          stream,
          consumers: ['*'],
          contextFolder: join(folder, context),
          startSequence: true,
        })
        .catch((error: EngineError) => error);
    const run = restore(engine, relay.url);
    const injectedFaults: PlannedFault[] = [];
    const others = new OtherClient(() => deployment.url);
    const faults = scenario.faults.map(async (fault) => {
      const isDue = await Promise.race([
        relay.waitForBytes(fault.progressFraction * trafficBytes).then(() => true),
        run.then(() => false),
      ]);
      if (!isDue) return;
      injectedFaults.push(fault);
      if (fault.kind === 'leader moved') await others.moveLeader(stream, Object.keys(savedFloors));
      else
        await applyFault(fault, {
          scenario,
          deployment,
          relay,
          engine,
          others,
          disk: undefined,
          startSecondRun: () => undefined,
        });
    });
    await Promise.all(faults);
    const first = await run;
    await deployment.recover();
    const findings: Finding[] = [];
    const wasKilled = injectedFaults.some(({ kind }) => kind === 'engine killed');
    if (first instanceof EngineError && !wasKilled && (first.code === undefined || first.code === 'internal'))
      findings.push({ broken: 'no result', text: first.message });
    const after = await eventually(() => readAccount(deployment.url));
    // A killed server can lose the latest state of a consumer, and of a stream.
    if (deployment.outage !== 'killed') {
      findings.push(...(await checkPositions(deployment.url, first)));
      if (!isDeepStrictEqual(after.get(stream)?.messages, before.get(stream)?.messages))
        findings.push({ broken: 'lost messages', text: 'the messages of the stream have changed' });
    }
    const second = await restore(secondEngine, deployment.url);
    findings.push(...(await checkPositions(deployment.url, second)));
    if (summarize(second) !== '2 in position')
      findings.push({
        broken: 'left-over',
        text: `the next restore ended with: ${JSON.stringify(second instanceof Error ? second.message : second)}`,
      });
    return {
      injectedFaults,
      summaries: [first, second].map(summarize),
      findings,
      secondsAfterFirstFault: 0,
      messages: engine.messages,
      crash: deployment.crashMessage,
    };
  } finally {
    for (const each of [engine, secondEngine]) await each.kill();
    await relay.cut();
    await deployment.stop();
    rmSync(folder, { recursive: true, force: true });
  }
}

async function prepare({ streams, incremental }: Scenario, url: string, backUp: () => Promise<unknown>): Promise<void> {
  await createNumberedStream(url, stream, 50, { num_replicas: streams[0]?.replicas });
  if (incremental) await backUp();
  await publishNumbered(url, stream, 10);
  for (const [name, floor] of Object.entries(savedFloors)) {
    await createConsumer(url, stream, name);
    await consume(url, stream, name, floor);
  }
  await backUp();
  await deleteConsumer(url, stream, 'DELETED');
  await consume(url, stream, 'ADVANCED', advancedFloor - savedFloors.ADVANCED);
}

/** Checks that each consumer is where the result says, and that no other one would deliver from an unplanned position. */
async function checkPositions(url: string, outcome: RestoreConsumersResult | EngineError): Promise<Finding[]> {
  const live = await withClient(url, (_, jsm) => jsm.consumers.list(stream).next());
  return Object.entries(savedFloors).flatMap(([name, floor]): Finding[] => {
    const { config, delivered } = live.find((each) => each.name === name) ?? {};
    const isActive = config !== undefined && config.pause_until === undefined;
    const state = `${name} is ${config === undefined ? 'missing' : `${isActive ? 'active' : 'paused'} after ${delivered?.stream_seq}`}`;
    const isClaimed =
      !(outcome instanceof Error) && outcome.consumers.some((each) => each.name === name && each.error === undefined);
    if (isActive && delivered?.stream_seq === floor) return [];
    if (isClaimed) return [{ broken: 'false success', text: state }];
    const isUnchanged = name === 'ADVANCED' && delivered?.stream_seq === advancedFloor;
    return isActive && !isUnchanged ? [{ broken: 'left-over', text: state }] : [];
  });
}

function summarize(outcome: RestoreConsumersResult | EngineError): string {
  if (outcome instanceof Error) return outcome.code ?? outcome.message;
  return `${outcome.consumers.filter(({ error }) => error === undefined).length} in position`;
}
