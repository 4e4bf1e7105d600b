import { withAddedStarts } from '../../../config/fields/addedStarts';
import { isBackupError } from '../../../errors';
import type { JsonObject } from '../../../model';
import type { JetStreamApi } from '../../../nats/api/jetstreamApi';
import { orDenial } from '../../../nats/api/orDenial';
import { bigintOf, textOf } from '../../../nats/api/replies';
import { findArchivedSourcePosition } from '../../../nats/api/sourcePosition';
import { computeStreamIdentity, findFirstSequenceSince } from '../../../nats/api/streamIdentity';
import type { Explained, StreamRestoreResult } from '../../../results/runResults';
import type { ServerWatch } from '../../server/serverWatch';
import { mayRecopySource } from '../plan/effects/restoredReaders';
import type { PlannedStream, PlannedUpload } from '../plan/restorePlan';

interface SourceStarts {
  /**
   * The origin sequence at which a restored stream starts reading each source, keyed by the source's index in the
   * configuration.
   */
  starts: ReadonlyMap<number, bigint>;
  /** Warnings about the origins that the user may not read. */
  nextSteps: string[];
}

/**
 * Restores a stream so that it resumes each source at its previous position. From 2.15 on, a server copies an origin
 * from its first message again if the origin's identity has changed, as after a restore from a V2 archive, or if the
 * restored stream has no messages that identify the origin. Setting the source's `opt_start_seq` prevents that. The
 * value must remain until the stream has a message from the new origin. If it is removed earlier, the next server
 * restart copies everything (measured on 2.15.2).
 *
 * Call this after the origins are restored.
 *
 * @throws BackupError if an origin exists but cannot be read, except for lack of permission. Nothing was sent in that case.
 */
export async function restoreWithSourceStarts(
  server: ServerWatch,
  api: JetStreamApi,
  planned: PlannedStream,
  restoreStream: (planned: PlannedStream) => Promise<StreamRestoreResult>,
): Promise<StreamRestoreResult> {
  const { upload } = planned;
  if (upload === undefined) return await restoreStream(planned);
  const { starts, nextSteps } = await server.requestWithRetry(() => findSourceStarts(api, upload));
  if (starts.size === 0 && nextSteps.length === 0) return await restoreStream(planned);
  const originalSources = upload.config.sources ?? [];
  const result = await restoreStream({
    ...planned,
    upload: { ...upload, config: withAddedStarts(upload.config, starts) },
  });
  if (result.outcome !== 'restored') return result;
  const explained = [...starts].map(([index, start]) => ({
    ...explainSourceStart(originalSources[index] ?? {}, start),
    sourcingStream: planned.name,
  }));
  return {
    ...result,
    explained: [...result.explained, ...explained],
    ...(nextSteps.length > 0 && { nextSteps: [...(result.nextSteps ?? []), ...nextSteps] }),
  };
}

async function findSourceStarts(api: JetStreamApi, upload: PlannedUpload): Promise<SourceStarts> {
  const { config, summary } = upload;
  const starts = new Map<number, bigint>();
  const nextSteps: string[] = [];
  for (const [index, source] of (config.sources ?? []).entries()) {
    // Origins in another account or domain cannot be inspected.
    if (source['external'] !== undefined || !mayRecopySource(api.rules, summary, source)) continue;
    const start = await orDenial(findSourceStart(api, source, upload));
    if (isBackupError(start)) {
      const advice = `Check ${config.name} for duplicates, because it may copy all of ${textOf(source['name'])} again.`;
      nextSteps.push(`${advice} ${start.message}`);
      continue;
    }
    const configuredStartSeq = source['opt_start_seq'] === undefined ? 1n : bigintOf(source['opt_start_seq']);
    if (start !== undefined && start !== configuredStartSeq) starts.set(index, start);
  }
  return { starts, nextSteps };
}

/** Returns the sequence at which to resume a source, or undefined if the server resumes correctly without one. */
async function findSourceStart(
  api: JetStreamApi,
  source: JsonObject,
  { summary, source: saved }: PlannedUpload,
): Promise<bigint | undefined> {
  const origin = await api.findStream(textOf(source['name']));
  if (origin === undefined) return undefined;
  const position = findArchivedSourcePosition(summary, source);
  const lastTime = textOf((summary.declared ?? saved.state)['last_ts']);
  // Start at the time of the stream's last message, as older servers do automatically.
  if (position === undefined) return await findFirstSequenceSince(api, origin, lastTime);
  const { seq, identity } = position;
  if (identity === computeStreamIdentity(origin.created)) return undefined;
  if (identity === undefined && Date.parse(origin.created) < Date.parse(lastTime)) return seq + 1n;
  // Messages stored after the origin was recreated are new, even if the origin's backup ends before the last sequence
  // that was read.
  const firstNew = await findFirstSequenceSince(api, origin, origin.created);
  return firstNew <= seq ? firstNew : seq + 1n;
}

function explainSourceStart(source: JsonObject, start: bigint): Explained {
  const name = textOf(source['name']);
  const because =
    `the stream resumes reading ${name} at this sequence instead of copying all of it again; ` +
    `an apply removes the setting once the stream has a new message from ${name}`;
  const expected = source['opt_start_seq'] === undefined ? 'none' : String(bigintOf(source['opt_start_seq']));
  return { kind: 'configuration', what: `source ${name}: opt_start_seq`, expected, actual: String(start), because };
}
