import { Hover, languages, Range, type Disposable } from 'vscode';
import { findQuantityAt } from '../../../engine';
import type { ConfigurationFolders } from '../../services/configuration/configurationFolders';
import { isConfigurationDocument, jsonSelector } from '../../services/configuration/isConfigurationDocument';
import { SanitizedMarkdownString } from '../../ui/markdown';

/**
 * Registers hovers that show the durations, sizes and limits of a configuration in human-readable form, in addition to
 * the schema's description.
 */
export function registerConfigurationHovers(folders: ConfigurationFolders): Disposable {
  return languages.registerHoverProvider(jsonSelector, {
    provideHover: (document, position) => {
      if (!isConfigurationDocument(document, folders)) return undefined;
      const found = findQuantityAt(document.getText(), document.offsetAt(position));
      if (found === undefined) return undefined;
      const { meaning, offset, length } = found;
      const text = new SanitizedMarkdownString().appendMarkdown('**').appendText(meaning).appendMarkdown('**');
      const range = new Range(document.positionAt(offset), document.positionAt(offset + length));
      return new Hover(text, range);
    },
  });
}
