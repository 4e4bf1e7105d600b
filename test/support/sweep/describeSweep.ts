import assert from 'node:assert/strict';
import { withoutServerMetadata } from '../../../src/engine/config/text/canonicalJson';
import { messageOf } from '../../../src/engine/errors';
import type { JsonObject } from '../../../src/engine/model';
import { inParallel } from '../../../src/engine/util/async/inParallel';
import { checkAftermath, drainConsumer, type UsedStream } from '../application/checkAftermath';
import { describeServers } from '../application/useSwapSite';
import { SeededRandom, testSeed } from '../mutation/seededRandom';
import { natsServerVersions } from '../servers/tools';
import { readStream, withClient } from '../streams/sampleStreams';
import { assertQuiet, SweepSite, sweepFaults, type SweepFault, type SweepServers, type ToolRun } from './sweepSite';
import { createAccount, crowdStreams, sweptJobs, sweptStreams, workedStreams, type SweptJob } from './sweptJobs';

/** The numbers of the requests to use instead of a sample. */
const chosenPositions = process.env['JETSTREAM_TEST_SWEEP_REQUESTS']?.split(',').map(Number);
/** Number of sites that run together. Each waits for its link during about half of its time. */
const concurrentSites = 3;
/** Maximum number of times that the user follows advice or repeats the command. */
const maxRounds = 4;

/** The result of a job that nothing has disturbed. */
interface Reference {
  requestCount: number;
  account: object;
  streams: UsedStream[];
}

interface SweepOptions {
  /** Number of requests that the full tier tries for each fault on a standalone server. */
  sampleSize: number;
  /** Whether to try two more in a cluster. Default: false. */
  usesCluster?: boolean;
  /** Default: all. */
  faults?: readonly SweepFault[];
}

/** Defines the tests that disturb a job at its requests, follow its advice, and expect the result of an undisturbed run. */
export function describeSweep(
  name: keyof typeof sweptJobs,
  { sampleSize, usesCluster, faults = sweepFaults }: SweepOptions,
): void {
  const job: SweptJob = sweptJobs[name];
  const version = natsServerVersions.at(-1) ?? '';

  describe(`the sweep of the job "${name}" on ${describeServers(version, 1)}`, () => {
    const sweep = useSweep({ version, replicas: 1 }, job);
    for (const fault of faults) {
      it(`ends like an undisturbed run after ${fault} in a sample of requests`, () =>
        sweep(fault, (count) => chosenPositions ?? samplePositions(count, sampleSize, fault)));

      it(`ends like an undisturbed run after ${fault} at every request @matrix`, () =>
        sweep(fault, (length) => Array.from({ length }, (_, index) => index + 1))).timeout(0);
    }
  });

  if (!usesCluster) return;
  describe(`the sweep of the job "${name}" on ${describeServers(version, 3)}`, () => {
    const sweep = useSweep({ version, replicas: 3 }, job);
    const fault = job.isUnattended ? 'a lost reply' : new SeededRandom(testSeed + name.length).pick(sweepFaults);
    it(`ends like an undisturbed run after ${fault} in a sample of requests`, () =>
      sweep(fault, (count) => chosenPositions ?? samplePositions(count, 2, fault)));
  });
}

/** Returns one position in each of `length` equal parts of a run. */
function samplePositions(requestCount: number, length: number, fault: SweepFault): number[] {
  const random = new SeededRandom(testSeed * sweepFaults.length + sweepFaults.indexOf(fault));
  return Array.from(
    { length },
    (_, part) => 1 + Math.floor((part * requestCount + random.intBelow(requestCount)) / length),
  );
}

type Sweep = (fault: SweepFault, choosePositions: (requestCount: number) => number[]) => Promise<void>;

/** Runs the job undisturbed, and returns a function that tries a fault at several requests. Call this inside a `describe`. */
function useSweep(servers: SweepServers, job: SweptJob): Sweep {
  let reference: Reference;
  before(async () => {
    reference = await withSituation(servers, job, (site) => runUndisturbed(site, job));
  });
  return async (fault, choosePositions) => {
    const failures = await inParallel(choosePositions(reference.requestCount), concurrentSites, (position) =>
      withSituation(servers, job, (site) => runDisturbed(site, job, position, fault, reference)).then(
        () => [],
        (error: unknown) => `Request ${position} of ${reference.requestCount}: ${messageOf(error)}`,
      ),
    );
    assert.ok(failures.flat().length === 0, failures.flat().join('\n\n'));
  };
}

/** Runs `body` in the job's situation. A failure includes the output of the tool since then. */
async function withSituation<T>(
  servers: SweepServers,
  job: SweptJob,
  body: (site: SweepSite) => Promise<T>,
): Promise<T> {
  return await SweepSite.with(servers, async (site) => {
    try {
      await createAccount(site);
      await site.succeed('backup');
      await site.succeed('export', 'nats');
      await job.arrange(site);
      site.transcript.length = 0;
      return await body(site);
    } catch (error) {
      throw new Error([messageOf(error), ...site.transcript].join('\n'), { cause: error });
    }
  });
}

