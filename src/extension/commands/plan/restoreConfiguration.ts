import { toDryRunResult } from '../../../engine';
import type { Services } from '../../createServices';
import { readToken } from '../options/backupOptions';
import type { Command } from '../options/command';
import { readConfigurationRequest } from '../options/configurationOptions';
import { readPermit } from '../options/readOptions';
import type { ConfigurationPrompts } from './configurationPrompts';

/**
 * Creates the command that creates missing streams and consumers and, with `updateStreams`, updates those that differ.
 */
export function createRestoreConfigurationCommand(
  { configurations, guard }: Pick<Services, 'configurations' | 'guard'>,
  prompts: ConfigurationPrompts,
): Command<'restoreConfiguration'> {
  return {
    run: async (options) => {
      const { request, dryRun } = readConfigurationRequest(options);
      const permit = dryRun ? undefined : readPermit(guard, options);
      const token = readToken(options);
      const plan = await configurations.plan(request, token);
      if (permit !== undefined) return await configurations.apply(permit, request, plan, token);
      return toDryRunResult(plan);
    },
    prompt: async (selection) => {
      await prompts.review(selection);
    },
  };
}
