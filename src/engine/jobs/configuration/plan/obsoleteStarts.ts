import { keepAddedStarts, listAddedStarts, withAddedStarts, type AddedStart } from '../../../config/fields/addedStarts';
import { toPlainValue } from '../../../config/fields/toPlainValue';
import type { JsonObject, StreamConfig, StreamInfo } from '../../../model';
import type { JetStreamApi } from '../../../nats/api/jetstreamApi';
import { textOf } from '../../../nats/api/replies';
import { readSourcePosition, readSourceStatus } from '../../../nats/api/sourcePosition';
import type { FieldChange } from '../../../results/configurationResults';
import { parseTimeToNanoseconds } from '../../../util/serverTime';
import { findContinuedStarts } from './continuedSources';

/**
 * Returns the added starts that an update should remove. Without its start, a stream that has no message from the current
 * origin copies all of it at the next restart. With it, the stream skips messages of an origin that is created again.
 *
 * @param isDeclared Returns whether the plan creates a stream if it is missing.
 */
export async function findObsoleteStarts(
  api: JetStreamApi,
  follower: StreamInfo,
  isDeclared: (stream: string) => boolean,
): Promise<AddedStart[]> {
  const isObsolete = async ({ source, added }: AddedStart) => {
    const name = textOf(source['name']);
    const origin = await api.findStream(name);
    if (origin === undefined) return isDeclared(name);
    // The restored origin had reached the start, so this one was created later.
    if (added > origin.state.lastSeq + 1n) return true;
    if (!(await hasContacted(api, follower, source, origin))) return false;
    return ((await readSourcePosition(api, follower, source, origin.config.subjects ?? [])) ?? 0n) >= added;
  };
  const obsolete: AddedStart[] = [];
  for (const start of listAddedStarts(follower.config)) {
    // An unreadable origin must not prevent the update of its follower. A later apply removes the start.
    if (await isObsolete(start).catch(() => false)) obsolete.push(start);
  }
  return obsolete;
}

/** Returns whether a source has reached the current origin. Until then, it reports its position in the previous one. */
async function hasContacted(
  api: JetStreamApi,
  { config: { name } }: StreamInfo,
  source: JsonObject,
  origin: StreamInfo,
): Promise<boolean> {
  const { silenceNs, time } = await readSourceStatus(api, name, source);
  const originAgeNs = parseTimeToNanoseconds(time) - parseTimeToNanoseconds(origin.created);
  return silenceNs >= 0n && silenceNs < originAgeNs;
}

/**
 * Adds the starts that a stream still needs to its update, and those of its changed sources. Reads them again, because a recreation in the
 * same plan can add some.
 */
export async function withNeededStarts(
  api: JetStreamApi,
  update: StreamConfig,
  isDeclared: (stream: string) => boolean,
): Promise<StreamConfig> {
  if (!update.sources?.length) return update;
  const follower = await api.streamInfo(update.name);
  const obsolete = new Set((await findObsoleteStarts(api, follower, isDeclared)).map(({ source }) => source));
  const kept = listAddedStarts(follower.config).filter(({ source }) => !obsolete.has(source));
  return withAddedStarts(keepAddedStarts(update, kept), await findContinuedStarts(api, follower, update));
}

export function describeStartRemoval({ source, configured }: AddedStart): FieldChange {
  return {
    field: 'sources.opt_start_seq',
    from: toPlainValue(source['opt_start_seq']),
    to: toPlainValue(configured),
    verdict: 'applies',
    reason: `A restore or an apply added this start to the source ${textOf(source['name'])}, and it is no longer needed.`,
  };
}
