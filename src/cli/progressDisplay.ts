import type { RunProgress, Wait } from '../engine';
import { countOf, formatBytes } from '../engine/helpers';

/** Minimum interval between progress lines outside a terminal. It is long because a CI log keeps every line. */
const logIntervalMs = 5000;
const barWidth = 12;
const eraseLine = '\r\u001b[K';

/** Labels of the phases whose names mean little to a user. */
const phaseLabels: Partial<Record<RunProgress['phase'], string>> = {
  flush: 'write',
  store: 'upload',
  recover: 'finish',
};

type Output = Pick<NodeJS.WriteStream, 'isTTY' | 'columns'> & { write: (text: string) => unknown };

/** Shows progress as a bar that is redrawn on a terminal, and as an occasional line elsewhere. It contains no names. */
export class ProgressDisplay {
  /** The visible bar, or an empty string. */
  private bar = '';
  private lastLineAt = performance.now();

  constructor(private readonly output: Output) {}

  get hasBar(): boolean {
    return this.output.isTTY && process.env['TERM'] !== 'dumb';
  }

  show(progress: RunProgress): void {
    if (this.hasBar) {
      // A line that wraps could not be erased.
      this.bar = formatBar(progress, (this.output.columns || 80) - 1);
      this.output.write(eraseLine + this.bar);
    } else if (performance.now() - this.lastLineAt >= logIntervalMs) {
      this.lastLineAt = performance.now();
      this.output.write(`progress: ${describeProgress(progress)}\n`);
    }
  }

  /** Prints a line, and keeps the bar below it. */
  printAbove(line: string): void {
    this.output.write(`${this.bar && eraseLine}${line}\n${this.bar}`);
  }

  /** Removes the bar, so that other text can be printed. */
  clear(): void {
    if (this.bar !== '') this.output.write(eraseLine);
    this.bar = '';
  }
}

/** Formats the bar with as many figures as fit, the most useful first. */
function formatBar(progress: RunProgress, width: number): string {
  if (progress.wait) return describeWait(progress, progress.wait).slice(0, width);
  const { phase, fraction = 0, bytes, total, streamsDone, streamsTotal, bytesPerSecond, secondsLeft = 0 } = progress;
  const bar = '#'.repeat(Math.floor(fraction * barWidth)).padEnd(barWidth, '-');
  const figures = [
    secondsLeft > 0 && fraction < 1 && `${formatClock(secondsLeft)} left`,
    `${streamsDone}/${streamsTotal} ${progress.unit ?? 'stream'}s`,
    total > 0 && formatBytes(bytes),
    bytesPerSecond > 0 && `${formatBytes(Math.round(bytesPerSecond))}/s`,
  ];
  let line = `${phaseLabels[phase] ?? phase} [${bar}] ${String(Math.floor(fraction * 100)).padStart(3)}%`;
  for (const figure of figures) if (figure && line.length + 2 + figure.length <= width) line += `  ${figure}`;
  return line.slice(0, width);
}

/** Formats seconds as `1:05` or `2:01:05`. */
function formatClock(seconds: number): string {
  const total = Math.ceil(seconds);
  const parts = [Math.floor(total / 3600), Math.floor(total / 60) % 60, total % 60].slice(total < 3600 ? 1 : 0);
  return parts.map((part, index) => String(part).padStart(index === 0 ? 1 : 2, '0')).join(':');
}

function describeWait({ active }: RunProgress, { reason, seconds, usualSeconds }: Wait): string {
  return `waiting for the ${reason} of ${countOf(active.length, 'stream')}: ${formatClock(seconds)}, usually up to ${formatClock(usualSeconds)}`;
}

function describeProgress(progress: RunProgress): string {
  const { streamsDone, streamsTotal, bytes, total, wait } = progress;
  const streams = `${streamsDone} of ${countOf(streamsTotal, progress.unit ?? 'stream')}`;
  if (wait) return `${streams}, ${describeWait(progress, wait)}`;
  return total === 0 ? streams : `${streams}, ${formatBytes(bytes)} of ${formatBytes(total)}`;
}
