import { totalmem } from 'node:os';
import { suspendExpiry } from '../../config/fields/consumerSettings';
import type { RestoreOverrides } from '../../config/fields/overrides';
import { subjectsOverlap } from '../../config/names/subjects';
import type { ConsumerSnapshot, JsonObject, StreamConfig } from '../../model';
import { objectOf } from '../../nats/api/replies';
import type { PlannedStream, PlannedUpload, RestorePlan } from '../restore/plan/restorePlan';

/** Overrides that fit a stream onto a standalone server and keep its messages from expiring during the comparison. */
export const drillOverrides: RestoreOverrides = {
  replicas: 1,
  config: { placement: null, max_age: 0, allow_msg_ttl: null, subject_delete_marker_ttl: null },
};

/** An API prefix on which nothing replies. */
const unreachableApi = '$JS.drill-isolation.API';

/** Subjects on which the server or the drill publishes. */
const busySubjects = ['$JS.>', '$SYS.>', '_INBOX.>'];

/** Returns whether a subject filter matches advisories, API requests or replies. */
export function isBusySubject(filter: string): boolean {
  return busySubjects.some((busy) => subjectsOverlap(filter, busy));
}

/**
 * Changes a plan so that no restored stream changes before it is compared. The plan has already validated the original
 * mirrors, sources and limits.
 */
export function isolatePlan(plan: RestorePlan): RestorePlan {
  const memoryBytes = plan.streams.reduce(
    (sum, { upload }) => sum + (upload?.config.storage === 'memory' ? upload.summary.bytes : 0),
    0,
  );
  // The server needs several times the size of the messages.
  const fitsMemory = memoryBytes < Math.min(totalmem(), process.constrainedMemory() || Infinity) / 8;
  const isolate = (planned: PlannedStream): PlannedStream => {
    const { upload } = planned;
    if (upload === undefined) return planned;
    const isolated = { ...keepConsumers(upload), config: isolateConfig(upload.config, fitsMemory) };
    // Deleting a consumer could remove messages from an interest stream.
    return { ...planned, staleConsumers: [], upload: isolated };
  };
  return { ...plan, streams: plan.streams.map(isolate) };
}

/** Keeps the server from deleting consumers for inactivity, and with them the messages of an interest stream. */
function keepConsumers(upload: PlannedUpload): PlannedUpload {
  const { summary, source } = upload;
  const keep = (consumer: ConsumerSnapshot): ConsumerSnapshot => ({
    ...consumer,
    config: { ...consumer.config, ...suspendExpiry(consumer.config) },
  });
  return {
    ...upload,
    summary: { ...summary, consumers: summary.consumers.map(keep) },
    source: { ...source, missingConsumers: source.missingConsumers.map(keep) },
    ...(summary.consumers.some(({ config }) => suspendExpiry(config) !== undefined) && { suspendsExpiry: true }),
  };
}

/** Keeps a mirror or sourcing stream as such, because the server restores these differently, but hides its origins. */
function isolateConfig(config: StreamConfig, fitsMemory: boolean): StreamConfig {
  const { mirror, sources, subjects = [], storage, consumer_limits: consumerLimits } = config;
  // No other account or domain exists on the drill's server, so an external origin is already unreachable.
  const hide = (origin: JsonObject) => ({ ...origin, external: origin['external'] ?? { api: unreachableApi } });
  return {
    ...config,
    ...(mirror && { mirror: hide(mirror) }),
    ...(sources && { sources: sources.map(hide) }),
    ...(consumerLimits !== undefined && {
      consumer_limits: { ...objectOf(consumerLimits), inactive_threshold: undefined },
    }),
    // Such a stream receives messages during the drill, which must not displace the restored ones.
    ...(subjects.some(isBusySubject) && {
      max_msgs: -1,
      max_bytes: -1,
      max_msgs_per_subject: -1,
      discard_new_per_subject: undefined,
    }),
    ...(storage === 'memory' && !fitsMemory && { storage: 'file' }),
  };
}
