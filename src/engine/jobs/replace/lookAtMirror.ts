import { likelySubjects } from '../../config/names/likelySubjects';
import { AccountStreams } from '../../config/verdict/server/accountStreams';
import { BackupError } from '../../errors';
import type { ConnectionSettings, StreamListing } from '../../model';
import { JetStreamApi } from '../../nats/api/jetstreamApi';
import { readMirror } from '../../nats/api/mirrorState';
import { textOf } from '../../nats/api/replies';
import type { RunEvent } from '../../progress';
import type { SeenMirror } from '../../recoveryResults';
import { knownServer, type KnownServer } from '../run/knownServer';
import { runEvents } from '../run/runEvents';
import { ServerWatch } from '../run/serverWatch';
import { assigned } from '../run/unanswered';

export interface MirrorRequest {
  settings: ConnectionSettings;
  /** The mirror. */
  stream: string;
}

/** A mirror, and the server on which it was inspected. */
export type MirrorOnServer = SeenMirror & { server?: KnownServer };

/**
 * Finds out what has to be known before a mirror takes the place of its origin. Nothing is changed.
 *
 * @throws BackupError `invalidOption` where the stream is no mirror, and why it cannot be read
 */
export function lookAtMirror(
  request: MirrorRequest,
  signal: AbortSignal,
): AsyncGenerator<RunEvent<MirrorOnServer>, void> {
  return runEvents(async () => {
    const watch = await ServerWatch.connect(request, signal);
    try {
      const api = await JetStreamApi.open(watch.connection);
      const listing = await api.listStreams();
      return { ...(await seeMirror(api, request.stream, listing)), server: knownServer(api, assigned(listing)) };
    } finally {
      await watch.close();
    }
  });
}

/** The same on a connection that is there. */
export async function seeMirror(api: JetStreamApi, stream: string, listing: StreamListing): Promise<SeenMirror> {
  const { info, lag, hearsOrigin, subjects: ofMessages } = await readMirror(api, stream);
  const { mirror } = info.config;
  if (mirror === undefined) {
    const text = `Stream ${stream} is no mirror. Name one that copies the stream that is lost.`;
    throw new BackupError('invalidOption', text, { option: 'stream' });
  }
  const origin = textOf(mirror['name']);
  const isElsewhere = mirror['external'] !== undefined;
  // One that is kept offline by a server that is too old for it has lost nothing.
  const isKept = !isElsewhere && listing.keptOffline?.[origin] !== undefined;
  const isLost = !isElsewhere && !isKept && listing.missing.includes(origin);
  // A listing may have the configuration also of one that nobody answers for.
  const live = isElsewhere ? undefined : assigned(listing).find(({ config }) => config.name === origin);
  const others = await streamsBeside(listing, isElsewhere ? [] : [origin]);
  const isTaken = (subject: string) => others.overlapWith({ name: stream, subjects: [subject] }) !== undefined;
  const known = live?.config.subjects ?? [];
  return {
    name: stream,
    serverVersion: api.rules.version,
    origin,
    originIs: isElsewhere ? 'elsewhere' : isLost ? 'lost' : isKept || live !== undefined ? 'there' : 'gone',
    ...(isElsewhere ? { hearsOrigin } : {}),
    lag,
    lastSeq: String(info.state.lastSeq),
    mirror,
    isDirect: info.config['mirror_direct'] === true,
    subjects: known.length > 0 ? known : await likelySubjects(ofMessages, isTaken),
    subjectsAreKnown: known.length > 0,
  };
}

/** The streams of an account but these. */
export async function streamsBeside(listing: StreamListing, names: readonly string[]): Promise<AccountStreams> {
  return await AccountStreams.ofMany(
    assigned(listing).flatMap(({ config }) => (names.includes(config.name) ? [] : [config])),
  );
}
