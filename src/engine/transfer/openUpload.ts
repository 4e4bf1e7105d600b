import { createHash } from 'node:crypto';
import { adaptArchiveForServer } from '../archive/adaptArchiveForServer';
import { rewriteArchiveV1, rewriteArchiveV2, splitIntoSmallBlocks } from '../archive/applyStreamChanges';
import { prependConsumers } from '../archive/write/prependConsumers';
import { adaptConsumer, suspendExpiry } from '../config/fields/consumerSettings';
import { replicateEphemeral } from '../config/fields/explicitReplicas';
import type { ConsumerConfig } from '../model';
import type { ServerRules } from '../nats/api/serverRules';
import { inactiveDeliverSubjectOf } from '../util/inactiveDeliverSubject';
import { assertVerifiedHash, openArchiveStream } from './archiveStream';
import type { ChunkBufferPool } from './chunkBufferPool';
import type { ConversionRun, UploadBytes } from './convertForUpload';
import type { RestoreTask } from './threads/transferTasks';

type UploadRun = Omit<ConversionRun, 'changeConsumer' | 'allocate'> & { rules: ServerRules; memory: ChunkBufferPool };

/**
 * Returns the bytes to send for a restore, with the task's changes and in its format.
 *
 * @throws The same errors as {@link openArchiveStream}, and as `convertForUpload`.
 */
export async function openUpload(task: RestoreTask, { rules, memory, ...run }: UploadRun): Promise<UploadBytes> {
  const { stream, config, format, changes, conversion } = task;
  const changeConsumer = (consumer: ConsumerConfig) => {
    const subject = changes.redirectsConsumers && inactiveDeliverSubjectOf(stream, consumer);
    const changed = {
      ...adaptConsumer(consumer, { ...config, retention: changes.retention }, rules.version),
      ...replicateEphemeral(consumer, changes.ephemeralReplicas),
      ...(changes.suspendsExpiry && suspendExpiry(consumer)),
      ...(subject !== undefined && { deliver_subject: subject }),
    };
    return Object.keys(changed).length === 0 ? undefined : changed;
  };
  const options = { ...run, changeConsumer, allocate: memory.allocate };
  const upload = conversion
    ? await (await import('./convertForUpload.js')).convertForUpload(task, conversion, options)
    : await readInSameFormat(task, rules, options);
  const chunks =
    format === 'v1' ? prependConsumers(upload.chunks, stream, changes.addedConsumers ?? []) : upload.chunks;
  return { ...upload, chunks: memory.track(changes.usesSmallBlocks === true ? splitIntoSmallBlocks(chunks) : chunks) };
}

async function readInSameFormat(
  task: RestoreTask,
  { streamIndexVersion }: ServerRules,
  { changeConsumer, allocate, signal }: ConversionRun,
): Promise<UploadBytes> {
  const { archivePath, identity, stream, format, changes } = task;
  const hash = task.sha256 === undefined ? undefined : createHash('sha256');
  const archive = await openArchiveStream(archivePath, identity, signal, { allocate, hash });
  let chunks = adaptArchiveForServer(archive.chunks, stream, changes, streamIndexVersion);
  const { addedConsumers: added = [], laterEnd } = changes;
  const changesConsumers = Boolean(
    changes.redirectsConsumers ?? changes.suspendsExpiry ?? changes.ephemeralReplicas ?? changes.adaptsConsumers,
  );
  if (format === 'v2' && (changesConsumers || added.length > 0 || laterEnd !== undefined))
    chunks = rewriteArchiveV2(chunks, changeConsumer, added, laterEnd?.stateChanges ?? {});
  if (format === 'v1' && (changesConsumers || task.renamed === true || changes.dropsSubjectFiles === true))
    chunks = rewriteArchiveV1(chunks, stream, changeConsumer);
  return { chunks, toArchiveBytes: (bytes) => bytes, check: () => assertVerifiedHash(task, hash) };
}
