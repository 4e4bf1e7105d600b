import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { planRestore } from '../../src/engine/jobs/restore/plan/planRestore';
import { restore } from '../../src/engine/jobs/restore/restore';
import type { RunEvent } from '../../src/engine/progress';
import { minorVersionOf } from '../../src/engine/util/serverVersion';
import { addR1Consumer, findLeader, killStreamLeader, r1ConsumerName } from '../soak/outages';
import { Deployment } from '../soak/deployment';
import {
  backupRequest,
  createContext,
  finishRun,
  plainSettings,
  restoreRequest,
  runBackup,
  runRestore,
} from '../support/engine/engineRun';
import { eventually } from '../support/eventually';
import { SeededRandom } from '../support/mutation/seededRandom';
import type { NatsServer } from '../support/servers/natsServer';
import { createLedger } from './ledger';
import type { ModelReport } from './modelRun';
import { applyRandomMessageChange, type OperationTarget } from './operations';
import { PlainClient } from './plainClient';
import { randomLimits } from './randomConfigs';
import { readObservedStream, type ObservedStream } from './observedStream';

export interface ClusterRunOptions {
  seed: number;
  /**
   * Empty standalone server to which backups are restored for checking. The cluster is started with the same version.
   */
  target: NatsServer;
  folder: string;
}

/** A random R3 stream on its own cluster. */
interface ClusterStream extends OperationTarget {
  place: Deployment;
  history: string[];
}

/**
 * Backs up a stream while the server of its R1 consumer is down. The backup must keep the messages and report the
 * consumer.
 */
export async function runBackupWithOfflineConsumer(run: ClusterRunOptions): Promise<ModelReport> {
  return await withClusterStream(run, async ({ stream, place: deployment, client, random, history }) => {
    const server = await addR1Consumer(deployment.url, stream);
    const before = await readObservedStream(client, stream);
    const isGraceful = random.chance(0.5);
    const data = random.chance(0.7);
    history.push(`${isGraceful ? 'stop' : 'kill'} the server of ${r1ConsumerName}`, `back up with data: ${data}`);
    await deployment.takeDown(server, isGraceful);
    await findLeader(deployment.url, stream);
    await eventually(() => client.requestOrThrow('INFO', undefined, 2000));
    const { result } = await runBackup(backupRequest(plainSettings(deployment.url), run.folder, { data }));
    const { outcome, error } = result.streams[0] ?? {};
    const areMessagesKept =
      !data || containsAllMessages(before, await restoreAndRead(run.target, result.directory, stream));
    return [
      ...(error?.message.includes(r1ConsumerName) ? [] : [`backup is ${outcome} without naming ${r1ConsumerName}`]),
      ...(areMessagesKept ? [] : [`backup lacks messages: ${error?.message}`]),
    ];
  });
}

