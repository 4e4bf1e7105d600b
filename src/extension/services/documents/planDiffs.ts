import { basename } from 'node:path';
import { commands, window, type Uri } from 'vscode';
import {
  configurationFileName,
  formatConfiguration,
  type ConfigurationPlan,
  type PlannedConfiguration,
} from '../../../engine';
import { uriSchemes } from '../../ids';
import { t } from '../../ui/l10n';
import { openDiffs, type ConfigurationDiff } from './openDiffs';
import { fileUriOf } from './remoteFiles';
import { liveUri } from './uris';

/** A plan and the URI of the document that shows it. */
export interface ShownPlan {
  readonly uri: Uri;
  plan: ConfigurationPlan;
}

/**
 * Opens the diffs of a plan, with the live configuration on the left and the planned one on the right, so that green
 * marks what Apply adds.
 */
export async function openPlanDiffs({ uri, plan }: ShownPlan): Promise<void> {
  const changed = plan.items.filter(({ change }) => change.action !== 'unchanged' && change.error === undefined);
  const diffs = changed.map((item) => buildDiff(item, uri, plan));
  const title = diffs.length > 1 ? t('{0}: live ↔ after Apply', uri.path.slice(1)) : undefined;
  await openDiffs(diffs, { left: t('live in {0}', plan.context), right: t('after Apply') }, title);
  if (title === undefined) return;
  const tabs = window.tabGroups.all.flatMap((group) => group.tabs);
  await window.tabGroups.close(
    tabs.filter(({ label, isActive }) => !isActive && label.startsWith(title)),
    true,
  );
}

/** Opens the diffs of a plan in the editor group to the right of the active one. */
export async function openPlanDiffsBeside(page: ShownPlan): Promise<void> {
  const { activeTabGroup, all } = window.tabGroups;
  const hasGroupToRight = all.some(({ viewColumn }) => viewColumn > activeTabGroup.viewColumn);
  await commands.executeCommand(
    hasGroupToRight ? 'workbench.action.focusRightGroup' : 'workbench.action.newGroupRight',
  );
  await openPlanDiffs(page);
}

/** Returns whether the plan has any diffs to show. */
export function hasDiffs({ plan }: ShownPlan): boolean {
  return plan.items.some(({ change }) => change.action !== 'unchanged' && change.error === undefined);
}

function buildDiff(
  { change: { stream, consumer }, live, source }: PlannedConfiguration,
  page: Uri,
  { context, items }: ConfigurationPlan,
): ConfigurationDiff {
  const of = { stream, ...(consumer === undefined ? {} : { consumer }) };
  const name = source.form === 'plain' ? basename(source.file) : configurationFileName(stream, consumer);
  const index = items.findIndex((item) => item.source === source);
  const right =
    source.form === 'plain'
      ? fileUriOf(source.file)
      : page.with({ path: `/${source.form}/${name}`, fragment: String(index) });
  return { name, right, ...(live === undefined ? {} : { left: liveUri({ context, ...of, form: right }) }) };
}

/**
 * Returns the text of a document that {@link openPlanDiffs} created for a configuration that has no file of its own.
 */
export function renderPlannedConfiguration(page: ShownPlan, { scheme, fragment }: Uri): string | undefined {
  if (scheme !== uriSchemes.plan || fragment === '') return undefined;
  const source = page.plan.items[Number(fragment)]?.source;
  if (source === undefined) return '';
  return formatConfiguration(source.kind, source.config);
}
