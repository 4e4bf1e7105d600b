import { CodeLens, languages, Range, type Disposable } from 'vscode';
import { commandId, uriSchemes } from '../ids';
import { createCommandTarget } from '../ui/commandTarget';
import type { Drafts } from '../services/documents/drafts';

/**
 * Registers the CodeLens that creates a plan from a draft, the document in which the user writes the requested changes.
 */
export function registerDraftLenses(drafts: Drafts): Disposable {
  return languages.registerCodeLensProvider(
    { scheme: uriSchemes.draft },
    {
      onDidChangeCodeLenses: drafts.onDidChange,
      provideCodeLenses: ({ uri }) => {
        const draft = drafts.find(uri);
        if (draft === undefined) return [];
        const command = {
          title: draft.title,
          command: commandId('planChange'),
          arguments: [createCommandTarget({ draft: uri.toString() })],
        };
        return [new CodeLens(new Range(0, 0, 0, 0), command)];
      },
    },
  );
}
