import type { CancellationToken, Disposable } from 'vscode';
import { BackupMessages, type MessagePage, type MessageQuery } from '../../../engine';
import { t } from '../../ui/l10n';
import { withWaiting } from '../../ui/progress';
import type { MessageOrigin } from '../documents/messagePages';
import type { ContextAccess } from './contextAccess';
import type { Runner } from './runner';

/** Reads pages of messages from servers and backups while showing progress. */
export class MessageReading implements Disposable {
  private readonly backups: BackupMessages;

  constructor(
    private readonly access: ContextAccess,
    private readonly runner: Runner,
    workerFile: string,
  ) {
    this.backups = new BackupMessages(workerFile);
  }

  /**
   * Reads one page of messages.
   *
   * @param token Cancels reading from a backup.
   * @throws BackupError if the messages cannot be read.
   */
  async read(of: MessageOrigin, query: MessageQuery, token?: CancellationToken): Promise<MessagePage> {
    const title = t('Reading messages from {0}', of.stream);
    if ('context' in of) return await withWaiting(title, this.access.readMessages(of.context, of.stream, query));
    return (await this.runner.run(title, (signal) => this.backups.read(of, query, signal), token)).page;
  }

  dispose(): void {
    void this.backups.dispose();
  }
}
