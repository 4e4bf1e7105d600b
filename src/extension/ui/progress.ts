import { setTimeout as delay } from 'node:timers/promises';
import { commands, ProgressLocation, StatusBarAlignment, window, type CancellationToken } from 'vscode';
import { RateLimiter, type RunProgress } from '../../engine';
import { commandId, contextKeys } from '../ids';
import { createCommandTarget } from './commandTarget';
import { t } from './l10n';
import type { Log } from './log';
import { describeProgress, percentOf, staleAfterSeconds } from './progressText';
import { sanitizeLine, escapeIcons } from './sanitize';

/** How progress is shown, as set by `jetstream.progress`. */
export type ProgressStyle = 'notification' | 'log';

/**
 * Delay in milliseconds before a progress notification appears. For a shorter run, it would disappear before it could
 * be read.
 */
const notificationDelayMs = 1500;

/**
 * Interval in milliseconds between progress lines in the log. `idleLogIntervalMs` applies while there is no new
 * progress.
 */
const logIntervalMs = 2000;
const idleLogIntervalMs = 30_000;

/**
 * Minimum interval in milliseconds between progress updates. A run with thousands of streams reports progress faster
 * than it can be read.
 */
const renderIntervalMs = 100;

/** Shows the progress of a run until `body` completes. */
export async function withRunProgress<T>(
  style: ProgressStyle,
  title: string,
  ui: { log: Log; cancel: () => void },
  body: (report: (progress: RunProgress) => void) => Promise<T>,
): Promise<T> {
  const shownTitle = sanitizeLine(title);
  return style === 'notification'
    ? await withNotificationProgress(shownTitle, ui.cancel, body)
    : await withLogProgress(shownTitle, ui, body);
}

/**
 * Renders a progress report.
 *
 * @param idleSeconds Seconds since `run` was reported.
 */
type RenderProgress = (run: RunProgress, idleSeconds: number) => void;

/**
 * Runs `body` and calls `render` with the latest report. While no new report arrives, the last one is rendered again
 * every second.
 */
async function withPeriodicRender<T>(
  render: RenderProgress,
  body: (report: (progress: RunProgress) => void) => Promise<T>,
): Promise<T> {
  let lastReport: { run: RunProgress; at: number } | undefined;
  const limiter = new RateLimiter((run: RunProgress) => render(run, 0), renderIntervalMs);
  const timer = setInterval(() => {
    const idleSeconds = lastReport === undefined ? 0 : (performance.now() - lastReport.at) / 1000;
    if (lastReport !== undefined && idleSeconds >= staleAfterSeconds) render(lastReport.run, idleSeconds);
  }, 1000);
  try {
    return await body((run) => {
      lastReport = { run, at: performance.now() };
      limiter.push(run);
    });
  } finally {
    clearInterval(timer);
    limiter.flush();
  }
}

/** Shows progress in the status bar at first. A longer run gets a notification with statistics and a cancel button. */
async function withNotificationProgress<T>(
  title: string,
  cancel: () => void,
  body: (report: (progress: RunProgress) => void) => Promise<T>,
): Promise<T> {
  let lastReport: Parameters<RenderProgress> | undefined;
  let render: RenderProgress = () => undefined;
  const running = withPeriodicRender((...args) => render(...(lastReport = args)), body);
  if (await finishesQuickly(title, running)) return await running;
  const options = { location: ProgressLocation.Notification, title, cancellable: true };
  return await window.withProgress(options, async (progress, token) => {
    token.onCancellationRequested(cancel);
    let reportedPercent = 0;
    let hasRestarted = false;
    render = (run, idleSeconds) => {
      const percent = percentOf(run) ?? reportedPercent;
      // VS Code's bar cannot move back. If another step follows a complete one, a negative increment makes it indeterminate.
      hasRestarted ||= reportedPercent >= 99 && percent < 99;
      progress.report({
        message: describeProgress(run, idleSeconds),
        increment: hasRestarted ? -100 : Math.max(0, percent - reportedPercent),
      });
      reportedPercent = Math.max(reportedPercent, percent);
    };
    if (lastReport !== undefined) render(...lastReport);
    return await running;
  });
}

