import { isAfterLoss, isCompleteBackup, type Manifest, type StreamOutcome } from './manifest';

/** Brief summary of a set. */
export interface SetSummary {
  context: string;
  /** Start and end times (RFC 3339, UTC). */
  started: string;
  finished: string;
  serverVersion: string;
  /** Operation that triggered this safety backup. Undefined for an ordinary backup. */
  safety?: Manifest['safety'];
  /** Name of the stream of a safety backup, if it has exactly one. */
  safetyStream?: string;
  /** Name of the stream of any other backup, if it has exactly one. A summary from an earlier release's index lacks it. */
  onlyStream?: string;
  /** See `Manifest.repairStarted`. */
  repairStarted?: string;
  /** Present if the backup was taken without consumers. */
  withoutConsumers?: true;
  /** Present if the backup was taken after a data loss, so that it lacks the lost messages. */
  isAfterLoss?: true;
  /** Present if the archives are encrypted. */
  encryption?: Manifest['encryption'];
  /** Number of streams that were saved as increments, and the start times of their parents' sets. Absent if there are none. */
  increments?: { count: number; parents: string[] };
  /** Number of requested streams by outcome. */
  outcomes: Record<StreamOutcome, number>;
  /** Number of backed-up streams that were verified while they were written. */
  verified: number;
  /** Present if the set lacks anything that was requested, as the result of its backup and a verification report. */
  isIncomplete?: true;
  /** Number of streams that were saved only in part, which includes a memory stream without its messages. */
  partial: number;
  messages: number;
  bytes: number;
  archiveBytes: number;
}

export function summarizeManifest(manifest: Manifest): SetSummary {
  const { context, started, finished, server, streams, safety, options, encryption } = manifest;
  const outcomes = { backedUp: 0, configurationOnly: 0, failed: 0, cancelled: 0 };
  const summary = { verified: 0, partial: 0, messages: 0, bytes: 0, archiveBytes: 0 };
  for (const stream of streams) {
    outcomes[stream.outcome]++;
    if (stream.error !== undefined && stream.outcome !== 'failed' && stream.outcome !== 'cancelled') summary.partial++;
    if (stream.outcome !== 'backedUp') continue;
    if (stream.verified) summary.verified++;
    summary.messages += stream.messages;
    summary.bytes += stream.bytes;
    summary.archiveBytes += stream.archiveBytes;
  }
  const only = streams.length === 1 ? streams[0] : undefined;
  const parents = streams.flatMap(({ increment }) => increment?.parent.started ?? []);
  return {
    context,
    started,
    finished,
    serverVersion: server.version,
    outcomes,
    ...summary,
    ...((manifest.mayLackStreams !== undefined || !streams.every(isCompleteBackup)) && { isIncomplete: true }),
    ...(parents.length > 0 && { increments: { count: parents.length, parents: [...new Set(parents)] } }),
    ...(safety && { safety }),
    ...(only && (safety ? { safetyStream: only.name } : { onlyStream: only.name })),
    ...(manifest.repairStarted && { repairStarted: manifest.repairStarted }),
    ...(isAfterLoss(manifest) && { isAfterLoss: true }),
    ...(encryption && { encryption }),
    ...(options['consumers'] === false && { withoutConsumers: true }),
  };
}
