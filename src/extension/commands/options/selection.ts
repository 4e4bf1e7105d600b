import { BackupError } from '../../../engine';
import { uriSchemes, type CommandTarget } from '../../ids';
import { t } from '../../ui/l10n';

/** A stream of a backup. */
export interface SelectedStream {
  name: string;
  /** Absolute path of what holds it alone, where something does. */
  path?: string;
}

/** What is selected of one backup: a set, a folder, or a file. */
export interface SelectedSource {
  /** Absolute path. */
  source: string;
  /** Each once, also where rows of its consumers are selected with it; all of the source when absent. */
  streams?: SelectedStream[];
}

/** What is selected of one context. */
export interface SelectedContext {
  context: string;
  /** Each once; all of the context when absent. */
  streams?: string[];
}

/**
 * What a command is to work on. Commands see nothing else of rows and files: here they are grouped, so that no
 * command can take a stream from a backup, or from a context, that it was not selected in.
 */
export interface Selection {
  /** Backups; the clicked one first, as in all lists here. */
  readonly sources: readonly SelectedSource[];
  readonly contexts: readonly SelectedContext[];
  /** The only consumer that is selected, where nothing else is. */
  readonly consumer?: string;
  /** The server of the clicked row. */
  readonly server?: string;
  /** What the rows stand for on this machine's disk: absolute paths, each once. */
  readonly paths: readonly string[];
  /** The address of a plan's page. */
  readonly plan?: string;
  /** The address of a document in which somebody writes down what they want. */
  readonly draft?: string;
  /** The address of a document with messages. */
  readonly messages?: string;
  /** Ends the work whose status bar item was clicked. */
  readonly cancel?: () => void;
}

/** Of the palette, and of a key without arguments. */
export const nothingSelected: Selection = { sources: [], contexts: [], paths: [] };

/**
 * Reads what VS Code passes to a command: the row or file that was clicked, and then all that are selected. A click
 * beside the selection means the clicked one alone.
 *
 * @throws BackupError `changedMeanwhile` where VS Code no longer knows a row: it passes nothing for those that it reads again
 */
export function selectionOf(args: readonly unknown[]): Selection {
  const [clicked] = args;
  const selected = args.length === 1 ? toTarget(clicked)?.selectedWith?.() : args[1];
  const rows = Array.isArray(selected) ? [clicked, ...(selected as unknown[])] : args.length > 1 ? [clicked] : [];
  if (rows.some((row) => row === undefined || row === null)) {
    const text = t(
      'The view was being read again, and VS Code lost what was selected. Nothing was done: choose it again.',
    );
    throw new BackupError('changedMeanwhile', text);
  }
  const target = toTarget(clicked);
  if (target === undefined) return nothingSelected;
  const isPart = Array.isArray(selected) && selected.some((each) => isSame(each, clicked));
  const others = isPart ? selected.filter((each) => !isSame(each, clicked)) : [];
  const targets = [target, ...others.flatMap((each) => toTarget(each) ?? [])];
  const consumer = targets.length === 1 ? target.consumer : undefined;
  return {
    sources: sourcesOf(targets),
    contexts: contextsOf(targets),
    paths: [...new Set(targets.flatMap(({ path }) => path ?? []))],
    ...(consumer === undefined ? {} : { consumer }),
    ...(target.server === undefined ? {} : { server: target.server }),
    ...(target.plan === undefined ? {} : { plan: target.plan }),
    ...(target.draft === undefined ? {} : { draft: target.draft }),
    ...(target.messages === undefined ? {} : { messages: target.messages }),
    ...(target.cancel === undefined ? {} : { cancel: target.cancel }),
  };
}

/**
 * The selected context, for a command that works on one.
 *
 * @throws BackupError `invalidOption` that names them where rows of several are selected
 */
export function onlyContext({ contexts }: Selection): string | undefined {
  const names = contexts.map(({ context }) => context);
  if (names.length <= 1) return names[0];
  throw new BackupError('invalidOption', t('Selected are rows of {0}. Select rows of one context.', names.join(', ')));
}

/** A row of the whole counts for all of its streams. */
function sourcesOf(targets: readonly CommandTarget[]): SelectedSource[] {
  const groups = groupsOf(targets, ({ source }) => source);
  return [...groups].map(([source, rows]) => {
    if (rows.some(({ stream }) => stream === undefined)) return { source };
    const streams = new Map<string, SelectedStream>();
    for (const { stream: name = '', path } of rows) {
      if (!streams.has(name)) streams.set(name, { name, ...(path === undefined ? {} : { path }) });
    }
    return { source, streams: [...streams.values()] };
  });
}

function contextsOf(targets: readonly CommandTarget[]): SelectedContext[] {
  const groups = groupsOf(targets, ({ context }) => context);
  return [...groups].map(([context, rows]) => {
    const streams = rows.flatMap(({ stream }) => stream ?? []);
    return streams.length < rows.length ? { context } : { context, streams: [...new Set(streams)] };
  });
}

function groupsOf(
  targets: readonly CommandTarget[],
  keyOf: (target: CommandTarget) => string | undefined,
): Map<string, CommandTarget[]> {
  const groups = new Map<string, CommandTarget[]>();
  for (const target of targets) {
    const key = keyOf(target);
    if (key === undefined) continue;
    const group = groups.get(key);
    if (group === undefined) groups.set(key, [target]);
    else group.push(target);
  }
  return groups;
}

/** An address of VS Code, told by what it has: this file runs in tests without VS Code too. */
interface Address {
  scheme: string;
  fsPath: string;
  toString(): string;
}

function isAddress(value: object): value is Address {
  return 'scheme' in value && 'fsPath' in value;
}

function isSame(one: unknown, other: unknown): boolean {
  if (one === other) return true;
  if (typeof one !== 'object' || typeof other !== 'object' || one === null || other === null) return false;
  return isAddress(one) && isAddress(other) && one.toString() === other.toString();
}

function toTarget(value: unknown): CommandTarget | undefined {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return undefined;
  if (!isAddress(value)) return value;
  if (value.scheme === uriSchemes.draft) return { draft: value.toString() };
  if (value.scheme === uriSchemes.messages) return { messages: value.toString() };
  return value.scheme === uriSchemes.plan ? { plan: value.toString() } : { source: value.fsPath };
}
