import type { ArchivedConsumer } from '../../../archive/bytes/consumerState';
import { mayLoseZeroPosition } from '../../../archive/merge/redefineConsumers';
import { adaptConsumer, findProcessedSequences, startsAfterPosition } from '../../../config/fields/consumerSettings';
import { replicateEphemeral } from '../../../config/fields/explicitReplicas';
import { withoutServerMetadata } from '../../../config/text/canonicalJson';
import { evaluateRestore } from '../../../config/verdict/evaluateConfiguration';
import type { ConsumerSnapshot } from '../../../model';
import { EventLoopYielder } from '../../../util/async/eventLoopYielder';
import { stringifyJson } from '../../../util/json/losslessJson';
import { findRelaxedLimits, withRelaxedLimits } from '../checks/findRelaxedLimits';
import type { TargetServer } from '../checks/targetServer';
import { findUploadMethod } from './chooseUploadMethod';
import { maySkipOnReplica } from './effects/consumerRecreation';
import type { PlannedUpload } from './restorePlan';

/** Upper bound for the name, checksum and state that the files of an added consumer have in addition to its configuration. */
const consumerOverheadBytes = 512;

/**
 * Moves the consumers that a snapshot omitted from the manifest into the upload. Only an archive can give a consumer of any
 * deliver policy a position without changing its configuration. The remaining ones are created after the upload.
 */
export async function addOmittedConsumers(upload: PlannedUpload, server: TargetServer): Promise<PlannedUpload> {
  const { config, source, summary, rewritten } = upload;
  const { missingConsumers } = source;
  if (missingConsumers.length === 0) return upload;
  const { version } = server.rules;
  const stream = withRelaxedLimits(config, findRelaxedLimits({ ...upload, missingConsumers }, server), server.rules);
  const consumers = summary.consumers.map((each) => ({ durable_name: each.name, ...each.config }));
  const added: ConsumerSnapshot[] = [];
  const remaining: ConsumerSnapshot[] = [];
  const yielder = new EventLoopYielder();
  for (const consumer of missingConsumers) {
    await yielder.yieldIfDue();
    const sent = {
      durable_name: consumer.name,
      ...consumer.config,
      ...adaptConsumer(consumer.config, config, version),
    };
    // A rejected consumer would fail the entire stream if it were in the archive.
    const isRejected = evaluateRestore('consumer', sent, { ...server, version, stream, consumers }).some(
      ({ verdict }) => verdict === 'refused' || verdict === 'probablyRefused',
    );
    if (isRejected || !canPositionInArchive(consumer, upload) || maySkipOnReplica(consumer, config, server.rules)) {
      remaining.push(consumer);
    } else {
      consumers.push(sent);
      added.push(toAcknowledgedConsumer(consumer, (rewritten?.original ?? summary).lastSeq));
    }
  }
  const uncompressedBytes = added.reduce(
    (sum, each) => sum + Buffer.byteLength(stringifyJson(each.config)) + consumerOverheadBytes,
    summary.uncompressedBytes,
  );
  return {
    ...upload,
    summary: { ...summary, uncompressedBytes, consumers: [...summary.consumers, ...added] },
    source: { ...source, missingConsumers: remaining },
    addedConsumers: added.map(({ name }) => name),
  };
}

export function addedConsumersOf({ summary, addedConsumers }: PlannedUpload): ConsumerSnapshot[] {
  const names = new Set(addedConsumers);
  return summary.consumers.filter(({ name }) => names.has(name));
}

/** Returns the consumers that an upload adds, in the form in which a server of the given version receives them. */
export function buildAddedConsumers(upload: PlannedUpload, version: string): ArchivedConsumer[] {
  const ephemeralReplicas = findUploadMethod(upload)?.ephemeralReplicas;
  return addedConsumersOf(upload).map(({ name, config, position: { delivered, ackFloor } }) => ({
    name,
    config: {
      ...config,
      ...adaptConsumer(config, upload.config, version),
      ...replicateEphemeral(config, ephemeralReplicas),
    },
    state: { delivered, ackFloor, pending: [], redelivered: [] },
  }));
}

function canPositionInArchive(consumer: ConsumerSnapshot, { config, summary }: PlannedUpload): boolean {
  // A consumer of a work queue delivers all remaining messages, and a position could only hide some of them.
  if (config.retention === 'workqueue') return false;
  if (summary.format === 'v1' && consumer.config['mem_storage'] === true) return false;
  // A server that creates the consumer before it applies the state ignores a position before the configured start.
  return !startsAfterPosition(consumer);
}

function toAcknowledgedConsumer(consumer: ConsumerSnapshot, lastSeq: bigint): ConsumerSnapshot {
  const found = findProcessedSequences(consumer, lastSeq);
  const isAtZero = lastSeq > 0n && mayLoseZeroPosition(consumer.config, { delivered: found });
  const processed = isAtZero ? { ...found, consumer: 1n } : found;
  const position = { delivered: processed, ackFloor: processed, ackPending: 0, redelivered: 0 };
  return { name: consumer.name, config: withoutServerMetadata(consumer.config), position };
}
