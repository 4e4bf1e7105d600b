import { CancellationTokenSource, EventEmitter, type CancellationToken, type Pseudoterminal } from 'vscode';
import { exitCodes, reportError, type RunReport } from '../../engine';
import { t } from './l10n';
import { sanitizeLine } from './sanitize';

const controlC = '\x03';
const colors = { green: '\x1b[32m', red: '\x1b[31m', plain: '\x1b[0m' };

/**
 * The terminal of a task. It prints the report and exits with the report's exit code. Pressing Ctrl+C or closing the
 * terminal cancels the run.
 */
export class TaskTerminal implements Pseudoterminal {
  private readonly writeEmitter = new EventEmitter<string>();
  readonly onDidWrite = this.writeEmitter.event;
  private readonly closeEmitter = new EventEmitter<number>();
  readonly onDidClose = this.closeEmitter.event;
  private readonly cancellation = new CancellationTokenSource();

  constructor(private readonly run: (print: (line: string) => void, token: CancellationToken) => Promise<RunReport>) {}

  open(): void {
    void this.run((line) => this.print(line), this.cancellation.token)
      .catch(reportError)
      .then((report) => this.end(report));
  }

  handleInput(input: string): void {
    if (!input.includes(controlC) || this.cancellation.token.isCancellationRequested) return;
    this.print(t('Canceling…'));
    this.cancellation.cancel();
  }

  close(): void {
    this.cancellation.cancel();
  }

  private end({ status, details, summary }: RunReport): void {
    for (const line of details) this.print(line);
    this.print(summary, status === 'ok' ? colors.green : colors.red);
    this.closeEmitter.fire(exitCodes[status]);
  }

  private print(line: string, color = colors.plain): void {
    this.writeEmitter.fire(`${color}${sanitizeLine(line)}${colors.plain}\r\n`);
  }
}
