import { CodeLens, EventEmitter, languages, Range, type Disposable } from 'vscode';
import type { RunbookCommand, RunbookTarget } from '../../engine';
import { commandId, uriSchemes, type CommandTarget } from '../ids';
import { Disposables } from '../services/disposables';
import type { Runbooks } from '../services/recovery/runbooks';
import { registerDocumentProvider } from '../ui/documents';
import { t } from '../ui/l10n';
import { sanitizeLine, escapeIcons } from '../ui/sanitize';
import { formatLensTitle, renderRunbook } from './runbookText';

/** Command argument for the target of a step. It is a class so that it can be distinguished from an options object. */
class StepTarget implements CommandTarget {
  declare readonly context?: string;
  declare readonly stream?: string;
  declare readonly source?: string;
  declare readonly server?: string;

  constructor(target: RunbookTarget, context: string | undefined) {
    Object.assign(this, target, context === undefined ? {} : { context });
  }
}

/** Registers the provider that shows runbooks as read-only text, with each step's commands as CodeLenses above it. */
export function registerRunbookPages(runbooks: Runbooks): Disposable {
  const owned = new Disposables();
  const changes = owned.add(new EventEmitter<void>());
  owned.add(runbooks.onDidChange(() => changes.fire()));
  owned.add(
    registerDocumentProvider(uriSchemes.runbook, {
      onDidChange: runbooks.onDidChange,
      provideTextDocumentContent: (uri) => {
        const page = runbooks.find(uri);
        if (page === undefined) return t('This runbook is from a previous window.');
        return renderRunbook(page).lines.join('\n');
      },
    }),
  );
  owned.add(
    languages.registerCodeLensProvider(
      { scheme: uriSchemes.runbook },
      {
        onDidChangeCodeLenses: changes.event,
        provideCodeLenses: ({ uri }) => {
          const page = runbooks.find(uri);
          if (page === undefined) return [createReopenLens(uri.query)];
          return renderRunbook(page).lenses.map(({ line, command }) => createCommandLens(line, command, page.context));
        },
      },
    ),
  );
  return owned;
}

/**
 * Builds the CodeLens for a command. The targets are passed like a multi-selection in a tree, so that the command
 * handles all of them in one run.
 */
function createCommandLens(line: number, command: RunbookCommand, context: string): CodeLens {
  const targets = command.targets.map((target) => new StepTarget(target, command.elsewhere ? undefined : context));
  return new CodeLens(new Range(line, 0, line, 0), {
    title: escapeIcons(sanitizeLine(formatLensTitle(command))),
    command: commandId(command.id),
    arguments: [targets[0], targets],
  });
}

function createReopenLens(context: string): CodeLens {
  const title = escapeIcons(sanitizeLine(t('Open the Runbook for {0}', context)));
  const target = new StepTarget({}, context);
  return new CodeLens(new Range(0, 0, 0, 0), { title, command: commandId('openRunbook'), arguments: [target] });
}
