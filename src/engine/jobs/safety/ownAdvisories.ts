import { effectiveSubjects, subjectsOverlap } from '../../config/names/subjects';
import { isBackupError } from '../../errors';
import type { JsonObject, StreamConfig, StreamInfo } from '../../model';
import type { JetStreamApi } from '../../nats/api/jetstreamApi';
import { safeReplyBytes } from '../../nats/api/leafNodeLimits';
import { orDenial } from '../../nats/api/orDenial';
import { objectOf, textOf } from '../../nats/api/replies';
import { clientName } from '../../nats/connection/connect';
import { readNextRawMessage } from '../../nats/messages/storedMessages';
import { tryParseJson } from '../../util/json/losslessJson';

/** Maximum number of new messages that are inspected. A safety backup causes about twenty advisories. */
const maxAdvisories = 500n;
const advisorySubjectPrefix = '$JS.EVENT.ADVISORY.';
const advisoryTypePrefix = 'io.nats.jetstream.advisory.v1.';
const readRequestPattern = /\.API\.(INFO$|(STREAM|CONSUMER)\.(INFO|LIST|NAMES|SNAPSHOT|MSG\.GET)\b)/;

/** Returns whether a stream stores the advisories that the server publishes for API requests and snapshots. */
export function storesAdvisories(config: StreamConfig): boolean {
  return listensOn(config, `${advisorySubjectPrefix}>`);
}

/** Returns whether a stream stores API requests, snapshot acknowledgments or replies. */
export function storesApiTraffic(config: StreamConfig): boolean {
  return ['$JS.API.>', '$JS.SNAPSHOT.>', '_INBOX.>'].some((subject) => listensOn(config, subject));
}

/**
 * Returns whether every message since `before` is an advisory that this product caused by reading the account, backing
 * up the stream or blocking its publishers. A stream that stores these advisories changes during every safety backup.
 * Reading an existing message causes no advisory. Returns false on 2.9, whose advisories do not name the client.
 */
export async function hasOnlyOwnAdvisories(api: JetStreamApi, info: StreamInfo, lastSeq: bigint): Promise<boolean> {
  const { config, state } = info;
  const count = lastSeq - state.lastSeq;
  if (!storesAdvisories(config) || count < 0n || count > maxAdvisories) return false;
  // An advisory contains a whole API reply, and reading a large message can close a leaf node connection.
  if ((await safeReplyBytes(api, info)) !== Infinity) return false;
  for (let seq = state.lastSeq + 1n; seq <= lastSeq; seq++) {
    const message = await orDenial(readNextRawMessage(api.connection, config.name, seq, '>'));
    if (isBackupError(message) || message?.seq !== seq) return false;
    // An advisory that an application forwards to another subject is the application's data.
    if (!message.subject.startsWith(advisorySubjectPrefix)) return false;
    if (!isOwnAdvisory(parseAdvisory(message.body), config.name)) return false;
  }
  return true;
}

function isOwnAdvisory(advisory: JsonObject, stream: string): boolean {
  const isOwnClient = textOf(objectOf(advisory['client'])['name']).startsWith(clientName);
  const subject = textOf(advisory['subject']);
  switch (advisory['type']) {
    case `${advisoryTypePrefix}api_audit`:
      return isOwnClient && (readRequestPattern.test(subject) || subject.endsWith(`.STREAM.UPDATE.${stream}`));
    case `${advisoryTypePrefix}snapshot_create`:
    case `${advisoryTypePrefix}snapshot_complete`:
      return isOwnClient;
    case `${advisoryTypePrefix}stream_action`:
      // This advisory names no client. The caller detects another client's update by comparing the configuration.
      return advisory['stream'] === stream && advisory['action'] === 'modify';
    default:
      return false;
  }
}

function parseAdvisory(body: Uint8Array): JsonObject {
  return objectOf(tryParseJson(new TextDecoder().decode(body)));
}

function listensOn(config: StreamConfig, subject: string): boolean {
  return effectiveSubjects(config).some((each) => subjectsOverlap(each, subject));
}
