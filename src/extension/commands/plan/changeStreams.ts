import type { JsonObject } from '../../../engine';
import type { Services } from '../../createServices';
import { countOf } from '../../ui/format';
import { t } from '../../ui/l10n';
import { readStreamsOption, readToken } from '../options/backupOptions';
import type { Command } from '../options/command';
import type { ContextPrompts } from '../contexts/contextPrompts';
import {
  checkOptionNames,
  invalidOptionError,
  readBooleanOption,
  readOptionalStrings,
  readPermit,
  readRequiredString,
} from '../options/readOptions';
import { getSingleContext } from '../options/selection';
import { buildChangeTemplate } from './changeTemplate';
import type { DraftPlanner } from './planChange';
import type { ConfigurationPrompts } from './configurationPrompts';

/** The streams that a draft changes. */
type StreamChangeTarget = { context: string; streams: string[] };

/**
 * Creates the command that applies one configuration change to several streams. The user enters the fields to change in
 * a draft document and then reviews the resulting plan.
 */
export function createChangeStreamsCommand(
  { configurations, guard, drafts }: Pick<Services, 'configurations' | 'guard' | 'drafts'>,
  contexts: ContextPrompts,
): Command<'changeStreams'> {
  return {
    run: async (options) => {
      const raw = checkOptionNames(options, ['context', 'streams', 'change', 'dryRun', 'confirm', 'confirmContext']);
      const streams = readStreamsOption(raw);
      if (streams === undefined) throw invalidOptionError('streams', t('is missing'));
      const request = { context: readRequiredString(raw, 'context'), streams, change: readChange(raw['change']) };
      const dryRun = readBooleanOption(raw, 'dryRun', false);
      const confirmed = readOptionalStrings(raw, 'confirm') ?? [];
      const permit = dryRun ? undefined : readPermit(guard, options);
      const token = readToken(options);
      const plan = await configurations.planChange(request, token);
      if (permit !== undefined) return await configurations.apply(permit, { confirmed }, plan, token);
      return { plan: plan.items.map(({ change }) => change), problems: [], applied: [], failed: [] };
    },
    prompt: async (selection) => {
      const context = await contexts.chooseContextToConnect(
        getSingleContext(selection),
        t('Edit streams in which context?'),
      );
      if (context === undefined) return;
      const configsByName = new Map((await contexts.listStreams(context)).map(({ config }) => [config.name, config]));
      const selected = selection.contexts[0]?.streams;
      const chosen = selected ?? (await contexts.streams(context, t('Edit which streams in {0}?', context)));
      const configs = chosen?.toSorted().flatMap((name) => configsByName.get(name) ?? []) ?? [];
      if (configs.length === 0) return;
      const streams = configs.map(({ name }) => name);
      await drafts.create(buildChangeTemplate(context, configs), {
        kind: 'change',
        name: t('Change {0} in {1}', countOf(configs.length, 'stream'), context),
        title: t('Preview Changes to {0} in {1}', countOf(configs.length, 'Stream'), context),
        request: { context, streams } satisfies StreamChangeTarget,
      });
    },
  };
}

/** Returns the callback that plans the stream change described in a draft. */
export function createStreamChangePlanner(prompts: ConfigurationPrompts): DraftPlanner {
  return async (request, change, isLatest) => {
    const result = await prompts.reviewChange({ ...(request as StreamChangeTarget), change }, isLatest);
    return result !== undefined && result.failed.length === 0;
  };
}

function readChange(value: unknown): JsonObject {
  if (typeof value === 'object' && value !== null && !Array.isArray(value)) return value as JsonObject;
  throw invalidOptionError('change', t('must be an object with stream configuration fields'));
}