/**
 * Numeric suffixes of the status bar item IDs that are in use. Concurrent operations need distinct IDs because VS Code
 * shows only one item per ID. The suffixes are reused because VS Code remembers hidden items by ID.
 */
const usedItemNumbers = new Set<number>();

/**
 * Logs progress lines, like `--no-progress` on the command line. A status bar item shows the run and cancels it when
 * clicked.
 */
async function withLogProgress<T>(
  title: string,
  { log, cancel }: { log: Log; cancel: () => void },
  body: (report: (progress: RunProgress) => void) => Promise<T>,
): Promise<T> {
  let itemNumber = 1;
  while (usedItemNumbers.has(itemNumber)) itemNumber += 1;
  usedItemNumbers.add(itemNumber);
  const item = window.createStatusBarItem(`jetstream.run${itemNumber}`, StatusBarAlignment.Left);
  item.name = 'JetStream';
  item.text = `$(sync~spin) ${escapeIcons(title)}`;
  item.tooltip = t('Click to cancel');
  item.command = { command: commandId('cancel'), title: t('Cancel'), arguments: [createCommandTarget({ cancel })] };
  item.show();
  log.info(title);
  let lastLogTime = performance.now();
  try {
    return await withPeriodicRender((run, idleSeconds) => {
      const percent = percentOf(run);
      item.text = `$(sync~spin) ${escapeIcons(title)}${percent === undefined ? '' : ` ${percent} %`}`;
      item.tooltip = `${describeProgress(run, idleSeconds)}\n${t('Click to cancel')}`;
      if (performance.now() - lastLogTime < (idleSeconds > 0 ? idleLogIntervalMs : logIntervalMs)) return;
      lastLogTime = performance.now();
      log.info(`${title}: ${describeProgress(run, idleSeconds)}`);
    }, body);
  } finally {
    item.dispose();
    usedItemNumbers.delete(itemNumber);
  }
}

/** Sets the context key that indicates whether there is a run for `jetstream.cancel` to cancel. */
export async function setRunningContextKey(running: boolean): Promise<void> {
  await commands.executeCommand('setContext', contextKeys.running, running);
}

/**
 * Shows a progress indicator until `work` settles: first in the status bar, then in a notification if the wait is long.
 */
export async function withWaitingIndicator<T>(title: string, work: Promise<T>): Promise<T> {
  if (await finishesQuickly(title, work)) return await work;
  return await window.withProgress({ location: ProgressLocation.Notification, title: sanitizeLine(title) }, () => work);
}

/**
 * Shows progress in the status bar for the first `notificationDelayMs` of an operation.
 *
 * @returns Whether the operation finished within that time.
 */
async function finishesQuickly(title: string, work: Promise<unknown>): Promise<boolean> {
  const settled = work.then(
    () => true,
    () => true,
  );
  const statusBarOptions = { location: ProgressLocation.Window, title: escapeIcons(sanitizeLine(title)) };
  return await window.withProgress(statusBarOptions, () => Promise.race([settled, delay(notificationDelayMs, false)]));
}

/** Shows the progress bar below a view's title while `work` runs. */
export async function withViewProgress<T>(viewId: string, work: () => Promise<T>): Promise<T> {
  return await window.withProgress({ location: { viewId } }, work);
}

/** Shows a notification with a cancel button while `work` runs. */
export async function withCancelableIndicator<T>(
  title: string,
  work: (token: CancellationToken) => Promise<T>,
): Promise<T> {
  const options = { location: ProgressLocation.Notification, title: sanitizeLine(title), cancellable: true };
  return await window.withProgress(options, (_, token) => work(token));
}
