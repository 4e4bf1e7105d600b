import type { PlainError } from '../errors';
import type { S3Settings } from './s3Settings';
import type { ListOptions } from './storage';

/** A method of `Storage` with its arguments. `path` is always the remote one. */
export type StorageCall = { path: string } & (
  | { method: 'list'; query: Omit<ListOptions, 'signal'> }
  | { method: 'read'; maxBytes: number }
  | { method: 'write'; content: string | Uint8Array }
  | { method: 'removeAll'; names: readonly string[] }
  | { method: 'upload' | 'download'; localFile: string }
  | { method: 'stat' | 'remove' | 'removeFolder' }
);

/**
 * Messages to the storage thread. `approval` replies to `approve`, with an error if the program must not run. `endRun`
 * reports that a run was canceled or has ended, and no later call has its ID.
 */
export type ToStorageThread =
  | { type: 'call'; id: number; call: StorageCall; settings: S3Settings; runId: number | undefined }
  | { type: 'endRun'; runId: number }
  | { type: 'abort'; id: number }
  | { type: 'approval'; id: number; error?: PlainError };

export type FromStorageThread =
  | { type: 'progress'; id: number; bytes: number }
  | { type: 'done'; id: number; result: unknown }
  | { type: 'failed'; id: number; error: PlainError }
  | { type: 'approve'; id: number; command: string; path: string };
