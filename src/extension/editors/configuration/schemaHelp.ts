import { Disposable, languages, workspace, type TextDocument } from 'vscode';
import type { ConfigurationFolders } from '../../services/configuration/configurationFolders';
import {
  isUserNamedConfiguration,
  jsonSelector,
  mayBecomeConfiguration,
} from '../../services/configuration/isConfigurationDocument';
import { t } from '../../ui/l10n';
import type { Log } from '../../ui/log';
import type { SchemaService } from './schemaService';

/**
 * Registers diagnostics, field descriptions and completions for files such as `orders.json` in a configuration folder.
 * VS Code provides them for `stream_*.json`, but it attaches an extension's schemas only to fixed file name patterns.
 *
 * @param schemaFolder Absolute path of the folder with the JSON schemas.
 */
export function registerSchemaHelp(folders: ConfigurationFolders, schemaFolder: string, log: Log): Disposable {
  const diagnostics = languages.createDiagnosticCollection('jetstream');
  let loading: Promise<SchemaService> | undefined;
  const findService = async (document: TextDocument, isMatch?: (text: string) => boolean) => {
    if (!isUserNamedConfiguration(document, folders, isMatch)) return undefined;
    loading ??= import('./schemaService.js').then((module) => module.SchemaService.load(schemaFolder));
    return await loading;
  };
  const validate = async (document: TextDocument) => {
    const { version, uri } = document;
    try {
      const found = await (await findService(document))?.validate(document);
      const isCurrent = !document.isClosed && document.version === version;
      if (isCurrent && (found !== undefined || diagnostics.has(uri))) diagnostics.set(uri, found);
    } catch (error) {
      log.error(t('validating {0}', document.fileName), error);
    }
  };
  const validateAll = () => {
    for (const document of workspace.textDocuments) void validate(document);
  };
  validateAll();
  return Disposable.from(
    diagnostics,
    folders.onDidChange(validateAll),
    workspace.onDidOpenTextDocument(validate),
    workspace.onDidChangeTextDocument(({ document }) => validate(document)),
    workspace.onDidCloseTextDocument(({ uri }) => diagnostics.delete(uri)),
    languages.registerHoverProvider(jsonSelector, {
      provideHover: async (document, position) => await (await findService(document))?.describe(document, position),
    }),
    languages.registerCompletionItemProvider(
      jsonSelector,
      {
        provideCompletionItems: async (document, position) =>
          await (await findService(document, mayBecomeConfiguration))?.complete(document, position),
      },
      '"',
      ':',
    ),
  );
}