async function runUndisturbed(site: SweepSite, job: SweptJob): Promise<Reference> {
  const before = await readAccount(site);
  const { code, requests } = await site.disturb(approve(job.command), Infinity, 'a kill');
  assert.equal(code, 0);
  await job.load?.(site);
  const account = await readAccount(site);
  if (job.isUnattended) assert.deepEqual(account, before);
  else assert.notDeepEqual(account, before);
  const streams = await inParallel(Object.keys(workedStreams), 1, async (name) => ({
    name,
    subject: `${name}.later`,
    consumers: { worker: { payloads: await drainConsumer(site.url, name, 'worker') } },
  }));
  return { requestCount: requests.length, account, streams };
}

async function runDisturbed(
  site: SweepSite,
  job: SweptJob,
  position: number,
  fault: SweepFault,
  reference: Reference,
): Promise<void> {
  const run = await site.disturb(approve(job.command), position, fault);
  if (job.isUnattended && (fault === 'a lost request' || fault === 'a lost reply')) {
    assert.equal(run.code, 0, 'The job has not survived.');
    assertQuiet(run);
  }
  await job.continueWork?.(site);
  const last = run.code === null && job.afterKill ? await site.run(approve(job.afterKill)) : run;
  await followAdvice(site, job, last, position % 2 === 0 ? 'finish' : 'roll-back');
  await site.assertNoRecord();
  await job.load?.(site);
  assert.deepEqual(await readAccount(site), reference.account);
  // A killed restore cannot record that it has recreated the consumers. If they drain a queue before the next backup, that
  // backup has reason to doubt, and keeps the earlier one.
  if (fault === 'a kill') assertQuiet(await site.succeed('backup'));
  await checkAftermath(site.toAftermathSite(), reference.streams);
}

/**
 * Runs the commands that a run has printed, until nothing fails and no advice is left. Repeats a failed job if its advice
 * does not complete it.
 *
 * @param choice The resolution to choose if both are offered.
 */
async function followAdvice(site: SweepSite, job: SweptJob, first: ToolRun, choice: string): Promise<void> {
  let runs = [first];
  for (let round = 1; ; round += 1) {
    const failed = runs.findLast(({ code }) => code !== 0);
    const advised = chooseResolution((failed ? [failed] : runs).flatMap(listAdvisedCommands), choice);
    if (failed === undefined && (advised.length === 0 || job.trustsSuccess)) return;
    assert.ok(round <= maxRounds, 'The advice does not lead to a success.');
    // A resolution can be a rollback, and concerns only its own streams.
    const isRepeated = failed !== undefined && advised.every((each) => each.includes('--resolve'));
    runs = await inParallel(isRepeated ? [...advised, job.command] : advised, 1, (each) => site.run(approve(each)));
  }
}

/** Leaves out the other resolution of the streams that have the chosen one. */
function chooseResolution(commands: string[][], choice: string): string[][] {
  const chosen = commands.filter((each) => each.includes(choice)).flat();
  const isAlternative = (command: string[]) =>
    command.includes('--resolve') &&
    !command.includes(choice) &&
    command.every((word) => !sweptStreams.includes(word) || chosen.includes(word));
  return commands.filter((command) => chosen.length === 0 || !isAlternative(command));
}

/** Returns the commands at the end of the output, without those that give data up or undo the job. */
function listAdvisedCommands({ code, out, log }: ToolRun): string[][] {
  // The output of a killed run ends with the alternatives of its plan.
  if (code === null) return [];
  const advice = [out, log].flatMap((text) => /(^To .*, run:\n( {2}.*\n)+)+$(?![^])/m.exec(text)?.[0] ?? []).join('');
  return advice
    .split(/^(?=To )/m)
    .filter((block) => !/^To .*\b(instead|dismiss|undo|previous configuration)\b/.test(block))
    .flatMap((block) => block.match(/(?<=^ {2}jetstream-backup ).*/gm) ?? [])
    .map((line) => line.replaceAll("'", '').split(' '));
}

function approve(command: readonly string[]): readonly string[] {
  if (!['restore', 'repair', 'apply'].includes(command[0] ?? '')) return command;
  return [...command, '--yes', ...[...sweptStreams, ...crowdStreams].flatMap((name) => ['--confirm', name])];
}

/** Reads the configurations, messages and backlogs of all streams, including any fence or probe. */
async function readAccount({ url }: SweepSite): Promise<object> {
  return await withClient(url, async (_, jsm) => {
    const account: Record<string, object> = {};
    for (const name of await jsm.streams.names().next()) {
      const { messages } = await readStream(url, name);
      account[name] = {
        config: toComparable((await jsm.streams.info(name)).config),
        messages: messages.map(({ subject, body }) => `${subject} ${atob(body)}`),
        consumers: (await jsm.consumers.list(name).next()).map(({ config, delivered, num_ack_pending }) => ({
          config: toComparable(config),
          // `num_pending` counts the messages on the consumer's leader, whose replica of the stream may still be catching up.
          backlog: messages.filter(({ seq }) => seq > delivered.stream_seq).length + num_ack_pending,
        })),
      };
    }
    return account;
  });
}

/** The server's own metadata depends on whether a stream was created, updated or restored. */
function toComparable(config: object): JsonObject {
  return withoutServerMetadata(config as JsonObject);
}
