import { isBackupError } from '../../errors';
import type { StreamInfo } from '../../model';
import { apiRequest } from './apiRequest';
import type { JetStreamApi } from './jetstreamApi';
import { safeReplyBytes } from './leafNodeLimits';
import { listOf, numberOf, objectOf, toStreamInfo } from './replies';
import { countMessagesBySubject, readSubjectPage } from './streamDetails';

/**
 * Inactivity in nanoseconds after which a mirror's origin stream counts as unreachable. An online origin sends a
 * heartbeat twice per second, even without messages.
 */
const originTimeoutNs = 5e9;

/** A stream's mirror status and the subjects of its messages. */
interface MirrorState {
  info: StreamInfo;
  /** Number of messages that the mirror knows about but has not received. */
  lag: number;
  /** Whether the origin was active within the last few seconds. */
  hearsOrigin: boolean;
  /**
   * Subjects of the stream's messages. The list is incomplete if there are more than 100,000, and empty if there are too
   * many to request across a leaf node connection.
   */
  subjects: string[];
}

/**
 * Reads a mirror's stream info, lag and stored subjects, and whether its origin is reachable.
 *
 * @throws BackupError as `apiRequest`
 */
export async function readMirrorState(api: JetStreamApi, stream: string): Promise<MirrorState> {
  const operation = `Reading stream ${stream}`;
  const reply = await apiRequest(api.connection, ['STREAM', 'INFO', stream], operation, undefined, 30_000);
  const info = toStreamInfo(reply);
  const mirror = objectOf(reply['mirror']);
  const inactiveNs = numberOf(mirror['active']);
  return {
    info,
    lag: numberOf(mirror['lag']),
    // The value is negative if the mirror has never reached its origin.
    hearsOrigin: inactiveNs > 0 && inactiveNs < originTimeoutNs,
    subjects: await readSubjects(api, info),
  };
}

/** The connection of a mirror or sourcing stream to an origin. */
interface OriginLink {
  /** Time in milliseconds for which nothing has arrived. Infinity if the origin has not been reached. */
  silenceMs: number;
  /** Whether the follower knows of messages that it has not received. */
  isLagging: boolean;
}

/** Reads a follower's connection to an origin of its own account. @throws BackupError as `apiRequest` */
export async function readOriginLink(api: JetStreamApi, stream: string, origin: string): Promise<OriginLink> {
  const reply = await apiRequest(api.connection, ['STREAM', 'INFO', stream], `Reading stream ${stream}`);
  const links = [reply['mirror'], ...listOf(reply['sources'])]
    .map(objectOf)
    .filter((link) => link['name'] === origin && link['external'] === undefined);
  const times = links.map((link) => numberOf(link['active']) / 1e6);
  return {
    silenceMs: times.length > 0 && times.every((time) => time > 0) ? Math.max(...times) : Infinity,
    isLagging: links.some((link) => numberOf(link['lag']) > 0),
  };
}

async function readSubjects(api: JetStreamApi, info: StreamInfo): Promise<string[]> {
  if ((await safeReplyBytes(api, info)) === Infinity)
    return Object.keys((await readSubjectPage(api, info.config.name, 0)).subjects);
  try {
    return [...(await countMessagesBySubject(api, info, () => undefined)).keys()];
  } catch (error) {
    if (isBackupError(error) && error.code === 'notSupported') return [];
    throw error;
  }
}
