import { isBackupError } from '../../../errors';
import type { StreamInfo } from '../../../model';
import type { JetStreamApi } from '../../../nats/api/jetstreamApi';
import { canReadMessages } from '../../../nats/api/leafNodeLimits';
import { orDenial } from '../../../nats/api/orDenial';
import { readNextMessage } from '../../../nats/messages/storedMessages';

const maxInspectedMessages = 100;

/** Sequences of the first new messages that roll up the whole stream, and one subject. */
export interface Rollups {
  all?: bigint;
  subject?: bigint;
}

/**
 * Finds the messages after `lastSeq` that roll up older messages, such as the message of a schedule with
 * `Nats-Schedule-Rollup`. Returns undefined if there is none, or if messages cannot be read.
 */
export async function findRollup(api: JetStreamApi, info: StreamInfo, lastSeq: bigint): Promise<Rollups | undefined> {
  const { config } = info;
  if (config['allow_rollup_hdrs'] !== true || !(await canReadMessages(api, info))) return undefined;
  let seq = lastSeq;
  let found: Rollups | undefined;
  for (let count = 0; count < maxInspectedMessages; count++) {
    const message = await orDenial(readNextMessage(api, config.name, seq + 1n, '>', 0));
    if (message === undefined || isBackupError(message)) break;
    seq = message.seq;
    // The server ignores the letter case of the value.
    const scope = message.headers.find(([name]) => name === 'Nats-Rollup')?.[1].toLowerCase();
    if (scope === 'all') return { ...found, all: seq };
    if (scope === 'sub') found ??= { subject: seq };
  }
  return found;
}
