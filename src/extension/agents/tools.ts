import type { CancellationToken } from 'vscode';
import { latestOf, type VerifiedBackup } from '../../engine';
import { groupBy } from '../../engine/helpers';
import type { ComparedConfiguration, JetStreamVerbs } from '../api';
import { readStreamsOption } from '../commands/options/backupOptions';
import {
  flag,
  optionalText,
  optionalTexts,
  rejectUnknownOptions,
  type RawOptions,
} from '../commands/options/readOptions';
import type { BackupSets, ListedBackup } from '../services/backups/backupSets';
import type { Connections } from '../services/contexts/connections';
import type { Contexts } from '../services/contexts/contexts';
import type { ContextAccess } from '../services/runs/contextAccess';
import type { Settings } from '../services/settings';
import { t } from '../ui/l10n';
import { AgentLimits } from './agentLimits';
import { sortProblemsFirst } from './formatToolResult';

/** A tool that an agent can call. No tool changes a server or a backup, or opens an editor. */
export interface Tool {
  /** Returns the progress message, such as `Verifying …`. */
  title(input: RawOptions): string;
  /**
   * Runs the tool.
   *
   * @param input Unvalidated input. Never forward the whole object to a command.
   * @returns Plain data.
   */
  answer(input: RawOptions, token: CancellationToken): Promise<unknown>;
}

/** Services that the tools need in addition to the extension's API. */
export interface ToolServices {
  access: ContextAccess;
  backupSets: BackupSets;
  connections: Connections;
  contexts: Contexts;
  settings: Settings;
}

/** Creates all tools, keyed by their names in `package.json`. */
export function createTools(verbs: JetStreamVerbs, services: ToolServices): Readonly<Record<string, Tool>> {
  const limits = new AgentLimits(services.contexts, services.connections, services.backupSets);
  return {
    jetstream_contexts: { title: () => t('Listing JetStream contexts'), answer: () => services.access.known() },
    jetstream_backups: backupsTool(services.backupSets),
    jetstream_verify: verifyTool(verbs, limits),
    jetstream_compare: compareTool(verbs, limits),
    jetstream_plan: planTool(verbs, limits),
    jetstream_recovery: recoveryTool(verbs, limits, services.settings),
  };
}

function backupsTool(sets: BackupSets): Tool {
  return {
    title: () => t('Listing JetStream backups'),
    answer: async (input) => {
      const context = optionalText(input, 'context');
      const all = (await sets.listAll()).sort((a, b) => b.time - a.time).map(describeBackup);
      const backups = context === undefined ? all : all.filter((backup) => backup.context === context);
      const entries: [string, VerifiedBackup][] = [];
      for (const each of new Set(backups.flatMap((backup) => backup.context ?? []))) {
        for (const entry of await (await sets.readCatalog(each)).backups()) entries.push(entry);
      }
      const latest = groupBy(entries, ([, backup]) => latestOf(backup)?.directory);
      const beforeReset = groupBy(entries, ([, { reset, directory }]) => reset && directory);
      return backups.map((backup) => ({
        ...backup,
        latestGoodOf: latest.get(backup.path)?.map(([stream]) => stream),
        lastBeforeResetOf: beforeReset.get(backup.path)?.map(([stream]) => stream),
      }));
    },
  };
}

function describeBackup(backup: ListedBackup) {
  const { kind, path, time, condition } = backup;
  // Include the age, because a model does not know the current time.
  const ageHours = Math.round((Date.now() - time) / 360_000) / 10;
  const common = { path, kind, time: new Date(time), ageHours, state: condition.state, reason: condition.reason };
  return backup.kind === 'set' ? { ...common, ...backup.summary } : { ...common, context: undefined };
}

function verifyTool(verbs: JetStreamVerbs, limits: AgentLimits): Tool {
  return {
    title: ({ source }) => t('Verifying {0}', String(source)),
    answer: async (input, token) => {
      const result = await verbs.verifyBackup({ source: await limits.path(input, 'source'), token });
      const archives = sortProblemsFirst(
        result.archives,
        (each) => each.problems.length > 0 || 'notRestorable' in each,
      );
      return { ...result, archives };
    },
  };
}

function compareTool(verbs: JetStreamVerbs, limits: AgentLimits): Tool {
  const compare = async (input: RawOptions, token: CancellationToken) => {
    const source = await limits.path(input, 'source');
    const sharedOptions = { openDiffs: false, token };
    if (input['other'] !== undefined) {
      rejectUnknownOptions(input, ['source', 'other']);
      return await verbs.compareBackups({ left: source, right: await limits.path(input, 'other'), ...sharedOptions });
    }
    return await verbs.compareWithLive({
      context: await limits.context(input),
      source,
      ...streamsOf(input),
      ...sharedOptions,
    });
  };
  return {
    title: ({ source, other, context }) => t('Comparing {0} with {1}', String(source), String(other ?? context)),
    answer: async (input, token) => {
      const { compared, problems } = await compare(input, token);
      const notSame = compared.filter(({ state }: ComparedConfiguration<string>) => state !== 'same');
      return { same: compared.length - notSame.length, notSame, problems };
    },
  };
}

function planTool(verbs: JetStreamVerbs, limits: AgentLimits): Tool {
  return {
    title: ({ source, context }) =>
      t('Planning configuration changes from {0} for {1}', String(source), String(context)),
    answer: async (input, token) => {
      const { plan, problems } = await verbs.restoreConfiguration({
        context: await limits.context(input),
        source: await limits.path(input, 'source'),
        ...streamsOf(input),
        updateStreams: flag(input, 'updateStreams', true),
        dryRun: true,
        token,
      });
      const changes = plan.filter(({ action }) => action !== 'unchanged');
      const unchanged = plan.length - changes.length;
      return { unchanged, plan: sortProblemsFirst(changes, ({ action }) => action === 'refused'), problems };
    },
  };
}

function recoveryTool(verbs: JetStreamVerbs, limits: AgentLimits, settings: Settings): Tool {
  return {
    title: ({ context }) => t('Assessing recovery for {0}', String(context)),
    answer: async (input, token) => {
      const context = await limits.context(input);
      // An assessment also connects to the system context.
      const systemContext = settings.systemContextOf(context);
      if (systemContext !== undefined) await limits.assertOpen(systemContext);
      const without = optionalTexts(input, 'without');
      const { streams, ...report } = await verbs.assessRecovery({ context, ...(without && { without }), token });
      const notHealthy = streams.filter(({ verdict }) => verdict !== 'healthy');
      return { ...report, healthy: streams.length - notHealthy.length, notHealthy };
    },
  };
}

function streamsOf(input: RawOptions): { streams?: string[] } {
  const streams = readStreamsOption(input);
  return streams === undefined ? {} : { streams };
}
