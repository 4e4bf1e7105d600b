import { BackupError } from '../../../errors';
import type { ClusterInfo, ConnectionSettings } from '../../../model';
import { JetStreamApi } from '../../../nats/api/jetstreamApi';
import { serverRules } from '../../../nats/api/serverRules';
import { stepDown as askToStepDown, type RaftGroupTarget } from '../../../nats/cluster/clusterRequests';
import { readServers } from '../../../nats/cluster/readServerReports';
import type { ServerReport } from '../../../nats/cluster/serverReports';
import { assertWritable } from '../../../nats/connection/readOnly';
import type { ServerConnection } from '../../../nats/connection/serverConnection';
import type { StepDownResult } from '../../../results/peerResults';
import { poll } from '../../../util/async/retry';
import { optionName } from '../../../util/userTerms';
import { connectForRun } from '../../server/connectForRun';
import { groupByMetaGroup, formatGroupLabel } from '../risks/metaGroup';
import { withSystemConnection } from './withSystemConnection';

/** Time to wait for a new leader. An election that is not expedited can take up to 10 seconds. */
const electionTimeoutMs = 15_000;
const pollIntervalMs = 250;

export interface StepDownRequest extends RaftGroupTarget {
  settings: ConnectionSettings;
  /** Connection settings of the system account, used if the meta leader is to step down. Default: `settings`. */
  systemSettings?: ConnectionSettings;
  /** Name of the preferred new leader. Requires nats-server 2.11 or later. */
  preferred?: string;
}

/**
 * Makes the leader of a stream, a consumer or the meta group step down, and waits for the next leader.
 *
 * @throws BackupError `invalidOption`, `notSupported`, `readOnlyContext`, `timeout` if there is no leader, or the
 * server's rejection.
 */
export async function stepDown(request: StepDownRequest, signal: AbortSignal): Promise<StepDownResult> {
  const { settings, systemSettings = settings, preferred } = request;
  if (request.stream === undefined) {
    assertWritable(systemSettings);
    return await withSystemConnection({ settings, systemSettings }, signal, (system, { own, otherGroups }) => {
      const before = findMetaGroup([...own, ...otherGroups.flat()], preferred);
      return stepDownAndAwaitLeader(
        system,
        request,
        before,
        async () => findMetaGroup(await readServers(system)),
        signal,
      );
    });
  }
  assertWritable(settings);
  const connection = await connectForRun(settings, signal);
  try {
    const readGroup = await createGroupReader(connection, request);
    return await stepDownAndAwaitLeader(connection, request, await readGroup(), readGroup, signal);
  } finally {
    await connection.close();
  }
}

async function stepDownAndAwaitLeader(
  connection: ServerConnection,
  request: StepDownRequest,
  before: ClusterInfo | undefined,
  readGroup: () => Promise<ClusterInfo | undefined>,
  signal: AbortSignal,
): Promise<StepDownResult> {
  const from = assertCanStepDown(before, request);
  await askToStepDown(connection, request, request.preferred);
  const deadline = performance.now() + electionTimeoutMs;
  let leader: string | undefined;
  const readLeader = async () => (leader = (await readGroup().catch(() => undefined))?.leader ?? leader);
  // The previous leader is still reported for a moment, and it can be elected again.
  const isDone = (found = from) => found !== from || performance.now() >= deadline || signal.aborted;
  await poll(readLeader, { delayMs: pollIntervalMs, isDone });
  return { from, ...(leader === undefined ? {} : { to: leader }) };
}

async function createGroupReader(
  connection: ServerConnection,
  { stream = '', consumer, preferred }: StepDownRequest,
): Promise<() => Promise<ClusterInfo | undefined>> {
  const api = await JetStreamApi.open(connection);
  assertSupportsPreferredLeader(api.rules.version, preferred);
  if (consumer === undefined) return async () => (await api.streamInfo(stream)).cluster;
  return async () => {
    const found = await api.findConsumer(stream, consumer);
    if (found !== undefined) return found.cluster;
    throw new BackupError('invalidOption', `Stream ${stream} has no consumer ${consumer}.`, { option: 'consumer' });
  };
}

function findMetaGroup(reports: readonly ServerReport[], preferred?: string): ClusterInfo | undefined {
  const groups = groupByMetaGroup(reports).filter(([first]) => first?.meta !== undefined);
  if (groups.length > 1) {
    const names = groups.map(formatGroupLabel).join(' and ');
    const text =
      `This system account reaches ${names}, and any of them could handle the request. ` +
      'Use a system account that only one of them has.';
    throw new BackupError('notSupported', text, { option: 'systemContext' });
  }
  const leaderReport = reports.find(({ name, meta }) => meta?.leader === name) ?? reports[0];
  if (leaderReport !== undefined) assertSupportsPreferredLeader(leaderReport.version, preferred);
  return leaderReport?.meta;
}

/**
 * Checks that the leader can step down as requested.
 *
 * @returns The name of the current leader.
 */
function assertCanStepDown(group: ClusterInfo | undefined, { stream, consumer, preferred }: StepDownRequest): string {
  const groupLabel =
    consumer !== undefined ? `Consumer ${consumer}` : stream !== undefined ? `Stream ${stream}` : 'The meta group';
  const { leader, replicas = [] } = group ?? {};
  if (leader === undefined)
    throw new BackupError('timeout', `${groupLabel} currently has no leader, so a step-down is not possible.`);
  if (replicas.length === 0) {
    throw new BackupError(
      'notSupported',
      `${groupLabel} runs only on ${leader}, so no other server can become its leader.`,
    );
  }
  const names = [leader, ...replicas.map(({ name }) => name)];
  if (preferred !== undefined && (preferred === leader || !names.includes(preferred))) {
    const text = `${groupLabel} has replicas on ${names.join(', ')}, and its leader is ${leader}, so ${preferred} cannot be the next leader.`;
    throw new BackupError('invalidOption', text, { option: 'peer' });
  }
  return leader;
}

function assertSupportsPreferredLeader(version: string, preferred: string | undefined): void {
  if (preferred === undefined || serverRules(version).supportsPreferredLeader) return;
  const text = `Choosing the next leader requires nats-server 2.11 or later, but the server runs ${version}. Omit the option ${optionName('peer')}.`;
  throw new BackupError('notSupported', text, { option: 'peer' });
}
