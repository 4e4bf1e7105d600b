import { readConfigurations } from '../../../backupSet/sources/readConfigurations';
import { inferSubjects } from '../../../config/names/inferSubjects';
import { AccountStreams } from '../../../config/verdict/server/accountStreams';
import { BackupError } from '../../../errors';
import type { ConnectionSettings, StreamInfo, StreamListing } from '../../../model';
import { JetStreamApi } from '../../../nats/api/jetstreamApi';
import { readMirrorState } from '../../../nats/api/mirrorState';
import { textOf } from '../../../nats/api/replies';
import type { SeenMirror } from '../../../results/recoveryResults';
import { bucketOf, bucketSubjectsOf } from '../../../util/bucketNames';
import type { OperationContext } from '../../run/operationContext';
import { assignedStreamsOf } from '../../server/findAssignedStream';
import { identifyServer, type KnownServer } from '../../server/knownServer';
import { ServerWatch } from '../../server/serverWatch';
import { contentsOf } from '../risks/buildObservedStreams';
import { hasRestartedBehindMirror } from '../risks/hasRestartedBehindMirror';
import { findUsableBucketName } from './bucketMirror';

export interface MirrorRequest {
  settings: ConnectionSettings;
  /** Name of the mirror. */
  stream: string;
}

interface InspectMirrorRequest extends MirrorRequest {
  /** Returns the absolute path of the context's configuration files, and throws if there is no such folder. */
  findConfigurationFolder?: () => string;
}

/** A mirror, and the server on which it was inspected. */
export type MirrorOnServer = SeenMirror & { server?: KnownServer };

/**
 * Collects the information needed to promote a mirror. Changes nothing.
 *
 * @throws BackupError `invalidOption` if the stream is not a mirror, or the error that prevented reading it.
 */
export async function inspectMirror(request: InspectMirrorRequest, ctx: OperationContext): Promise<MirrorOnServer> {
  const watch = await ServerWatch.connect(request, ctx.signal);
  try {
    const api = await JetStreamApi.open(watch.connection);
    const listing = await api.listStreams();
    const mirror = await readMirrorStatus(api, request.stream, listing);
    // A missing or unreadable folder must not prevent the promotion, which then reports that it inferred the subjects.
    const subjects = mirror.subjectsAreKnown ? [] : await readSavedSubjects(request, mirror.origin).catch(() => []);
    return {
      ...mirror,
      ...(subjects.length > 0 && { subjects, subjectsAreKnown: true }),
      server: identifyServer(api, assignedStreamsOf(listing)),
    };
  } finally {
    await watch.close();
  }
}

/** Reads a stream's subjects from its configuration file, which also has the subjects that no message used. */
async function readSavedSubjects({ findConfigurationFolder }: InspectMirrorRequest, stream: string): Promise<string[]> {
  if (findConfigurationFolder === undefined) return [];
  const { configurations } = await readConfigurations(findConfigurationFolder());
  const streams = configurations.filter((each) => each.kind === 'stream');
  return streams.find((each) => each.stream === stream)?.config.subjects ?? [];
}

/** Returns whether an origin was restored without its mirror's newest messages, and has stored none since. */
function hasSkippedMessagesOf({ state: origin }: StreamInfo, { state: mirror }: StreamInfo): boolean {
  return (
    origin.messages > 0 && origin.lastSeq >= mirror.lastSeq && Date.parse(origin.lastTime) < Date.parse(mirror.lastTime)
  );
}

/** Collects the information needed to promote a mirror, using an existing connection and stream listing. */
export async function readMirrorStatus(api: JetStreamApi, stream: string, listing: StreamListing): Promise<SeenMirror> {
  const readAt = Date.now();
  const { info, lag, hearsOrigin, subjects: messageSubjects } = await readMirrorState(api, stream);
  const { mirror } = info.config;
  if (mirror === undefined) {
    const text = `Stream ${stream} is not a mirror. Specify a mirror of the lost stream.`;
    throw new BackupError('invalidOption', text, { option: 'stream' });
  }
  const origin = textOf(mirror['name']);
  const isExternal = mirror['external'] !== undefined;
  // An origin that is kept offline because its server is too old for it has not lost any data.
  const isKeptOffline = !isExternal && listing.keptOffline?.[origin] !== undefined;
  const isLost = !isExternal && !isKeptOffline && listing.missing.includes(origin);
  // The listing can include the configuration of a stream even if none of its servers responds.
  const originInfo = isExternal ? undefined : assignedStreamsOf(listing).find(({ config }) => config.name === origin);
  const otherStreams = await indexAccountStreamsExcept(listing, isExternal ? [] : [origin]);
  const isReset =
    originInfo !== undefined &&
    (hasRestartedBehindMirror(contentsOf(originInfo), contentsOf(info), readAt) ||
      hasSkippedMessagesOf(originInfo, info));
  const isSubjectInUse = (subject: string) =>
    otherStreams.overlapWith({ name: stream, subjects: [subject] }) !== undefined;
  const bucket = bucketOf(findUsableBucketName({ name: stream, origin, mirror }) ?? '');
  const originSubjects = bucket === undefined ? (originInfo?.config.subjects ?? []) : bucketSubjectsOf(bucket);
  return {
    name: stream,
    serverVersion: api.rules.version,
    origin,
    originIs: isExternal
      ? 'elsewhere'
      : isLost
        ? 'lost'
        : isReset && !isKeptOffline
          ? 'reset'
          : isKeptOffline || originInfo !== undefined
            ? 'there'
            : 'gone',
    ...(isExternal ? { hearsOrigin } : {}),
    lag,
    lastSeq: String(info.state.lastSeq),
    mirror,
    isDirect: info.config['mirror_direct'] === true,
    subjects: originSubjects.length > 0 ? originSubjects : await inferSubjects(messageSubjects, isSubjectInUse),
    subjectsAreKnown: originSubjects.length > 0,
  };
}

/** Returns the account's streams, excluding those in `names`. */
export async function indexAccountStreamsExcept(
  listing: StreamListing,
  names: readonly string[],
): Promise<AccountStreams> {
  return await AccountStreams.fromStreams(
    assignedStreamsOf(listing).flatMap(({ config }) => (names.includes(config.name) ? [] : [config])),
  );
}
