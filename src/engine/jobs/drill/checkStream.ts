import { BackupError, toPlainError } from '../../errors';
import type { JetStreamApi } from '../../nats/api/jetstreamApi';
import type { StreamRestoreResult } from '../../results/runResults';
import type { DrillTask, DrillTaskResult } from '../../transfer/threads/drillTask';
import type { VerifyTask } from '../../transfer/threads/transferTasks';
import { formatBytes } from '../../util/text/formatBytes';
import { addedConsumersOf } from '../restore/plan/addOmittedConsumers';
import type { PlannedUpload } from '../restore/plan/restorePlan';
import { buildVerifyTask } from '../sets/verify/archiveStatistics';
import { evaluateComparison } from './evaluateComparison';
import { probeWrite } from './probeWrite';
import type { DrillServer } from './server/drillServer';
import { createStreamResult, type StreamFindings } from './streamResult';

const defaultMaxPayload = 1024 * 1024;

/**
 * Compares a restored stream with its backup, and then writes to it. Never throws: an error is part of the findings.
 *
 * @param compare Runs the comparison in a worker.
 */
export async function checkStream(
  api: JetStreamApi,
  server: DrillServer,
  upload: PlannedUpload | undefined,
  restored: StreamRestoreResult,
  compare: (task: DrillTask<VerifyTask>) => Promise<DrillTaskResult>,
): Promise<StreamFindings> {
  const { name, expected, actual, differences, explained, error, notComparedBecause } = restored;
  const findings: StreamFindings = {
    ...createStreamResult(name),
    ...(upload && { expected, notes: describeRequirements(upload) }),
    ...(actual && { actual }),
    differences,
    explained,
    ...(error && { error }),
  };
  if (upload === undefined || actual === undefined || restored.outcome !== 'restored') return findings;
  try {
    if (restored.compared === 'notCompared')
      throw new BackupError('timeout', `Stream ${name} was restored, but not compared. ${notComparedBecause}`);
    const comparison = await compare(buildDrillTask(server, upload));
    const consumers = await api.listConsumers(name);
    const evaluation = evaluateComparison(upload, actual, comparison, consumers, api.rules);
    const { compared, wouldExpire, bucket } = comparison;
    findings.comparedMessages = compared;
    findings.differences = [...differences, ...evaluation.differences];
    findings.notes.push(...evaluation.notes);
    if (wouldExpire.byMaxAge + wouldExpire.byTtl > 0) findings.wouldExpire = wouldExpire;
    if (bucket !== undefined) findings.readEntries = bucket.entries;
    return { ...findings, write: await probeWrite(api, upload) };
  } catch (thrown) {
    return { ...findings, error: toPlainError(thrown) };
  }
}

function buildDrillTask(server: DrillServer, upload: PlannedUpload): DrillTask<VerifyTask> {
  const { source, summary, rewritten } = upload;
  const { config } = source;
  return {
    kind: 'drill',
    stream: source.name,
    settings: server.settings,
    archive: buildVerifyTask(source),
    lastSeq: summary.lastSeq,
    hasOddMessages: summary.oddMessages !== undefined,
    retention: config.retention ?? 'limits',
    recreatedConsumers: [...source.missingConsumers, ...addedConsumersOf(upload)],
    expiry: {
      now: BigInt(Date.now() + 1) * 1_000_000n,
      maxAge: BigInt(config.max_age ?? 0),
      // Restoring a V2 archive drops the messages whose TTL has passed, regardless of the configuration.
      appliesTtl: config['allow_msg_ttl'] === true || (rewritten?.original ?? summary).format === 'v2',
    },
  };
}

/** Describes what a real restore needs although the drill did not. */
function describeRequirements({ source, summary, config }: PlannedUpload): string[] {
  const size = summary.largest?.size ?? 0;
  return [
    // A stream with file storage would be restored from a V1 copy, whatever the limit.
    ...(size > defaultMaxPayload && source.config.storage === 'memory'
      ? [`A real restore needs a max_payload of at least ${size} bytes (${formatBytes(size)}).`]
      : []),
    ...(source.config.storage === 'memory' && config.storage !== 'memory'
      ? ['It was restored with file storage, because this machine has too little memory.']
      : []),
  ];
}