/** Replaces a stream just after its leader was killed. Its messages must remain on the server or be in the safety backup. */
export async function runReplaceDuringElection(run: ClusterRunOptions): Promise<ModelReport> {
  return await withClusterStream(run, async (clusterStream) => {
    const { stream, place: deployment, client, history } = clusterStream;
    const settings = plainSettings(deployment.url);
    const backedUp = await readObservedStream(client, stream);
    const { directory = '' } = (await runBackup(backupRequest(settings, run.folder))).result;
    history.push('back up');
    await applyRandomChanges(clusterStream);
    const before = await readObservedStream(client, stream);

    history.push('kill the leader', 'replace');
    await killStreamLeader(deployment, stream);
    const request = {
      ...restoreRequest(settings, directory, { existing: 'replace', confirmedDeletions: [stream] }),
      safetyFolder: join(run.folder, 'safety'),
      toolVersion: '0.0.0',
    };
    const { signal } = new AbortController();
    let recovery: Promise<void> | undefined;
    // The replace would otherwise wait for minutes, until the cluster reports the server offline.
    const recoverIfWaiting = (event: RunEvent) => {
      if (event.kind === 'message' && event.text.startsWith('Waiting for n')) recovery ??= deployment.recover();
    };
    const result = await finishRun((ctx) => planRestore(request, ctx), signal)
      .then(
        async ({ result: plan }) => (await restore(request, plan, createContext(signal, recoverIfWaiting))).streams[0],
      )
      // A replace may fail during an election, provided that it loses nothing.
      .catch((error: unknown) => void history.push(String(error)));
    history.push(`${result?.outcome}: ${result?.error?.message ?? 'no error'}`);

    await (recovery ?? deployment.recover());
    if (result?.replaced?.now !== 'onlyInBackup') await findLeader(deployment.url, stream);
    const live = await readObservedStream(client, stream);
    const saved = await restoreAndRead(run.target, result?.replaced?.savedIn, stream);
    const areMessagesKept = containsAllMessages(before, live) || containsAllMessages(before, saved);
    return [
      ...(areMessagesKept ? [] : ['messages are neither on the server nor in the safety backup']),
      ...(result?.outcome !== 'restored' || containsAllMessages(backedUp, live)
        ? []
        : ['restored stream lacks messages']),
    ];
  });
}

async function withClusterStream(
  { seed, target: { version } }: ClusterRunOptions,
  check: (stream: ClusterStream) => Promise<string[]>,
): Promise<ModelReport> {
  const random = new SeededRandom(seed);
  const stream = `C${seed}`;
  const deployment = await Deployment.start({ version, clustered: true });
  let client: PlainClient | undefined;
  try {
    client = await PlainClient.connect(deployment.url);
    // Without an age limit, only the operations of the model remove messages.
    const limits = { ...randomLimits(random), max_age: 0 };
    const config = { name: stream, subjects: [`${stream}.>`], num_replicas: 3, allow_rollup_hdrs: true, ...limits };
    await client.requestOrThrow(`STREAM.CREATE.${stream}`, config);
    const history = [`create ${JSON.stringify(config)}`];
    const clusterStream = {
      stream,
      client,
      random,
      minor: minorVersionOf(version),
      ttl: false,
      consumers: [],
      ledger: createLedger(),
      place: deployment,
      history,
    };
    await applyRandomChanges(clusterStream);
    const differences = await check(clusterStream);
    const faults =
      differences.length === 0 ? [] : [{ where: `${stream} on a cluster of ${version}`, what: differences, history }];
    return { steps: history.length, backups: 1, live: 0, restores: 1, refused: 0, accepted: [], faults };
  } finally {
    await client?.close();
    await deployment.stop();
  }
}

/**
 * Publishes, deletes and purges messages at random, then publishes one more, so that the stream always differs from an
 * earlier backup.
 */
async function applyRandomChanges(clusterStream: ClusterStream): Promise<void> {
  const { client, stream, random, history } = clusterStream;
  for (let steps = random.between(3, 15); steps > 0; steps -= 1)
    history.push(await applyRandomMessageChange(clusterStream));
  await client.publish(`${stream}.a`, random.bytes(20));
}

/** Restores a set as R1, reads the stream, and deletes it again. Returns undefined if there is no set or no stream. */
async function restoreAndRead(
  target: NatsServer,
  set: string | undefined,
  stream: string,
): Promise<ObservedStream | undefined> {
  if (set === undefined) return undefined;
  await runRestore(restoreRequest(plainSettings(target.url), set, { overrides: { replicas: 1 } }));
  const client = await PlainClient.connect(target.url);
  try {
    const restored = await readObservedStream(client, stream);
    await client.sendRequest(`STREAM.DELETE.${stream}`);
    return restored;
  } finally {
    await client.close();
  }
}

function containsAllMessages(original: ObservedStream | undefined, copy: ObservedStream | undefined): boolean {
  if (original === undefined) throw new Error('the original stream could not be read');
  return [...original.messages].every(([seq, message]) => isDeepStrictEqual(copy?.messages.get(seq), message));
}
