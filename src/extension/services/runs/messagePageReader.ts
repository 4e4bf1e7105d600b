import type { CancellationToken, Disposable } from 'vscode';
import { BackupMessageReader, type MessagePage, type MessageQuery } from '../../../engine';
import { t } from '../../ui/l10n';
import { withWaitingIndicator } from '../../ui/progress';
import type { MessageOrigin } from '../documents/messagePages';
import type { ContextAccess } from './contextAccess';
import type { Runner } from './runner';

/** Reads pages of messages from servers and backups while showing progress. */
export class MessagePageReader implements Disposable {
  private readonly backups: BackupMessageReader;

  constructor(
    private readonly access: ContextAccess,
    private readonly runner: Runner,
  ) {
    this.backups = new BackupMessageReader();
  }

  /**
   * Reads one page of messages.
   *
   * @param token Cancels reading from a backup.
   * @throws BackupError if the messages cannot be read.
   */
  async read(origin: MessageOrigin, query: MessageQuery, token?: CancellationToken): Promise<MessagePage> {
    const title = t('Reading messages from {0}', origin.stream);
    if ('context' in origin)
      return await withWaitingIndicator(title, this.access.readMessages(origin.context, origin.stream, query));
    return (await this.runner.run(title, (ctx) => this.backups.read(origin, query, ctx), token)).page;
  }

  dispose(): void {
    void this.backups.dispose();
  }
}
