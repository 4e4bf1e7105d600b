import { window, type Disposable, type LogOutputChannel } from 'vscode';
import { isBackupError, messageOf, redact, visible } from '../../engine';
import { t } from './l10n';
import { shown } from './shown';

/** The "JetStream" log channel. Secrets are redacted from everything that is logged. */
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

  /** Logs an error with its code and cause. The stack trace is included only for internal and unexpected errors. */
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
  // Remove the message from the start of the stack, so that no unescaped part of it can spoof a log line.
  const calls = error.stack?.slice(error.stack.indexOf(error.message) + error.message.length) ?? '';
  const described = `${visible(error.message)}${known ? ` (${error.code})` : calls}`;
  if (error.cause === undefined) return described;
  return `${described}\n  ${t('caused by {0}', visible(messageOf(error.cause)))}`;
}
