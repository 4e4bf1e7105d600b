import { findReplicaCountProblem } from '../../../config/verdict/streams/streamRules';
import { BackupError } from '../../../errors';
import type { StreamConfig } from '../../../model';
import { countOf } from '../../../util/text/countOf';
import {
  assertNoPublishedCommands,
  assertNoRollupRisk,
  describeDeliveriesToStreams,
} from '../../configuration/plan/commandChecks';
import { describeMalformedMessages } from '../../sets/verify/compareArchive';
import { describeOmittedBlock } from '../../source/describeOmittedBlock';
import { checkArchive, buildReappearingMessageWarnings } from './archiveChecks';
import { buildStateMismatchWarnings } from './buildStateMismatchWarnings';
import { checkConfiguration } from './checkConfiguration';
import { checkConsumerStarts } from './checkConsumerStarts';
import { checkMessageIds } from './checkMessageIds';
import { checkPlacement } from './checkPlacement';
import { checkQuota } from './checkQuota';
import { checkSubjects } from './checkSubjects';
import { describeRelaxedLimit, findRelaxedLimits } from './findRelaxedLimits';
import { describeLaterEffects } from './laterEffects';
import { predictLimitRemovals, describeLimitRemovals } from './limitRemovals';
import type { UploadVariant } from './listUploadVariants';
import { checkMessages } from './messageChecks';
import type { StreamToRestore, TargetServer } from './targetServer';

/**
 * Checks a stream for anything that the server would reject, possibly only after the entire upload, or would accept and
 * then lose.
 *
 * @throws BackupError if the stream cannot be restored.
 * @returns Warnings for the user, whether the stream's limits will remove messages of the backup, and the ways to upload
 * the stream that the account allows.
 */
export async function checkAgainstServer(
  stream: StreamToRestore,
  server: TargetServer,
): Promise<{ warnings: string[]; trimmed: boolean; variants: UploadVariant[] }> {
  const { config, summary, state, missingConsumers } = stream;
  const consumers = [...summary.consumers, ...missingConsumers];
  checkArchive(config, summary, server.rules);
  checkConsumerStarts(stream, server.rules);
  assertNoPublishedCommands(config, consumers, server.apiPrefix);
  assertNoRollupRisk(config, consumers, server);
  checkReplicas(config, server);
  checkSubjects(config, server.streams);
  const variants = checkQuota(stream, server);
  checkMessages(stream, server);
  const configWarnings = await checkConfiguration(stream, server);
  const limitedArchive = { summary, sent: config, now: server.now.getTime(), rules: server.rules };
  const relaxed = findRelaxedLimits(stream, server.rules);
  const relaxedLimits = [...relaxed, ...(variants[0]?.limits ?? [])];
  const limitWarnings = describeLimitRemovals({ ...limitedArchive, relaxedLimits });
  const warnings = [
    ...configWarnings,
    ...checkPlacement(config, server),
    ...describeDeliveriesToStreams(config, consumers, server),
    ...checkMessageIds(config, summary, server),
    ...describeOmittedBlock(summary),
    ...buildReappearingMessageWarnings(config, summary, server.rules),
    ...buildStateMismatchWarnings(summary, state, predictLimitRemovals(limitedArchive)),
    ...(summary.oddMessages === undefined ? [] : [`The archive ${describeMalformedMessages(summary.oddMessages)}`]),
    ...limitWarnings,
    ...relaxed.map(describeRelaxedLimit),
    ...describeLaterEffects(stream, server),
  ];
  return { warnings, trimmed: limitWarnings.length > 0, variants };
}

function checkReplicas(config: StreamConfig, server: TargetServer): void {
  const replicas = config.num_replicas ?? 1;
  const problem = findReplicaCountProblem(BigInt(replicas), server.clustered);
  if (problem === undefined) return;
  const text = `Stream ${config.name} has ${countOf(replicas, 'replica')}, but ${problem.rule}. Restore it with replicas set to ${problem.allowed}.`;
  throw new BackupError('notSupported', text, { option: 'replicas', serverCode: problem.code });
}
