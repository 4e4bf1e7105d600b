import { replicasProblem } from '../../../config/verdict/streams/streamRules';
import { BackupError } from '../../../errors';
import type { StreamConfig } from '../../../model';
import { checkCommands, checkRollups, deliveriesToStreams } from '../../configuration/plan/commandChecks';
import { announcedWarnings } from './announcedWarnings';
import { checkAge } from './checkAge';
import { describeOddMessages } from '../../verify/compareArchive';
import { checkArchive, checkIndex } from './archiveChecks';
import { checkConfiguration } from './checkConfiguration';
import { checkMessageIds } from './checkMessageIds';
import { checkPlacement } from './checkPlacement';
import { checkQuota } from './checkQuota';
import { checkSubjects } from './checkSubjects';
import { removalsByLimits, removalWarnings } from './limitRemovals';
import { checkMessages } from './messageChecks';
import type { StreamToRestore, TargetServer } from './targetServer';
import { countOf } from '../../../util/countOf';

/**
 * Checks a stream for anything that the server would reject, possibly only after the entire upload, or would accept and
 * then lose.
 *
 * @throws BackupError if the stream cannot be restored.
 * @returns Warnings for the user, and whether the stream's limits will remove messages of the backup.
 */
export async function checkAgainstServer(
  stream: StreamToRestore,
  server: TargetServer,
): Promise<{ warnings: string[]; trimmed: boolean }> {
  const { config, summary, state, missingConsumers } = stream;
  const consumers = [...summary.consumers, ...missingConsumers];
  checkArchive(config, summary, server.rules);
  checkCommands(config, consumers, server.apiPrefix);
  checkRollups(config, consumers, server);
  checkReplicas(config, server);
  checkSubjects(config, server.streams);
  checkQuota(stream, server);
  checkMessages(stream, server);
  const configWarnings = await checkConfiguration(stream, server);
  if (summary.messages > 0) checkAge(config, state, server.now);
  const limited = { summary, sent: config, now: server.now.getTime(), rules: server.rules };
  const trimming = removalWarnings(limited);
  const warnings = [
    ...configWarnings,
    ...checkPlacement(config, server),
    ...deliveriesToStreams(config, consumers, server),
    ...checkMessageIds(config, summary, server),
    ...checkIndex(config, summary, server.rules),
    ...announcedWarnings(summary, state, removalsByLimits(limited)),
    ...(summary.oddMessages === undefined ? [] : [`The archive ${describeOddMessages(summary.oddMessages)}`]),
    ...trimming,
  ];
  return { warnings, trimmed: trimming.length > 0 };
}

function checkReplicas(config: StreamConfig, server: TargetServer): void {
  const replicas = config.num_replicas ?? 1;
  const problem = replicasProblem(BigInt(replicas), server.clustered);
  if (problem === undefined) return;
  const text = `Stream ${config.name} has ${countOf(replicas, 'replica')}, but ${problem.rule}. Restore it with replicas set to ${problem.allowed}.`;
  throw new BackupError('notSupported', text, { option: 'replicas', serverCode: problem.code });
}
