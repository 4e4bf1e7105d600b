import { setTimeout as delay } from 'node:timers/promises';
import { commands, ProgressLocation, StatusBarAlignment, window } from 'vscode';
import { RateLimiter, type RunProgress } from '../../engine';
import { commandId, contextKeys, type CommandTarget } from '../ids';
import { t } from './l10n';
import type { Log } from './log';
import { describeProgress, percentOf, quietAfter } from './progressText';
import { shown, withoutIcons } from './shown';

/** How a person wants to see running work; the setting `jetstream.progress`. */
export type ProgressStyle = 'notification' | 'log';

/** A run that is over after so many milliseconds gets no notification: it would be gone before it is read. */
const briefMs = 1500;

/** Milliseconds between two progress lines of the log, and between two that say that nothing has come. */
const logIntervalMs = 2000;
const quietLogIntervalMs = 30_000;

/** A run of thousands of streams has news more often than anybody can read them. */
const drawIntervalMs = 100;

/** Shows how far a run is, from its begin to the end of `body`. */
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

/** @param quiet seconds since `run` was news */
type Draw = (run: RunProgress, quiet: number) => void;

/** Calls `draw` with the newest report, and each second with the last one while there is no other. */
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

/** Begins in the status bar. What lasts gets a notification, with its figures and a button that cancels it. */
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

/** VS Code shows only one item of a name, and remembers by it which ones a person hides. */
const placesTaken = new Set<number>();

/** What a click on its status bar item cancels. */
class RunningWork implements CommandTarget {
  constructor(readonly cancel: () => void) {}
}

/** Log lines, as the command line's `--no-progress`; a status bar item shows the run and cancels it. */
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

/** Whether something runs that the command `jetstream.cancel` would end. */
export async function setRunning(running: boolean): Promise<void> {
  await commands.executeCommand('setContext', contextKeys.running, running);
}

/** Shows that an answer is waited for: in the status bar, and where it takes long in a notification. */
export async function withWaiting<T>(title: string, work: Promise<T>): Promise<T> {
  if (await isBrief(title, work)) return await work;
  return await window.withProgress({ location: ProgressLocation.Notification, title: shown(title) }, () => work);
}

/** Shows the begin of a work in the status bar. @returns whether it has ended by then */
async function isBrief(title: string, work: Promise<unknown>): Promise<boolean> {
  const ended = work.then(
    () => true,
    () => true,
  );
  const inStatusBar = { location: ProgressLocation.Window, title: withoutIcons(shown(title)) };
  return await window.withProgress(inStatusBar, () => Promise.race([ended, delay(briefMs, false)]));
}

/** Shows that a view is at work, by the line below its title. */
export async function withViewProgress<T>(viewId: string, work: () => Promise<T>): Promise<T> {
  return await window.withProgress({ location: { viewId } }, work);
}
