import { window, type Disposable, type LogOutputChannel } from 'vscode';
import { isBackupError, messageOf } from '../../engine';
import { redact, escapeInvisible } from '../../engine/helpers';
import { t } from './l10n';
import { sanitizeLine } from './sanitize';

/** The "JetStream" log channel. Secrets are redacted from everything that is logged. */
export class Log implements Disposable {
  private readonly channel: LogOutputChannel = window.createOutputChannel('JetStream', { log: true });

  debug(message: string): void {
    this.write('debug', sanitizeLine(message));
  }

  info(message: string): void {
    this.write('info', sanitizeLine(message));
  }

  warn(message: string): void {
    this.write('warn', sanitizeLine(message));
  }

  /** Logs an error with its code and cause. The stack trace is included only for internal and unexpected errors. */
  error(summary: string, error: unknown): void {
    this.write('error', redact(`${escapeInvisible(summary)}: ${describeError(error)}`));
  }

  show(): void {
    this.channel.show(true);
  }

  dispose(): void {
    this.channel.dispose();
  }

  /** Never throws. A closing window disposes of the channel while canceled runs still roll back and open their streams. */
  private write(level: 'debug' | 'info' | 'warn' | 'error', line: string): void {
    try {
      this.channel[level](line);
    } catch {
      // The line is lost.
    }
  }
}

function describeError(error: unknown): string {
  if (!(error instanceof Error)) return escapeInvisible(String(error));
  const isExpected = isBackupError(error) && error.code !== 'internal';
  // Remove the message from the start of the stack, so that no unescaped part of it can spoof a log line.
  const stackFrames = error.stack?.slice(error.stack.indexOf(error.message) + error.message.length) ?? '';
  const description = `${escapeInvisible(error.message)}${isExpected ? ` (${error.code})` : stackFrames}`;
  if (error.cause === undefined) return description;
  return `${description}\n  ${t('caused by {0}', escapeInvisible(messageOf(error.cause)))}`;
}
