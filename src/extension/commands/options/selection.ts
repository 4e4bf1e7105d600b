import { BackupError } from '../../../engine';
import { uriSchemes, type CommandTarget, type EntryTarget } from '../../ids';
import { t } from '../../ui/l10n';

/** A selected stream in a backup. */
export interface SelectedStream {
  name: string;
  /** Absolute path of the file or folder that contains only this stream, if there is one. */
  path?: string;
}

/** The selected part of one backup, which can be a set, a folder or a file. */
export interface SelectedSource {
  /** Absolute path of the backup. */
  source: string;
  /**
   * Selected streams without duplicates, even if their consumers are also selected. Undefined means the entire source.
   */
  streams?: SelectedStream[];
}

/** The selected part of one context. */
export interface SelectedContext {
  context: string;
  /** Selected streams without duplicates. Undefined means the entire context. */
  streams?: string[];
}

/** The fields that a selection takes from the clicked item. */
type ClickedField =
  | 'server'
  | 'restoreAction'
  | 'step'
  | 'runSteps'
  | 'runWarnings'
  | 'plan'
  | 'draft'
  | 'messages'
  | 'entryList'
  | 'entryDocument'
  | 'cancel'
  | 'streamToEdit';

/**
 * The items that a command acts on. This is the only form in which commands receive tree items and files. Streams are
 * grouped by backup and context, so that a command cannot use a stream from a backup or context in which it was not
 * selected.
 */
export interface Selection extends Pick<CommandTarget, ClickedField> {
  /** Selected backups. As in all lists of a selection, the clicked item comes first. */
  readonly sources: readonly SelectedSource[];
  readonly contexts: readonly SelectedContext[];
  /** Name of the selected consumer, if it is the only selected item. */
  readonly consumer?: string;
  /**
   * All selected items, if they include consumers. The streams of those consumers are listed in `sources` or `contexts`
   * even though the user did not select them.
   */
  readonly withConsumers?: readonly Pick<CommandTarget, 'context' | 'stream' | 'consumer'>[];
  /** Absolute local paths of the selected items, without duplicates. */
  readonly paths: readonly string[];
  /** Selected keys and objects. Undefined if there are none. */
  readonly entries?: readonly EntryTarget[];
}

/** The selection for a command run from the Command Palette or from a key binding without arguments. */
export const emptySelection: Selection = { sources: [], contexts: [], paths: [] };

/** The selection for a command that was run on rows, of which VS Code has not passed all. It selects nothing. */
export const lostSelection: Selection = { ...emptySelection };

/**
 * Parses the arguments that VS Code passes to a command: the clicked tree item or file, followed by all selected ones.
 * If the clicked item is outside the selection, only that item is used. Returns {@link lostSelection} if an item is
 * missing, because VS Code passes no value for items that it is refreshing.
 */
export function parseSelection(args: readonly unknown[]): Selection {
  const [clicked] = args;
  const selected = args.length === 1 ? toTarget(clicked)?.selectedWith?.() : args[1];
  const rows = Array.isArray(selected) ? [clicked, ...(selected as unknown[])] : args.slice(0, 1);
  if (rows.some((row) => row === undefined || row === null)) return lostSelection;
  const target = toTarget(clicked);
  if (target === undefined) return emptySelection;
  const isClickedSelected = Array.isArray(selected) && selected.some((each) => isSameItem(each, clicked));
  const others = isClickedSelected ? selected.filter((each) => !isSameItem(each, clicked)) : [];
  // A range of backups can span a group row, whose context must not become the target of a restore or comparison.
  const targets = [target, ...others.flatMap((each) => toTarget(each) ?? [])].filter(
    (each) => groupKindOf(each) === groupKindOf(target),
  );
  const consumer = targets.length === 1 ? target.consumer : undefined;
  const entries = targets.flatMap((each) => each.entries ?? []);
  return {
    sources: groupTargetsBySource(
      targets.flatMap((each) => [each, ...(each.otherSources ?? []).map((source) => ({ source }))]),
    ),
    contexts: groupTargetsByContext(targets),
    paths: [...new Set(targets.flatMap(({ path }) => path ?? []))],
    ...(consumer === undefined ? {} : { consumer }),
    ...(targets.some((each) => each.consumer !== undefined) ? { withConsumers: targets } : {}),
    ...(target.server === undefined ? {} : { server: target.server }),
    ...(target.restoreAction === undefined ? {} : { restoreAction: target.restoreAction }),
    ...(target.step === undefined ? {} : { step: target.step }),
    ...(target.runSteps === undefined ? {} : { runSteps: target.runSteps }),
    ...(target.runWarnings === undefined ? {} : { runWarnings: target.runWarnings }),
    ...(target.plan === undefined ? {} : { plan: target.plan }),
    ...(target.draft === undefined ? {} : { draft: target.draft }),
    ...(target.messages === undefined ? {} : { messages: target.messages }),
    ...(entries.length === 0 ? {} : { entries }),
    ...(target.entryList === undefined ? {} : { entryList: target.entryList }),
    ...(target.entryDocument === undefined ? {} : { entryDocument: target.entryDocument }),
    ...(target.cancel === undefined ? {} : { cancel: target.cancel }),
    ...(target.streamToEdit === undefined ? {} : { streamToEdit: target.streamToEdit }),
  };
}

