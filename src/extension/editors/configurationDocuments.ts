import { Disposable } from 'vscode';
import { uriSchemes } from '../ids';
import type { BackupDocuments } from '../services/documents/backupDocuments';
import type { LiveDocuments } from '../services/documents/liveDocuments';
import { provideDocuments } from '../ui/documents';

/** Registers the providers that show live and backed-up configurations as read-only documents. */
export function registerConfigurationDocuments(live: LiveDocuments, backups: BackupDocuments): Disposable {
  return Disposable.from(
    provideDocuments(uriSchemes.live, {
      onDidChange: live.onDidChange,
      provideTextDocumentContent: (uri) => live.textOf(uri),
    }),
    provideDocuments(uriSchemes.backup, {
      provideTextDocumentContent: (uri) => backups.textOf(uri),
    }),
  );
}
