import { originsOf } from '../../config/names/feeds';
import { effectiveSubjects } from '../../config/names/subjects';
import type { JsonObject, StreamInfo } from '../../model';
import { requestsAtOnce, type JetStreamApi } from '../../nats/api/jetstreamApi';
import { bigintOf } from '../../nats/api/replies';
import type { ServerRules } from '../../nats/api/serverRules';
import { sourcePosition } from '../../nats/api/sourcePosition';
import { inParallel } from '../../util/inParallel';
import type { PlannedStream, PlannedUpload } from './restorePlan';
import {
  copiesAgain,
  createAgain,
  goesOnAfter,
  startAnew,
  startAt,
  unknownPosition,
  waitForReader,
} from './dependentTexts';
import { ofOtherOrigins, ofRestoredReader, reads, sourcesFrom } from './restoredReaders';
import { countOf } from '../../util/countOf';
import { Turns } from '../../util/turns';

/** Of so many mirrors and sourcing streams each is told; the others are counted. */
const mostTold = 5;

/**
 * Warns of what a restore does to the mirrors and sourcing streams of what it restores. They go on after the last sequence
 * that they have read, whatever the origin holds by then: what it gets below that never reaches them, without an error.
 * Those of other accounts and domains cannot be seen.
 *
 * @param before what is restored together with these streams, from other backups
 * @param live the streams that the server has
 * @returns the same streams
 */
export async function warnOfDependents(
  api: JetStreamApi,
  planned: readonly PlannedStream[],
  before: readonly PlannedStream[],
  live: readonly StreamInfo[],
): Promise<PlannedStream[]> {
  const [earlier, now] = [uploadsOf(before), uploadsOf(planned)];
  // Few do, and each is looked at for every origin.
  const [restoredReaders, liveReaders] = [readersOf([...earlier, ...now]), readersOf(live)];
  const there = new Set([...earlier, ...now, ...live].map(({ config }) => config.name));
  const thread = new Turns();
  return await inParallel(planned, requestsAtOnce, async (stream) => {
    await thread.next();
    const [upload] = uploadsOf([stream]);
    if (upload === undefined) return stream;
    const warnings = [
      ...(await ofLiveReaders(api, upload, liveReaders)),
      ...restoredReaders.flatMap((reader) => ofRestoredReader(api.rules, upload, reader)),
      ...earlier.flatMap((origin) => ofRestoredReader(api.rules, origin, upload)),
      ...ofOtherOrigins(api.rules, upload, there),
    ];
    return { ...stream, warnings: [...stream.warnings, ...warnings] };
  });
}

function readersOf<T extends Pick<StreamInfo, 'config'>>(streams: readonly T[]): T[] {
  return streams.filter(({ config }) => originsOf(config).length > 0);
}

function uploadsOf(planned: readonly PlannedStream[]): PlannedUpload[] {
  return planned.flatMap(({ action, upload }) => (action === 'restore' && upload !== undefined ? [upload] : []));
}

async function ofLiveReaders(
  api: JetStreamApi,
  origin: PlannedUpload,
  liveReaders: readonly StreamInfo[],
): Promise<string[]> {
  const readers = liveReaders.filter(({ config }) => reads(config, origin));
  const told = await inParallel(readers.slice(0, mostTold), 1, async (reader) =>
    reader.config.mirror === undefined
      ? await ofLiveSources(api, origin, reader)
      : ofLiveMirror(api.rules, origin, reader),
  );
  const more = readers.length - mostTold;
  return [
    ...told.flat(),
    ...(more > 0 ? [`${countOf(more, 'more stream')} read ${origin.config.name}: look at them too.`] : []),
  ];
}

function ofLiveMirror(rules: ServerRules, { config, summary }: PlannedUpload, mirror: StreamInfo): string[] {
  const pair = { origin: config.name, reader: mirror.config.name, end: summary.lastSeq };
  const { lastSeq } = mirror.state;
  return lastSeq <= pair.end ? [] : [`${goesOnAfter(pair, lastSeq, rules.mirrorsKeepTheirPlace)} ${createAgain(pair)}`];
}

async function ofLiveSources(api: JetStreamApi, origin: PlannedUpload, reader: StreamInfo): Promise<string[]> {
  const subjects = effectiveSubjects(origin.config);
  const warnings = await inParallel(sourcesFrom(reader.config, origin), 1, async (source) =>
    ofSource(api.rules, origin, reader.config.name, source, await positionIn(api, reader, source, subjects)),
  );
  return [...new Set(warnings.flat())];
}

/** A reader without a leader, or whose messages this user may not read, is no reason for having no plan. */
async function positionIn(api: JetStreamApi, ...asked: [StreamInfo, JsonObject, readonly string[]]) {
  try {
    return await sourcePosition(api, ...asked);
  } catch (error) {
    if (api.connection.lost !== undefined) throw error;
    return undefined;
  }
}

/** A stream that archive V1 brings back on 2.15 is the same one to its readers, if it was not made anew since the backup. */
function ofSource(
  rules: ServerRules,
  { config, summary }: PlannedUpload,
  reader: string,
  source: JsonObject,
  position: bigint | undefined,
): string[] {
  const pair = { origin: config.name, reader, end: summary.lastSeq };
  if (isAnotherOne(rules, summary)) {
    const next = (position === undefined || position > pair.end ? pair.end : position) + 1n;
    const given = bigintOf(source['opt_start_seq']);
    if (position === 0n || given === next) return [];
    const what = given > next ? goesOnAfter(pair, given - 1n, true) : copiesAgain(pair, rules.version);
    return [`${what} ${startAt(pair, next)}`];
  }
  if (position === undefined) {
    return [`${unknownPosition(pair)} ${rules.sourcesAreKnownByFilter ? startAnew(pair) : createAgain(pair)}`];
  }
  if (position <= pair.end) return [];
  if (!rules.sourcesSkipWhatWasRead) return [waitForReader(pair, position)];
  return [`${goesOnAfter(pair, position, true)} ${startAnew(pair)}`];
}

/** Whether those who read the origin take it for another stream after its restore. */
function isAnotherOne({ sourcesAreKnownByAge }: ServerRules, { format }: PlannedUpload['summary']): boolean {
  return sourcesAreKnownByAge && format === 'v2';
}
