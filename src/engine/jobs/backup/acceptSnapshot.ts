import type { BackupSetWriter } from '../../backupSet/write/writeSet';
import { encodeArchiveSample } from '../../catalog/streamSample';
import { isPaused, pausedStreamError } from '../../config/names/pausedSubject';
import { canonicalStreamConfig } from '../../config/text/canonicalJson';
import type { ArchiveSummary, StreamInfo } from '../../model';
import type { ComparedArchive, StreamBackupResult } from '../../results/runResults';
import { formatBytes } from '../../util/formatBytes';
import { notRestorableField } from '../run/notRestorable';
import type { ServerWatch } from '../run/serverWatch';
import type { ListedStream, StreamBackup } from './backupManifest';
import { durableConfigs, emptyResult } from './backupStreams';
import { compareWithServer } from './compareWithServer';
import { completeSnapshot, type Snapshot, type TailContext } from './completeSnapshot';
import { describeLaggingConsumers, explainMissingMessages } from './completeness';
import { describeComparison } from './describeComparison';
import { consumersOffline, withErrors } from './incompleteBackup';

export interface AcceptContext extends TailContext {
  set: BackupSetWriter;
  server: ServerWatch;
  withConsumers: boolean;
}

/**
 * Checks a verified snapshot against the server, adds what it omitted, and registers its files with the set. If something
 * cannot be added, the snapshot is kept and the result has an `error`.
 *
 * @throws BackupError if the snapshot must be discarded
 */
export async function acceptSnapshot(
  context: AcceptContext,
  backup: ListedStream,
  snapshot: Snapshot,
): Promise<StreamBackup> {
  const { set, server, api, withConsumers } = context;
  const { name } = backup.info.config;
  // A V1 archive has its own copy of the configuration, which the server reads later than the announced one.
  if (isPaused(snapshot.config) || isPaused(snapshot.summary.config ?? snapshot.config)) throw pausedStreamError(name);
  const comparison = await compareWithServer(server, api, backup, withConsumers, snapshot);
  const { compared, live, missingConsumers, offlineConsumers } = comparison;
  const tail = await completeSnapshot(context, backup.info, snapshot, live?.state);
  const { summary, files } = tail.rewritten ?? snapshot;
  if (isListingOutdated(backup, snapshot, live)) {
    await set.writeConfiguration(name, snapshot.config, durableConfigs([...summary.consumers, ...missingConsumers]));
  }
  for (const file of files) set.addDataFile(name, file);
  const result: StreamBackupResult = {
    ...emptyResult(name),
    outcome: 'backedUp',
    format: summary.format,
    messages: summary.messages,
    bytes: summary.bytes,
    archiveBytes: summary.archiveBytes,
    uncompressedBytes: summary.uncompressedBytes,
    chunks: snapshot.chunks,
    verified: true,
    takenAt: snapshot.takenAt.toISOString(),
    ...(tail.rewritten === undefined ? compared : comparedWithTail(compared, snapshot, summary)),
    ...notRestorableField(name, summary),
    missingConsumers: missingConsumers.map((consumer) => consumer.name),
    ...withErrors([consumersOffline(name, offlineConsumers), tail.error]),
  };
  report(context, result, snapshot.seconds);
  for (const text of describeLaggingConsumers(name, summary, backup.consumers ?? [])) context.log('warning', text);
  return {
    ...backup,
    result,
    summary,
    missingConsumers,
    sample: encodeArchiveSample(snapshot.config, snapshot.state, summary),
  };
}

/** Returns whether the files in `config/`, which were written from the listing, may differ from the snapshot. */
function isListingOutdated(
  { info, offlineConsumers = [] }: ListedStream,
  { config }: Snapshot,
  live: StreamInfo | undefined,
): boolean {
  const isRecreated = live !== undefined && live.created !== info.created;
  const isUpdated = canonicalStreamConfig(config) !== canonicalStreamConfig(info.config);
  return isRecreated || isUpdated || offlineConsumers.length > 0;
}

function comparedWithTail(compared: ComparedArchive, snapshot: Snapshot, summary: ArchiveSummary): ComparedArchive {
  if (compared.compared === 'notCompared') return compared;
  const fewer = compared.announced - summary.messages;
  const differsBecause =
    fewer > 0
      ? explainMissingMessages(snapshot.config, fewer)
      : `messages were overwritten during the snapshot, so it was extended to sequence ${summary.lastSeq}`;
  return { ...compared, differsBecause };
}

function report({ log }: AcceptContext, result: StreamBackupResult, seconds: number): void {
  const { name, archiveBytes, chunks, uncompressedBytes, takenAt, missingConsumers: missing } = result;
  const received =
    `Received ${formatBytes(archiveBytes)} of compressed data in ${chunks} ${chunks === 1 ? 'chunk' : 'chunks'} ` +
    `for stream "${name}" in ${seconds.toFixed(1)} s, ${formatBytes(uncompressedBytes)} uncompressed; ` +
    `snapshot taken at ${takenAt}`;
  log('info', received);
  for (const text of [describeComparison(result), result.notRestorable]) if (text !== undefined) log('warning', text);
  if (result.error !== undefined) log('error', result.error.message);
  if (missing.length === 0) return;
  const where = 'Their configuration and position are in the manifest.';
  log('warning', `Stream ${name}: these consumers are not in the snapshot: ${missing.join(', ')}. ${where}`);
}
