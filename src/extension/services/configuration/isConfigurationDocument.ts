import { basename } from 'node:path';
import { languages, type TextDocument } from 'vscode';
import { detectConfigurationKind, looksLikeConfiguration } from '../../../engine';
import { uriSchemes } from '../../ids';
import type { ConfigurationFolders } from './configurationFolders';

/** Selector for all documents that can be a configuration, because its file can have any name. */
export const jsonSelector = [{ language: 'json' }, { language: 'jsonc' }, { scheme: uriSchemes.draft }];

/** Selector for the files with a default name, on disk and in Git, and for the extension's own documents. */
const knownSelector = [
  { pattern: '**/stream_*.json' },
  ...[uriSchemes.live, uriSchemes.backup, uriSchemes.draft].map((scheme) => ({ scheme })),
  { scheme: uriSchemes.plan, language: 'json' },
];

/** Maximum number of characters that are examined, so that a large data file does not block the thread. */
const maxLength = 256 * 1024;

/** Returns whether a JSON document is a stream or consumer configuration, judging by its name or its folder. */
export function isConfigurationDocument(document: TextDocument, folders: ConfigurationFolders): boolean {
  return languages.match(knownSelector, document) > 0 || isUserNamedConfiguration(document, folders);
}

/**
 * Returns whether a document is a configuration with a name such as `orders.json`, in a configuration folder.
 *
 * @param isMatch Judges the text.
 */
export function isUserNamedConfiguration(
  document: TextDocument,
  folders: ConfigurationFolders,
  isMatch = looksLikeConfiguration,
): boolean {
  if (languages.match(jsonSelector, document) === 0 || languages.match(knownSelector, document) > 0) return false;
  return folders.findRoot(document.fileName) !== undefined && resemblesConfiguration(document, isMatch);
}

/** Returns whether a document is a JSON file on disk whose text was meant as a configuration. */
export function resemblesConfiguration(document: TextDocument, isMatch = looksLikeConfiguration): boolean {
  const name = basename(document.fileName);
  if (document.uri.scheme !== 'file' || !/^[^.]+$|\.(json|conf|config|cfg)$/i.test(name)) return false;
  const text = document.getText();
  // A server's own configuration has such a name too.
  if (!/\.json$/i.test(name) && !/^\s*\{\s*"/.test(text)) return false;
  return text.length <= maxLength && isMatch(text);
}

/** Returns whether a text is a configuration, or is so short that it may still become one. */
export function mayBecomeConfiguration(text: string): boolean {
  const hasOtherField = /"(?!(name|description|stream_name|stream|config)")[^"\n]*"\s*:/.test(text);
  return !hasOtherField || looksLikeConfiguration(text) || detectConfigurationKind(text) !== undefined;
}
