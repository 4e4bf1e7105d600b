import { Disposable } from 'vscode';
import { uriSchemes } from '../../ids';
import type { BackupDocuments } from '../../services/documents/backupDocuments';
import type { LiveDocuments } from '../../services/documents/liveDocuments';
import { registerDocumentProvider } from '../../ui/documents';

/** Registers the providers that show live and backed-up configurations as read-only documents. */
export function registerConfigurationDocuments(live: LiveDocuments, backups: BackupDocuments): Disposable {
  return Disposable.from(
    registerDocumentProvider(uriSchemes.live, {
      onDidChange: live.onDidChange,
      provideTextDocumentContent: (uri) => live.textOf(uri),
    }),
    registerDocumentProvider(uriSchemes.backup, {
      provideTextDocumentContent: (uri) => backups.textOf(uri),
    }),
  );
}
