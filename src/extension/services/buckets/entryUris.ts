import { Uri } from 'vscode';
import { bucketOf, escapeInvisible, isObject, parseJson, streamNameOf } from '../../../engine/helpers';
import { uriSchemes, type EntryTarget } from '../../ids';
import { shortenEntryName } from '../../ui/describeEntry';
import { t } from '../../ui/l10n';

/**
 * Creates the URI of an entry's document. The query identifies the entry. The path is only a label, and never ends with
 * the name, so that an object's name cannot select an editor or a language. It omits `force`, because that consent
 * must not apply to later automatic reads.
 */
export function createEntryUri({ bucket, name, source, context, revision }: EntryTarget): Uri {
  const stream = streamNameOf(bucket);
  const version = revision === undefined ? t('backup') : t('backup, revision {0}', revision);
  const label = `${shortenEntryName(name)} (${source === undefined ? escapeInvisible(context) : version})`;
  // The menus in `package.json` match the first segment.
  const path = `/${source === undefined ? 'server' : 'backup'}/${stream}/${label.replaceAll(/[/\\]/g, '∕')}`;
  const query = JSON.stringify({ stream, name, source, context, revision: revision?.toString() });
  return Uri.from({ scheme: uriSchemes.entry, path, query });
}

/** Parses a URI created by {@link createEntryUri}. Returns undefined for any other URI. */
export function parseEntryUri({ scheme, query }: Uri): EntryTarget | undefined {
  const { stream, name, source, context, revision } = scheme === uriSchemes.entry ? parseQuery(query) : {};
  const bucket = typeof stream === 'string' ? bucketOf(stream) : undefined;
  if (bucket === undefined || typeof name !== 'string') return undefined;
  const entry = {
    bucket,
    name,
    ...(typeof revision === 'string' && /^\d+$/.test(revision) && { revision: BigInt(revision) }),
  };
  if (typeof source === 'string') return { ...entry, source, ...(typeof context === 'string' && { context }) };
  return typeof context === 'string' ? { ...entry, context } : undefined;
}

function parseQuery(query: string): Record<string, unknown> {
  try {
    const value = parseJson(query);
    return isObject(value) ? value : {};
  } catch {
    return {};
  }
}
