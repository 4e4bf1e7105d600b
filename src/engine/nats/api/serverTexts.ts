/** Recognizes failures that a server distinguishes only by their description, because they share an `err_code` or have none. */
import type { PlainError } from '../../errors';

type ServerError = Pick<PlainError, 'serverText'>;

/**
 * Errors that show a problem of the server's machine: those of the operating system as Go words them, and the
 * "storage failure" that servers up to 2.12.5 report instead if they cannot save an upload.
 */
const machineFailurePattern =
  /no space left|not enough space|quota exceeded|file too large|too many open files|cannot allocate memory|out of memory|input\/output error|read-only file system|permission denied|access is denied|storage failure|out of resources|insufficient \w+ resources/i;

export function isMachineFailure({ serverText = '' }: ServerError): boolean {
  return machineFailurePattern.test(serverText);
}

/** Returns whether a stream rejected a message because of `max_msgs`, `max_bytes` or `max_msgs_per_subject`. */
export function isStreamFull({ serverText = '' }: ServerError): boolean {
  return /maximum (messages|bytes)|message too? large/.test(serverText);
}

/**
 * Returns whether a snapshot failed because a consumer did not respond. From 2.15 on, a clustered server aborts the
 * entire snapshot in that case.
 */
export function isConsumerUnreachable({ serverText = '' }: ServerError): boolean {
  return serverText.includes('failed to get consumer state');
}

/** Returns whether the server aborted a snapshot because a consumer was deleted or expired before it was saved. */
export function isConsumerGone({ serverText = '' }: ServerError): boolean {
  return /Could not encode consumer state|couldn't load consumer/.test(serverText);
}

/** Returns whether the server aborted a snapshot at a removed block, whose file names `dirtyCloseWithRemove` has cleared. */
export function isBlockGone({ serverText = '' }: ServerError): boolean {
  return /Could not read message block .*: open : /.test(serverText);
}

/** Returns whether the server rejected a snapshot because another one of the same stream is in progress. */
export function isSnapshotInProgress({ serverText = '' }: ServerError): boolean {
  return serverText.includes('snapshot in progress');
}

/** Returns whether the server failed a V2 restore before it stored a message of the archive. */
export function isRestoreFailureBeforeMessages({ serverText = '' }: ServerError): boolean {
  return /expected sequence does not match store|failed to (add|decode|set) consumer/.test(serverText);
}

/**
 * Returns whether the server failed a V1 restore at the files of a consumer that a client was creating or deleting. The server
 * reads the consumers' folders when the stream already accepts requests, and deletes the stream if one is incomplete.
 */
export function isConsumerIncomplete({ serverText = '' }: ServerError): boolean {
  return /error restoring consumer .*(meta\.(inf|sum):|unexpected end of JSON input)/.test(serverText);
}

/** Returns whether the server aborted a restore because it could not store a chunk within 5 seconds (2.12.6+). */
export function isStalledRestore({ serverText = '' }: ServerError): boolean {
  return /read\/write on closed pipe|restore for stream .* is stalled/.test(serverText);
}

/** Returns whether a server could not create a stream because it cannot create or read the stream's files. */
export function isStoreFailure({ serverText = '' }: ServerError): boolean {
  return serverText.includes('error creating store for stream');
}

/** Returns whether a server before 2.15 rejected an archive because it expected the tar format. */
export function isUnknownArchiveFormat({ serverText = '' }: ServerError): boolean {
  return serverText.includes('archive/tar: invalid tar header');
}

/** Returns whether a cluster could not place a stream because a server has less free space than its `max_bytes`. */
export function isTooLargeToPlace({ serverText = '' }: ServerError): boolean {
  return /no suitable peers.*insufficient storage/.test(serverText);
}

/** Returns whether a cluster could not place a stream because a server has reached `max_ha_assets`, or is unknown to the meta leader. */
export function isAtAssetLimit({ serverText = '' }: ServerError): boolean {
  return /no suitable peers.*miscellaneous/.test(serverText);
}

/** Returns whether the tags of a cluster's servers are the only reason why it could not place a stream. */
export function isExcludedByTags({ serverText = '' }: ServerError): boolean {
  return (
    /no suitable peers.*\btags?\b/.test(serverText) &&
    !/peer offline|insufficient storage|miscellaneous/.test(serverText)
  );
}

/** Returns whether the server closed a connection because the user's credentials had expired. */
export function isLoginExpired({ serverText = '' }: ServerError): boolean {
  return /user authentication expired/i.test(serverText);
}

/** Returns the server's reason for keeping a stream offline. */
export function offlineReasonOf({ serverText = '' }: ServerError): string {
  return serverText.replace(/^.*?stream is offline: /s, '');
}
