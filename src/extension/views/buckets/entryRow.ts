import { ThemeColor, ThemeIcon, TreeItem, type MarkdownString } from 'vscode';
import type { BucketEntry } from '../../../engine';
import { commandId, type EntryTarget } from '../../ids';
import { describeEntryContent } from '../../ui/texts/describeEntry';
import { t } from '../../ui/l10n';
import { buildTooltip, type TooltipLine } from '../buildTooltip';
import { Row } from '../row';

/** A flag in a row's context value. Each enables commands in the menus of `package.json`. */
export type EntryAction = 'open' | 'compare' | 'history' | 'restore';

/** The parts of an entry's row that depend on where it is shown. */
interface EntryAppearance {
  id: string;
  /** The available actions. A click runs the first one, which must not be `restore`. */
  actions: readonly EntryAction[];
  label?: string;
  description?: string;
  icon?: ThemeIcon;
  tooltipLines?: readonly TooltipLine[];
}

const clickCommands = { open: 'openEntry', compare: 'compareEntry', history: 'showEntryHistory' } as const;

/** A key or object at one revision. The row specifies no `stream`, so that stream commands never act on it. */
export class EntryRow extends Row {
  override readonly entries: readonly [EntryTarget];

  constructor(
    parent: Row,
    target: EntryTarget,
    private readonly entry: BucketEntry,
    private readonly shown: EntryAppearance,
  ) {
    super(parent);
    this.entries = [target];
  }

  override item(): TreeItem {
    const { entry, shown } = this;
    const item = new TreeItem(shown.label ?? entry.name);
    item.id = shown.id;
    item.description =
      shown.description ?? (entry.state === 'present' && entry.link ? t('link') : describeEntryContent(entry));
    item.iconPath = shown.icon ?? this.icon;
    item.contextValue = ['entry', ...shown.actions].join(' ');
    const [first] = shown.actions;
    if (first !== undefined && first !== 'restore')
      item.command = { command: commandId(clickCommands[first]), title: t('Open'), arguments: [this] };
    return item;
  }

  override tooltip(): MarkdownString {
    const { entry } = this;
    const lines = this.shown.tooltipLines ?? buildRevisionLines(entry);
    const hasHistory = entry.state !== 'present' && this.shown.actions[0] === 'history';
    return buildTooltip(
      entry.name,
      lines,
      entry.problem === undefined ? undefined : { text: t('The object is damaged: {0}.', entry.problem) },
      hasHistory ? { text: t('Click to find earlier revisions.'), icon: 'info' } : undefined,
    );
  }

  private get icon(): ThemeIcon {
    const { state, problem, link } = this.entry;
    if (state !== 'present') return new ThemeIcon('trash', new ThemeColor('disabledForeground'));
    if (problem !== undefined) return new ThemeIcon('warning', new ThemeColor('list.warningForeground'));
    if (link !== undefined) return new ThemeIcon('link');
    return new ThemeIcon(this.entries[0].bucket.kind === 'kv' ? 'symbol-text' : 'file-binary');
  }
}

export function buildRevisionLines(entry: BucketEntry): TooltipLine[] {
  return [
    [t('Revision'), String(entry.revision)],
    [t('Time'), entry.time],
    [t('Content'), describeEntryContent(entry)],
    [t('Digest'), entry.digest],
  ];
}
