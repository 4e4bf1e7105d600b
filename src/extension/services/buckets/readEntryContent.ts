import { subtle } from 'node:crypto';
import { isBackupError, type BucketEntry } from '../../../engine';
import type { EntryTarget } from '../../ids';
import type { Buckets, ReadOptions } from './buckets';

/** Maximum size in bytes of text that a document shows. Sending more to the editor would block the extension host. */
const maxShownTextBytes = 4 * 1024 * 1024;

/** Maximum number of bytes of binary content that a document shows. */
const maxShownBinaryBytes = 64 * 1024;

/** The content of an entry, as far as a document can show it. `digest` identifies all of the content. */
export type EntryContent =
  | { kind: 'text'; entry: BucketEntry; digest: string; text: string }
  | { kind: 'binary'; entry: BucketEntry; digest: string; size: number; firstBytes: Uint8Array }
  | { kind: 'large'; entry: BucketEntry; digest: string | undefined; size: number }
  | { kind: 'missing'; reason: string };

/** Reads an entry for display. @throws BackupError unless the only problem is that it is missing or too large. */
export async function readEntryContent(
  buckets: Buckets,
  target: EntryTarget,
  options: ReadOptions,
): Promise<EntryContent> {
  try {
    const { entry, value } = await buckets.read(target, options);
    const digest = await computeDigest(value);
    const size = value.length;
    if (size > maxShownTextBytes) return { kind: 'large', entry, digest, size };
    const text = decodeEntryText(value);
    if (text !== undefined) return { kind: 'text', entry, digest, text };
    return { kind: 'binary', entry, digest, size, firstBytes: Uint8Array.from(value.subarray(0, maxShownBinaryBytes)) };
  } catch (error) {
    if (!isBackupError(error)) throw error;
    if (error.code === 'entryNotFound') return { kind: 'missing', reason: error.message };
    const entry = error.code === 'limitExceeded' ? await buckets.find(target, options) : undefined;
    const isRequested = entry !== undefined && (target.revision ?? entry.revision) === entry.revision;
    if (!isRequested || entry.link !== undefined) throw error;
    return { kind: 'large', entry, digest: entry.digest, size: entry.size };
  }
}

/** Decodes UTF-8 text. Returns undefined for anything else, and for control characters that suggest binary data. */
export function decodeEntryText(value: Uint8Array): string | undefined {
  try {
    const text = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(value);
    // eslint-disable-next-line no-control-regex -- Protocol Buffers are often valid UTF-8
    return /[\0-\x08\x0e-\x1a]/.test(text) ? undefined : text;
  } catch {
    return undefined;
  }
}

/** Computes a digest in the format of object metadata, off the extension host's thread. */
async function computeDigest(value: Uint8Array): Promise<string> {
  return `SHA-256=${Buffer.from(await subtle.digest('SHA-256', value)).toString('base64url')}=`;
}
