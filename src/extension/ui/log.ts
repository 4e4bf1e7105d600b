import { window, type Disposable, type LogOutputChannel } from 'vscode';
import { isBackupError, messageOf, redact, visible } from '../../engine';
import { t } from './l10n';
import { shown } from './shown';

/** The log channel "JetStream". Whatever passes through here is redacted. */
export class Log implements Disposable {
  private readonly channel: LogOutputChannel = window.createOutputChannel('JetStream', { log: true });

  debug(message: string): void {
    this.channel.debug(shown(message));
  }

  info(message: string): void {
    this.channel.info(shown(message));
  }

  warn(message: string): void {
    this.channel.warn(shown(message));
  }

  /** Logs a failure with its code and the chain of its causes; the stack only of a mistake of ours. */
  error(what: string, error: unknown): void {
    this.channel.error(redact(`${visible(what)}: ${describe(error)}`));
  }

  show(): void {
    this.channel.show(true);
  }

  dispose(): void {
    this.channel.dispose();
  }
}

function describe(error: unknown): string {
  if (!(error instanceof Error)) return visible(String(error));
  const known = isBackupError(error) && error.code !== 'internal';
  // The stack begins with the message, of which no part may look like a line of the log.
  const calls = error.stack?.slice(error.stack.indexOf(error.message) + error.message.length) ?? '';
  const described = `${visible(error.message)}${known ? ` (${error.code})` : calls}`;
  if (error.cause === undefined) return described;
  return `${described}\n  ${t('caused by {0}', visible(messageOf(error.cause)))}`;
}
