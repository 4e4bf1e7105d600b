import { setTimeout as delay } from 'node:timers/promises';
import { commands, ProgressLocation, StatusBarAlignment, window } from 'vscode';
import { RateLimiter, type RunProgress } from '../../engine';
import { commandId, contextKeys, type CommandTarget } from '../ids';
import { t } from './l10n';
import type { Log } from './log';
import { describeProgress, percentOf, quietAfter } from './progressText';
import { shown, withoutIcons } from './shown';

/** How progress is shown, as set by `jetstream.progress`. */
export type ProgressStyle = 'notification' | 'log';

/**
 * Delay in milliseconds before a progress notification appears. For a shorter run, it would disappear before it could
 * be read.
 */
const briefMs = 1500;

/**
 * Interval in milliseconds between progress lines in the log. `quietLogIntervalMs` applies while there is no new
 * progress.
 */
const logIntervalMs = 2000;
const quietLogIntervalMs = 30_000;

/**
 * Minimum interval in milliseconds between progress updates. A run with thousands of streams reports progress faster
 * than it can be read.
 */
const drawIntervalMs = 100;

/** Shows the progress of a run until `body` completes. */
export async function withRunProgress<T>(
  style: ProgressStyle,
  title: string,
  ui: { log: Log; cancel: () => void },
  body: (report: (progress: RunProgress) => void) => Promise<T>,
): Promise<T> {
  const shownTitle = shown(title);
  return style === 'notification'
    ? await inNotification(shownTitle, ui.cancel, body)
    : await inLog(shownTitle, ui, body);
}

/**
 * Renders a progress report.
 *
 * @param quiet Seconds since `run` was reported.
 */
type Draw = (run: RunProgress, quiet: number) => void;

/**
 * Runs `body` and calls `draw` with the latest report. While no new report arrives, the last one is rendered again
 * every second.
 */
async function redrawn<T>(draw: Draw, body: (report: (progress: RunProgress) => void) => Promise<T>): Promise<T> {
  let last: { run: RunProgress; at: number } | undefined;
  const news = new RateLimiter((run: RunProgress) => draw(run, 0), drawIntervalMs);
  const timer = setInterval(() => {
    const quiet = last === undefined ? 0 : (performance.now() - last.at) / 1000;
    if (last !== undefined && quiet >= quietAfter) draw(last.run, quiet);
  }, 1000);
  try {
    return await body((run) => {
      last = { run, at: performance.now() };
      news.push(run);
    });
  } finally {
    clearInterval(timer);
    news.flush();
  }
}

/** Shows progress in the status bar at first. A longer run gets a notification with statistics and a cancel button. */
async function inNotification<T>(
  title: string,
  cancel: () => void,
  body: (report: (progress: RunProgress) => void) => Promise<T>,
): Promise<T> {
  let last: Parameters<Draw> | undefined;
  let draw: Draw = () => undefined;
  const running = redrawn((...seen) => draw(...(last = seen)), body);
  if (await isBrief(title, running)) return await running;
  const options = { location: ProgressLocation.Notification, title, cancellable: true };
  return await window.withProgress(options, async (progress, token) => {
    token.onCancellationRequested(cancel);
    let shown = 0;
    draw = (run, quiet) => {
      const percent = percentOf(run) ?? shown;
      progress.report({ message: describeProgress(run, quiet), increment: Math.max(0, percent - shown) });
      shown = Math.max(shown, percent);
    };
    if (last !== undefined) draw(...last);
    return await running;
  });
}

/**
 * Numbers of the status bar item IDs in use. VS Code shows only one item per ID, and uses the ID to remember which
 * items the user has hidden.
 */
const placesTaken = new Set<number>();

/** Command argument that identifies the run to cancel when its status bar item is clicked. */
class RunningWork implements CommandTarget {
  constructor(readonly cancel: () => void) {}
}

/**
 * Logs progress lines, like `--no-progress` on the command line. A status bar item shows the run and cancels it when
 * clicked.
 */
async function inLog<T>(
  title: string,
  { log, cancel }: { log: Log; cancel: () => void },
  body: (report: (progress: RunProgress) => void) => Promise<T>,
): Promise<T> {
  let place = 1;
  while (placesTaken.has(place)) place += 1;
  placesTaken.add(place);
  const item = window.createStatusBarItem(`jetstream.run${place}`, StatusBarAlignment.Left);
  item.name = 'JetStream';
  item.text = `$(sync~spin) ${withoutIcons(title)}`;
  item.tooltip = t('Click to cancel');
  item.command = { command: commandId('cancel'), title: t('Cancel'), arguments: [new RunningWork(cancel)] };
  item.show();
  log.info(title);
  let lastLine = performance.now();
  try {
    return await redrawn((run, quiet) => {
      const percent = percentOf(run);
      item.text = `$(sync~spin) ${withoutIcons(title)}${percent === undefined ? '' : ` ${percent} %`}`;
      item.tooltip = `${describeProgress(run, quiet)}\n${t('Click to cancel')}`;
      if (performance.now() - lastLine < (quiet > 0 ? quietLogIntervalMs : logIntervalMs)) return;
      lastLine = performance.now();
      log.info(`${title}: ${describeProgress(run, quiet)}`);
    }, body);
  } finally {
    item.dispose();
    placesTaken.delete(place);
  }
}

/** Sets the context key that indicates whether there is a run for `jetstream.cancel` to cancel. */
export async function setRunning(running: boolean): Promise<void> {
  await commands.executeCommand('setContext', contextKeys.running, running);
}

/** Shows that a response is pending, first in the status bar and then in a notification if it takes long. */
export async function withWaiting<T>(title: string, work: Promise<T>): Promise<T> {
  if (await isBrief(title, work)) return await work;
  return await window.withProgress({ location: ProgressLocation.Notification, title: shown(title) }, () => work);
}

/**
 * Shows progress in the status bar for the first `briefMs` of an operation.
 *
 * @returns Whether the operation finished within that time.
 */
async function isBrief(title: string, work: Promise<unknown>): Promise<boolean> {
  const ended = work.then(
    () => true,
    () => true,
  );
  const inStatusBar = { location: ProgressLocation.Window, title: withoutIcons(shown(title)) };
  return await window.withProgress(inStatusBar, () => Promise.race([ended, delay(briefMs, false)]));
}

/** Shows the progress bar below a view's title while `work` runs. */
export async function withViewProgress<T>(viewId: string, work: () => Promise<T>): Promise<T> {
  return await window.withProgress({ location: { viewId } }, work);
}
