import { mirrorAndSourcesOf, originStreamNamesOf } from '../../../config/names/origins';
import { BackupError } from '../../../errors';
import type { StreamConfig, StreamInfo } from '../../../model';
import { createCorrectedStep, type RestoreStep } from '../../../nextStep';
import type { PlannedUpload } from './restorePlan';

/** Allowance for the messages that publishers add to an origin during the upload of its follower. */
const growthBytes = 10_000_000;

/**
 * Returns the error for a follower whose `max_bytes` should be lifted, in an account that requires a limit. Returns undefined if the
 * limit has room for all messages of its origins.
 */
export function checkRequiredMaxBytes(
  config: StreamConfig,
  existing: readonly StreamInfo[],
  uploads: readonly PlannedUpload[],
): BackupError | undefined {
  const { name, num_replicas: replicas = 1 } = config;
  const neededBytes = 2 * countCopyableBytes(name, existing, uploads) + growthBytes;
  if (Number(config.max_bytes) >= neededBytes) return undefined;
  const cause = `Stream ${name} was not restored, because the copies of its origins could evict its backlog, and the account does not allow lifting max_bytes for the upload.`;
  if (neededBytes === Infinity) {
    const step: RestoreStep = { kind: 'restore', streams: [name], replicas: 1, isAlternative: true };
    const remedy = `Turn off max_bytes_required${replicas > 1 ? ', or restore it with one replica' : ''}.`;
    return new BackupError('notSupported', `${cause} ${remedy}`, { steps: replicas > 1 ? [step] : [] });
  }
  // The origins can grow until the next attempt.
  const maxBytes = Math.ceil((1.25 * neededBytes) / 1e6) * 1e6;
  const remedy = `Restore it with max_bytes ${maxBytes}, and lower that only after its consumers have finished their backlog.`;
  const steps = [createCorrectedStep(name, JSON.stringify({ max_bytes: maxBytes }))];
  return new BackupError('notSupported', `${cause} ${remedy}`, { steps });
}

/** Returns the size that a stream can have after the run. It is infinite if the stream copies from another account or domain. */
function countCopyableBytes(
  stream: string,
  existing: readonly StreamInfo[],
  uploads: readonly PlannedUpload[],
  visited = new Set<string>(),
): number {
  if (visited.has(stream)) return 0;
  const liveBytes = existing.find(({ config }) => config.name === stream)?.state.bytes ?? 0;
  const upload = uploads.find(({ config }) => config.name === stream);
  if (upload === undefined) return liveBytes;
  const origins = originStreamNamesOf(upload.config);
  if (origins.length < mirrorAndSourcesOf(upload.config).length) return Infinity;
  const path = new Set([...visited, stream]);
  return origins.reduce(
    (sum, origin) => sum + countCopyableBytes(origin, existing, uploads, path),
    Math.max(liveBytes, upload.summary.bytes),
  );
}
