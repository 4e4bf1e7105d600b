import { assessCleanUp, describeRestoreLeftover, type CleanedUpStream } from '../../../engine';
import { escapeInvisible } from '../../../engine/helpers';
import type { Services } from '../../createServices';
import { viewIds } from '../../ids';
import type { RestoreCleanUps } from '../../services/recovery/restoreCleanUps';
import { summarizeJudgement } from '../../ui/describeFindings';
import { joinFirstStreams } from '../../ui/format';
import { t } from '../../ui/l10n';
import { createCommandAction, type Notifier } from '../../ui/notify';
import { withViewProgress } from '../../ui/progress';
import { hasOnlyChoice, pickMany, runPromptSteps } from '../../ui/questions/ask';
import { createTypedConfirmationSteps } from '../../ui/questions/typedName';
import type { ContextPrompts } from '../contexts/contextPrompts';
import type { WritePrompts } from '../contexts/writePrompts';
import { readToken } from '../options/backupOptions';
import type { Command } from '../options/command';
import { checkOptionNames, readOptionalStrings, readPermit, readRequiredString } from '../options/readOptions';
import { getSingleContext, type Selection } from '../options/selection';

/** Maximum number of streams that a prompt or notification names. The selected rows may be scrolled out of view. */
const maxNamedStreams = 10;

/** The prompts and notifications that the cleanup uses. */
interface CleanUpPrompts {
  contexts: ContextPrompts;
  writes: WritePrompts;
  notifier: Notifier;
}

/**
 * Creates the command that deletes the leftovers of a failed restore in a cluster: a name that is still in use, a
 * partial stream, or an empty stream.
 */
export function createCleanUpRestoreCommand(
  { restoreCleanUps: cleanUps, recoveries, guard }: Pick<Services, 'restoreCleanUps' | 'recoveries' | 'guard'>,
  prompts: CleanUpPrompts,
): Command<'cleanUpRestore'> {
  return {
    run: async (options) => {
      const raw = checkOptionNames(options, ['context', 'streams', 'confirm', 'confirmContext']);
      const streams = readOptionalStrings(raw, 'streams');
      const confirmed = readOptionalStrings(raw, 'confirm');
      const token = readToken(options);
      if (confirmed === undefined) return await cleanUps.find(readRequiredString(raw, 'context'), streams, token);
      return await cleanUps.cleanUp(readPermit(guard, options), streams, confirmed, token);
    },
    prompt: async (selection) => {
      const context = await promptAndCleanUp(selection, cleanUps, prompts);
      if (context === undefined || recoveries.shown?.context !== context) return;
      await withViewProgress(viewIds.recovery, () => recoveries.show(context));
    },
  };
}

/**
 * Finds leftovers and deletes those that the user confirms.
 *
 * @returns The context if a cleanup was attempted, otherwise undefined.
 */
async function promptAndCleanUp(
  selection: Selection,
  cleanUps: RestoreCleanUps,
  prompts: CleanUpPrompts,
): Promise<string | undefined> {
  const { contexts, writes, notifier } = prompts;
  const title = t('Clean up after failed restores');
  const context = await contexts.chooseContextToConnect(getSingleContext(selection), title);
  if (context === undefined) return undefined;
  writes.assertWritable(context);
  const streams = selection.contexts[0]?.streams;
  const leftovers = (await cleanUps.find(context, streams)).streams.filter(({ outcome }) => outcome === 'found');
  if (leftovers.length === 0) {
    notifier.info(describeNoLeftovers(context, streams));
    return undefined;
  }
  const chosen =
    streams === undefined && !hasOnlyChoice(leftovers) ? await chooseLeftovers(context, leftovers) : leftovers;
  if (chosen === undefined || !(await confirmCleanUp(context, chosen))) return undefined;
  const permit = await writes.requestPermit(context, title);
  if (permit === undefined) return undefined;
  const names = chosen.map(({ name }) => name);
  const { streams: cleaned } = await cleanUps.cleanUp(permit, names, names);
  const deleted = cleaned.filter(({ outcome }) => outcome === 'removed').map(({ name }) => name);
  const restore = createCommandAction(t('Restore Streams…'), 'restoreStream', { context });
  notifier.report(
    summarizeJudgement(assessCleanUp(cleaned), describeDeletedLeftovers(deleted)),
    ...(deleted.length > 0 ? [restore] : []),
  );
  return context;
}

function describeNoLeftovers(context: string, streams: readonly string[] | undefined): string {
  return streams === undefined
    ? t(
        'No leftovers of a failed restore were found in {0}, or the restore is still in progress. Nothing was changed.',
        context,
      )
    : t(
        'No leftovers of a failed restore were found for {0} in {1}, or the restore is still in progress. Nothing was changed.',
        streams.map(escapeInvisible).join(', '),
        context,
      );
}

async function chooseLeftovers(
  context: string,
  leftovers: readonly CleanedUpStream[],
): Promise<CleanedUpStream[] | undefined> {
  const choices = leftovers.map((stream) => ({
    label: escapeInvisible(stream.name),
    description: describeLeftoverStream(stream),
    value: stream,
  }));
  return await pickMany(t('Leftovers of failed restores in {0}', context), t('Select the streams to delete'), choices);
}

/**
 * Prompts the user to type the stream names or their count.
 *
 * @returns Whether the user confirmed.
 */
async function confirmCleanUp(context: string, streams: readonly CleanedUpStream[]): Promise<boolean> {
  const descriptionsByName = new Map(streams.map((stream) => [stream.name, describeLeftoverStream(stream)]));
  const formatPrompt = (name: string) => t('{0} Type its name to delete it.', descriptionsByName.get(name) ?? '');
  const steps = createTypedConfirmationSteps(
    [...descriptionsByName.keys()],
    formatPrompt,
    t('{0} will be deleted.', joinFirstStreams([...descriptionsByName.keys()], maxNamedStreams)),
  );
  return await runPromptSteps(t('Delete the leftovers of failed restores in {0}', context), () => steps);
}

function describeLeftoverStream({ name, left }: CleanedUpStream): string {
  return left === undefined ? '' : describeRestoreLeftover(escapeInvisible(name), left);
}

function describeDeletedLeftovers(names: readonly string[]): string | undefined {
  if (names.length === 0) return undefined;
  const listed = joinFirstStreams(names, maxNamedStreams);
  return names.length === 1
    ? t('Deleted the leftovers of a failed restore of {0}. The name is available again.', listed)
    : t('Deleted the leftovers of failed restores of {0}. The names are available again.', listed);
}
