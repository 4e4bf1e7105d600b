import { keepAddedStarts, listAddedStarts, type AddedStart } from '../../../config/fields/addedStarts';
import { sourceIdOf } from '../../../config/fields/sourceId';
import { toPlainValue } from '../../../config/fields/toPlainValue';
import type { JsonObject, StreamConfig, StreamInfo } from '../../../model';
import { apiRequest } from '../../../nats/api/apiRequest';
import type { JetStreamApi } from '../../../nats/api/jetstreamApi';
import { listOf, objectOf, textOf } from '../../../nats/api/replies';
import { readSourcePosition } from '../../../nats/api/sourcePosition';
import type { FieldChange } from '../../../results/configurationResults';
import { integerOrZero } from '../../../util/json/isInteger';
import { parseTimeToNanoseconds } from '../../../util/serverTime';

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
  const reply = await apiRequest(api.connection, ['STREAM', 'INFO', name], `Reading stream ${name}`);
  const reported = listOf(reply['sources'])
    .map(objectOf)
    .find((each) => sourceIdOf(each) === sourceIdOf(source));
  const silenceNs = integerOrZero(reported?.['active'] ?? -1);
  const originAgeNs = parseTimeToNanoseconds(textOf(reply['ts'])) - parseTimeToNanoseconds(origin.created);
  return silenceNs >= 0n && silenceNs < originAgeNs;
}

/** Adds the starts that a stream still needs to its update. Reads them again, because a recreation in the same plan can add some. */
export async function withNeededStarts(
  api: JetStreamApi,
  update: StreamConfig,
  isDeclared: (stream: string) => boolean,
): Promise<StreamConfig> {
  if (!update.sources?.length) return update;
  const follower = await api.streamInfo(update.name);
  const obsolete = new Set((await findObsoleteStarts(api, follower, isDeclared)).map(({ source }) => source));
  return keepAddedStarts(
    update,
    listAddedStarts(follower.config).filter(({ source }) => !obsolete.has(source)),
  );
}

export function describeStartRemoval({ source, configured }: AddedStart): FieldChange {
  return {
    field: 'sources.opt_start_seq',
    from: toPlainValue(source['opt_start_seq']),
    to: toPlainValue(configured),
    verdict: 'applies',
    reason: `A restore added this start to the source ${textOf(source['name'])}, and it is no longer needed.`,
  };
}
