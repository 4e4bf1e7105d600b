/** Types for browsing the messages of a live or backed-up stream. Every value here can be passed between threads. */

/** A stored message. */
export interface StoredMessage {
  seq: bigint;
  /** Timestamp (RFC 3339) with nanosecond precision. */
  time: string;
  subject: string;
  /** Headers in the order in which they were sent. A name can occur more than once. */
  headers: [name: string, value: string][];
  /** Message body, truncated to {@link shownOfBody} bytes. */
  body: Uint8Array;
  /** Size of the complete body, in bytes. */
  bodySize: number;
}

/** Maximum number of bytes of a message body that a page includes. */
export const mostShownOfBody = 64 * 1024;

/**
 * Returns the maximum body bytes per message for a page of `limit` messages. Larger pages share the total allowed for
 * 20 messages.
 */
export function shownOfBody(limit: number): number {
  return Math.floor(mostShownOfBody * Math.min(1, 20 / limit));
}

/**
 * A query for messages before a sequence, or starting at a sequence or time. Without a position, it selects the latest
 * messages.
 */
export interface MessageQuery {
  /** Subject filter, which may contain the wildcards `*` and `>`. Default: all subjects. */
  subject?: string;
  /** Exclusive upper bound. Selects the last messages before this sequence. */
  before?: bigint;
  /** Inclusive lower bound. Selects the first messages starting at this sequence. */
  from?: bigint;
  /** Start time (RFC 3339). Selects the first messages at or after this time. */
  since?: string;
  /** Whether to read live messages even if a large one could close a leaf node connection. Default: false. */
  force?: boolean;
  /** Maximum number of messages, at least 1. */
  limit: number;
}

/** A page of consecutive matching messages. */
export interface MessagePage {
  /** Messages in ascending sequence order. */
  messages: StoredMessage[];
  /** Whether matching messages exist before the page and after it, respectively. */
  hasOlder: boolean;
  hasNewer: boolean;
  /**
   * True if the page may include messages that limits had removed, because the archive does not record every removal.
   */
  mayHaveRemoved?: boolean;
}

/** The result of writing the messages of a backup as JSON Lines. */
export interface MessageExport {
  stream: string;
  messages: number;
  /** Size of the output. */
  bytes: number;
  /** Whether the output may include messages that the server had deleted. */
  mayHaveRemoved: boolean;
}