/**
 * Returns the selected context, for a command that acts on a single context.
 *
 * @throws BackupError `invalidOption`, listing the contexts, if items of several contexts are selected.
 */
export function getSingleContext({ contexts }: Selection): string | undefined {
  const names = contexts.map(({ context }) => context);
  if (names.length <= 1) return names[0];
  throw new BackupError(
    'invalidOption',
    t(
      'The selection includes items from several contexts ({0}). Select items from a single context.',
      names.join(', '),
    ),
  );
}

function groupKindOf({ isGroup, context }: CommandTarget): 'context' | 'safetyBackups' | undefined {
  return isGroup && (context === undefined ? 'safetyBackups' : 'context');
}

/** Groups the targets by backup. Selecting a backup's own item selects all of its streams. */
function groupTargetsBySource(targets: readonly CommandTarget[]): SelectedSource[] {
  const groups = Map.groupBy(targets, ({ source }) => source);
  return [...groups].flatMap(([source, rows]) => {
    if (source === undefined) return [];
    if (rows.some(({ stream }) => stream === undefined)) return { source };
    const streams = new Map<string, SelectedStream>();
    for (const { stream: name = '', path } of rows) {
      if (!streams.has(name)) streams.set(name, { name, ...(path === undefined ? {} : { path }) });
    }
    return { source, streams: [...streams.values()] };
  });
}

function groupTargetsByContext(targets: readonly CommandTarget[]): SelectedContext[] {
  const groups = Map.groupBy(targets, ({ context }) => context);
  return [...groups].flatMap(([context, rows]) => {
    if (context === undefined) return [];
    const streams = rows.flatMap(({ stream }) => stream ?? []);
    return streams.length < rows.length ? { context } : { context, streams: [...new Set(streams)] };
  });
}

/** A VS Code `Uri`, detected by its shape because this file also runs in tests without VS Code. */
interface UriLike {
  scheme: string;
  fsPath: string;
  toString(): string;
}

function isUriLike(value: object): value is UriLike {
  return 'scheme' in value && 'fsPath' in value;
}

function isSameItem(one: unknown, other: unknown): boolean {
  if (one === other) return true;
  if (typeof one !== 'object' || typeof other !== 'object' || one === null || other === null) return false;
  if (isUriLike(one) && isUriLike(other)) return one.toString() === other.toString();
  return toTarget(one) === toTarget(other);
}

function toTarget(value: unknown): CommandTarget | undefined {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return undefined;
  if (!isUriLike(value)) return (value as CommandTarget).latest ?? value;
  if (value.scheme === uriSchemes.draft) return { draft: value.toString() };
  if (value.scheme === uriSchemes.messages) return { messages: value.toString() };
  if (value.scheme === uriSchemes.entry) return { entryDocument: value.toString() };
  return value.scheme === uriSchemes.plan ? { plan: value.toString() } : { source: value.fsPath };
}
