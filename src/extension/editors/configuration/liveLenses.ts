import { existsSync } from 'node:fs';
import {
  CodeLens,
  EventEmitter,
  languages,
  Range,
  Uri,
  type Command,
  type Disposable,
  type TextDocument,
} from 'vscode';
import { detectConfigurationKind } from '../../../engine';
import { commandId, uriSchemes } from '../../ids';
import type { DriftTracker } from '../../services/configuration/drift';
import { Disposables } from '../../services/disposables';
import { readLiveUri, type LiveConfiguration } from '../../services/documents/uris';
import { createCommandTarget } from '../../ui/commandTarget';
import { t } from '../../ui/l10n';

/** Registers the CodeLens that leads from a stream's read-only live configuration to a file that the user can edit. */
export function registerLiveLenses(drift: DriftTracker): Disposable {
  const owned = new Disposables();
  const changes = owned.add(new EventEmitter<void>());
  owned.add(drift.onDidChange(() => changes.fire()));
  owned.add(
    languages.registerCodeLensProvider(
      { scheme: uriSchemes.live },
      { onDidChangeCodeLenses: changes.event, provideCodeLenses: (document) => buildLenses(document, drift) },
    ),
  );
  return owned;
}

function buildLenses(document: TextDocument, drift: DriftTracker): CodeLens[] {
  const live = readLiveUri(document.uri);
  // A document with a `form` is one side of a diff, and a deleted or unreadable stream has no configuration to export.
  if (live === undefined || live.form !== undefined || detectConfigurationKind(document.getText()) !== 'stream')
    return [];
  return [new CodeLens(new Range(0, 0, 0, 0), createEditCommand(live, drift))];
}

function createEditCommand({ context, stream }: LiveConfiguration, drift: DriftTracker): Command {
  const file = drift.findStreamFile(context, stream);
  // The tracker does not notice a deleted file while the Contexts view is hidden.
  if (file !== undefined && existsSync(file))
    return { title: t('Open File to Edit'), command: 'vscode.open', arguments: [Uri.file(file)] };
  return {
    title: t('Export as File to Edit…'),
    command: commandId('backupConfiguration'),
    arguments: [createCommandTarget({ context, stream, streamToEdit: stream })],
  };
}
