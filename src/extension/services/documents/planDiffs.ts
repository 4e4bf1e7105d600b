import { basename } from 'node:path';
import { commands, window, type Tab, type Uri } from 'vscode';
import {
  configurationFileName,
  countChanges,
  formatConfiguration,
  isSent,
  type ConfigurationPlan,
  type PlannedConfiguration,
} from '../../../engine';
import { uriSchemes } from '../../ids';
import { t } from '../../ui/l10n';
import { keyOfDiffTab, openDiffs, type ConfigurationDiff } from './openDiffs';
import { liveUri } from './uris';

/** A plan and the URI of the document that shows it. */
export interface ShownPlan {
  readonly uri: Uri;
  plan: ConfigurationPlan;
  /** Key of the editor that shows the plan's diffs. */
  diffKey?: string | undefined;
}

/**
 * Opens the diffs of what a plan sends in the editor group to the right of the active one, and closes its earlier diffs.
 * The live configuration is on the left, so that green marks what Apply adds.
 */
export async function replacePlanDiffs(page: ShownPlan): Promise<void> {
  const { uri, plan } = page;
  await window.tabGroups.close(diffTabsOf(page), true);
  const diffs = plan.items.filter(isSent).map((item) => buildDiff(item, page));
  if (diffs.length === 0) return;
  const { activeTabGroup, all } = window.tabGroups;
  const hasGroupToRight = all.some(({ viewColumn }) => viewColumn > activeTabGroup.viewColumn);
  await commands.executeCommand(
    hasGroupToRight ? 'workbench.action.focusRightGroup' : 'workbench.action.newGroupRight',
  );
  const title = diffs.length > 1 ? t('{0}: live ↔ after Apply', uri.path.slice(1)) : undefined;
  page.diffKey = await openDiffs(diffs, { left: t('live in {0}', plan.context), right: t('after Apply') }, title);
}

export function diffTabsOf({ diffKey }: ShownPlan): Tab[] {
  return window.tabGroups.all.flatMap(({ tabs }) => tabs).filter((tab) => keyOfDiffTab(tab) === diffKey);
}

/** Returns whether two plans have diffs of the same documents, whose contents may differ. */
export function haveSameDiffs(one: ConfigurationPlan, other: ConfigurationPlan): boolean {
  const keyOf = ({ items }: ConfigurationPlan) =>
    JSON.stringify(items.filter(isSent).map((item) => [fragmentOf(item), item.change.action]));
  return keyOf(one) === keyOf(other);
}

/** Returns whether the plan creates, updates or deletes anything. */
export function hasChanges({ plan }: ShownPlan): boolean {
  return countChanges(plan) > 0;
}

/** The right side is not the file itself, which can be edited after the plan has read it. */
function buildDiff(item: PlannedConfiguration, { uri, plan: { context } }: ShownPlan): ConfigurationDiff {
  const {
    change: { stream, consumer },
    live,
    source,
  } = item;
  const name = source.form === 'plain' ? basename(source.file) : configurationFileName(stream, consumer);
  const right = uri.with({ path: `/${stream}/${name}`, fragment: fragmentOf(item) });
  const of = { context, stream, ...(consumer !== undefined && { consumer }), form: right };
  return { name, right, ...(live && { left: liveUri(of, stream, name) }) };
}

/** Returns the text that identifies an item in a URI. Names cannot contain a dot. */
function fragmentOf({ change: { stream, consumer = '' } }: PlannedConfiguration): string {
  return `${stream}.${consumer}`;
}

/** Returns the text of the right side of a plan's diff, or undefined for any other document. */
export function renderPlannedConfiguration(page: ShownPlan, { scheme, fragment }: Uri): string | undefined {
  if (scheme !== uriSchemes.plan || fragment === '') return undefined;
  const source = page.plan.items.find((item) => fragmentOf(item) === fragment)?.source;
  return source === undefined ? '' : formatConfiguration(source.kind, source.config);
}
