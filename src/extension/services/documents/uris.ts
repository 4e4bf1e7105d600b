import { posix } from 'node:path';
import { Uri } from 'vscode';
import { configurationFileName } from '../../../engine';
import { tryParseJson } from '../../../engine/helpers';
import { uriSchemes } from '../../ids';
import { t } from '../../ui/l10n';

/** Identifies the configuration of a stream or consumer on a server. */
export interface LiveConfiguration {
  context: string;
  stream: string;
  consumer?: string;
  /** Set if the document is human-readable text that includes the state, instead of JSON. */
  inWords?: true;
  /**
   * The configuration document whose JSON formatting this document copies. If omitted, the canonical formatting is
   * used.
   */
  form?: Uri;
}

/** Identifies a stream or consumer configuration inside a backup, such as in a set's manifest or an archive. */
export interface BackupConfiguration {
  /** Absolute path of any file or folder that contains configuration. */
  source: string;
  stream: string;
  consumer?: string;
  form?: Uri;
}

/**
 * Creates the URI of a live configuration document.
 *
 * @param side Name of this side of a diff, such as `live in prod`. It also appears as the document's folder.
 * @param name Name of the file that the document is compared with. Default: derived from `form` or from the stream and
 * consumer names.
 */
export function liveUri(live: LiveConfiguration, side = t('live in {0}', live.context), name?: string): Uri {
  return toUri(uriSchemes.live, side, name, live);
}

/**
 * Creates the URI of a document with the human-readable details of a stream or consumer. The extension manifest assigns
 * its language based on this path.
 */
export function informationUri(live: Omit<LiveConfiguration, 'form' | 'inWords'>): Uri {
  const { stream, consumer } = live;
  const target = consumer === undefined ? t('Stream {0}', stream) : t('Consumer {0} of {1}', consumer, stream);
  // Not translated: the extension manifest matches the document by these words. Slashes in a name are replaced, because
  // they would be interpreted as folder separators.
  return liveUri(
    { ...live, inWords: true },
    `live in ${live.context}`,
    `Information for ${target.replaceAll('/', '∕')}`,
  );
}

export function backupUri(backup: BackupConfiguration, side: string, name?: string): Uri {
  return toUri(uriSchemes.backup, side, name, backup);
}

/** Creates the URI of an empty document, for the side of a diff on which the configuration does not exist. */
export function emptyDocumentUri(side: string, name: string): Uri {
  return Uri.from({ scheme: uriSchemes.backup, path: posix.join('/', side, name) });
}

/**
 * Returns the document's URI with the path of `other`, unless the document is a file. The content is unaffected,
 * because the query determines it. The multi-diff editor would show two sides with different paths as a renamed file.
 */
export function withPathOf(other: Uri | undefined, document: Uri): Uri {
  return other === undefined || document.scheme === 'file' ? document : document.with({ path: other.path });
}

/** Parses a URI created by {@link liveUri}. Returns undefined for any other URI. */
export function readLiveUri({ query }: Uri): LiveConfiguration | undefined {
  const { context, ...rest } = parseQuery(query);
  return typeof context === 'string' && isUriTarget(rest) ? withParsedFormUri({ context, ...rest }) : undefined;
}

/** Parses a URI created by {@link backupUri}. Returns undefined for any other URI. */
export function readBackupUri({ query }: Uri): BackupConfiguration | undefined {
  const { source, ...rest } = parseQuery(query);
  return typeof source === 'string' && isUriTarget(rest) ? withParsedFormUri({ source, ...rest }) : undefined;
}

type UriTarget = { stream: string; consumer?: string; inWords?: true; form?: unknown };

function toUri(
  scheme: string,
  side: string,
  name: string | undefined,
  target: Omit<UriTarget, 'form'> & { form?: Uri },
): Uri {
  const file =
    name ?? (target.form && posix.basename(target.form.path)) ?? configurationFileName(target.stream, target.consumer);
  // A slash in a user-provided name would be interpreted as a folder separator.
  const path = posix.join('/', side.replaceAll('/', '∕'), file);
  return Uri.from({ scheme, path, query: JSON.stringify({ ...target, form: target.form?.toString() }) });
}

export function parseQuery(query: string): Record<string, unknown> {
  const value = tryParseJson(query);
  return typeof value === 'object' && value !== null ? { ...value } : {};
}

function isUriTarget(value: object): value is UriTarget {
  const { stream, consumer } = value as Record<string, unknown>;
  return typeof stream === 'string' && (consumer === undefined || typeof consumer === 'string');
}

function withParsedFormUri<T extends UriTarget>({ form, ...rest }: T): Omit<T, 'form'> & { form?: Uri } {
  return { ...rest, ...(typeof form === 'string' ? { form: Uri.parse(form, true) } : {}) };
}
