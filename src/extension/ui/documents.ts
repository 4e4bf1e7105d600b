import { workspace, type Disposable, type TextDocumentContentProvider } from 'vscode';
import { redact } from '../../engine/helpers';

/**
 * Registers a provider of read-only documents. A configuration is shown unchanged, because it is compared with files
 * and users copy from it. Any other text, such as an error message, has its secrets redacted.
 *
 * @param content `asStored` disables redaction, for documents in which the user asked to see the stored data.
 */
export function registerDocumentProvider(
  scheme: string,
  provider: TextDocumentContentProvider,
  content?: 'asStored',
): Disposable {
  return workspace.registerTextDocumentContentProvider(scheme, {
    ...(provider.onDidChange === undefined ? {} : { onDidChange: provider.onDidChange }),
    provideTextDocumentContent: async (uri, token) => {
      const text = await provider.provideTextDocumentContent(uri, token);
      return typeof text !== 'string' || content === 'asStored' || text.startsWith('{') ? text : redact(text);
    },
  });
}
