/** What is shown of the messages of a stream, live or in a backup. Everything here can cross a thread. */

/** A message as it is stored. */
export interface StoredMessage {
  seq: bigint;
  /** RFC 3339, to the nanosecond. */
  time: string;
  subject: string;
  /** In their order, as they were sent; one name may be there several times. */
  headers: [name: string, value: string][];
  /** The first {@link shownOfBody} bytes at most. */
  body: Uint8Array;
  /** Of the whole body, in bytes. */
  bodySize: number;
}

/** Of a longer body only so much is read into a page, in bytes. */
export const mostShownOfBody = 64 * 1024;

/** The same in a page of so many messages: more than 20 share what 20 may have. */
export function shownOfBody(limit: number): number {
  return Math.floor(mostShownOfBody * Math.min(1, 20 / limit));
}

/** Which messages are asked for: those before a sequence, or from a place on; of all of them the last ones. */
export interface MessageQuery {
  /** A subject, with `*` and `>` for any; every subject without it. */
  subject?: string;
  /** Only messages with a lower sequence, and of these the last. */
  before?: bigint;
  /** Only messages from this sequence on, and of these the first. */
  from?: bigint;
  /** Only messages from this time on (RFC 3339), and of these the first. */
  since?: string;
  /** Messages at most, from 1. */
  limit: number;
}

/** Messages that follow each other among those that match. */
export interface MessagePage {
  /** By sequence, the lowest first. */
  messages: StoredMessage[];
  /** Whether a message that matches is before the first of them, and one after the last. */
  hasOlder: boolean;
  hasNewer: boolean;
  /** Of an archive that does not tell all that limits had removed: such messages may be among these. */
  mayHaveRemoved?: boolean;
}
