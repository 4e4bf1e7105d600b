import { randomInt } from 'node:crypto';
import { parseArgs } from 'node:util';
import { natsCliPath } from '../support/servers/tools';
import { generateProductionScenario, parseServerKinds } from './productionServers';
import { generateAccountScenario, runAccountScenario } from './runAccountScenario';
import { runConsumerScenario } from './runConsumerScenario';
import { runMergeScenario } from './runMergeScenario';
import { runScenario } from './runScenario';
import { describeFaults, describeScenario, generateScenario, parseHazard, type Scenario } from './scenario';
import { SoakStatistics } from './soakStatistics';

const runners = {
  backup: runScenario,
  restore: runScenario,
  replace: runScenario,
  merge: runMergeScenario,
  'consumer restore': runConsumerScenario,
  'account repair': runAccountScenario,
  'account replace': runAccountScenario,
};

/** The flags that force an operation. If several are given, the first applies. */
const operationFlags = [
  ['account', 'account'],
  ['followers', 'followed merge'],
  ['merge', 'merge'],
  ['consumers', 'consumer restore'],
] as const;

/**
 * Runs random scenarios with random faults for a given time. Prints one line per scenario, then the totals. Ctrl-C
 * stops it after the scenarios in progress.
 *
 * @param args `--minutes 60 --seed N`, or `--seed N --only` to repeat one scenario. `--lanes N` runs N scenarios
 * concurrently. `--hazard NAME` adds that hazard to every scenario, and `--incremental` adds increments. The
 * {@link operationFlags} force an operation; no seed selects `--account` by itself. `--server KIND` runs a restore, replace
 * or merge on one kind of production server, or on each in turn with `any`.
 * @returns Whether no invariant was violated.
 */
export async function soak(args: string[]): Promise<boolean> {
  const { minutes, seed, only, lanes, hazard, incremental, operation, servers } = readOptions(args);
  // Fail early if the NATS CLI is missing. Otherwise, every backup would appear to be unrestorable.
  natsCliPath();
  const tally = new SoakStatistics();
  const end = performance.now() + minutes * 60_000;
  let nextSeed = seed;
  let stopped = false;
  for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => (stopped = true));
  const generate = (each: number) => {
    if (operation === 'account') return generateAccountScenario(each);
    return servers ? generateProductionScenario(each, servers) : generateScenario(each, hazard, incremental, operation);
  };
  const runLoop = async () => {
    do await runAndReport(generate(nextSeed++), tally, () => stopped);
    while (!only && !stopped && performance.now() < end);
  };
  await Promise.all(Array.from({ length: only ? 1 : lanes }, runLoop));
  console.log(`\n${tally.toString()}`);
  return tally.hasPassed;
}

function readOptions(args: string[]) {
  const { values } = parseArgs({
    args,
    options: {
      minutes: { type: 'string', default: '10' },
      seed: { type: 'string', default: String(randomInt(1_000_000)) },
      only: { type: 'boolean', default: false },
      hazard: { type: 'string' },
      server: { type: 'string' },
      incremental: { type: 'boolean', default: false },
      account: { type: 'boolean', default: false },
      consumers: { type: 'boolean', default: false },
      merge: { type: 'boolean', default: false },
      followers: { type: 'boolean', default: false },
      lanes: { type: 'string', default: '2' },
    },
  });
  const readNumberOption = (name: 'minutes' | 'seed' | 'lanes') => {
    const value = Number(values[name]);
    if (!(value >= 0)) throw new Error(`--${name} is ${values[name]}: give a number.`);
    return value;
  };
  return {
    minutes: readNumberOption('minutes'),
    seed: readNumberOption('seed'),
    only: values.only,
    incremental: values.incremental,
    operation: operationFlags.find(([flag]) => values[flag])?.[1],
    lanes: readNumberOption('lanes'),
    hazard: parseHazard(values.hazard),
    servers: parseServerKinds(values.server),
  };
}

/** Runs one scenario and prints its outcome. A scenario that Ctrl-C interrupted is not counted. */
async function runAndReport(scenario: Scenario, tally: SoakStatistics, isStopped: () => boolean): Promise<void> {
  const startedAt = performance.now();
  const lines: string[] = [];
  try {
    const outcome = await runners[scenario.operation](scenario);
    if (isStopped()) return;
    tally.add(outcome);
    const { injectedFaults, summaries, findings, messages, crash } = outcome;
    lines.push(`[${describeFaults(injectedFaults) || 'too late'}]  ${summaries.join(' | ')}`);
    if (crash !== undefined) lines.push(`  the server crashed: ${crash}`);
    for (const { broken, text } of findings) lines.push(`  !! ${broken}: ${text}`);
    // Print the details of a failure without an injected fault, even though it was reported correctly. The usual cause
    // is an overloaded machine.
    const failedWithoutFault =
      injectedFaults.every(({ kind: what }) => what === 'nothing') && /failed|timeout/.test(summaries.join());
    if (findings.length > 0 || failedWithoutFault) lines.push(...messages.map((message) => `     ${message}`));
  } catch (error) {
    if (isStopped()) return;
    tally.addHarnessError();
    lines.push(`could not be run: ${error instanceof Error ? error.stack : String(error)}`);
  }
  const seconds = ((performance.now() - startedAt) / 1000).toFixed(0);
  console.log(`${scenario.seed}  ${describeScenario(scenario)}, ${seconds} s  ${lines.join('\n')}`);
}
