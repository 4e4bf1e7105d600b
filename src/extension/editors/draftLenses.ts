import { CodeLens, languages, Range, type Disposable } from 'vscode';
import { commandId, uriSchemes, type CommandTarget } from '../ids';
import type { Drafts } from '../services/documents/drafts';

/** Command argument for a draft. It is a class so that it can be distinguished from an options object. */
class DraftTarget implements CommandTarget {
  constructor(readonly draft: string) {}
}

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
          arguments: [new DraftTarget(uri.toString())],
        };
        return [new CodeLens(new Range(0, 0, 0, 0), command)];
      },
    },
  );
}
