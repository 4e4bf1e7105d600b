import {
  LanguageModelTextPart,
  LanguageModelToolResult,
  lm,
  workspace,
  type CancellationToken,
  type Disposable,
} from 'vscode';
import {
  BackupError,
  latestBackupOf,
  listBackupsBeforeResets,
  planRepair,
  type StreamRepair,
  type VerifiedBackup,
} from '../../engine';
import type { ComparedConfiguration, JetStreamVerbs } from '../api';
import { readStreamsOption } from '../commands/options/backupOptions';
import {
  checkOptionNames,
  readBooleanOption,
  readOptionalString,
  readOptionalStrings,
  type RawOptions,
} from '../commands/options/readOptions';
import type { Services } from '../createServices';
import type { BackupSets } from '../services/backups/backupSets';
import type { ListedBackup } from '../services/backups/listedBackup';
import { Disposables } from '../services/disposables';
import type { Settings } from '../services/settings';
import { t } from '../ui/l10n';
import { sanitizeLine } from '../ui/sanitize';
import { AgentAccessGuard } from './agentAccessGuard';
import { formatToolResult, presentRecovery, presentVerification, sortProblemsFirst } from './formatToolResult';

/** Registers the read-only language model tools. They work only in a trusted workspace. */
export function registerTools(api: JetStreamVerbs, services: ToolServices): Disposable {
  const registrations = new Disposables();
  // Some editors that are derived from VS Code lack this API, although their version includes it.
  if ((lm as Partial<typeof lm> | undefined)?.registerTool === undefined) return registrations;
  for (const [name, tool] of Object.entries(createTools(api, services))) {
    registrations.add(
      lm.registerTool<RawOptions>(name, {
        prepareInvocation: ({ input }) => ({ invocationMessage: sanitizeLine(tool.title(input)) }),
        invoke: async ({ input }, token) => {
          if (!workspace.isTrusted) {
            throw new BackupError('notSupported', t('Agents can use the JetStream tools only in a trusted workspace.'));
          }
          return new LanguageModelToolResult([
            new LanguageModelTextPart(formatToolResult(await tool.answer(input, token))),
          ]);
        },
      }),
    );
  }
  return registrations;
}

/** A tool that an agent can call. No tool changes a server or a backup, or opens an editor. */
interface Tool {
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
export type ToolServices = Pick<Services, 'access' | 'backupSets' | 'connections' | 'contexts' | 'settings'>;

/** Creates all tools, keyed by their names in `package.json`. */
function createTools(api: JetStreamVerbs, services: ToolServices): Readonly<Record<string, Tool>> {
  const accessGuard = new AgentAccessGuard(services.contexts, services.connections, services.backupSets);
  return {
    jetstream_contexts: {
      title: () => t('Listing JetStream contexts'),
      answer: () => services.access.listKnownContexts(),
    },
    jetstream_backups: createBackupsTool(services.backupSets),
    jetstream_verify: createVerifyTool(api, accessGuard),
    jetstream_compare: createCompareTool(api, accessGuard),
    jetstream_plan: createPlanTool(api, accessGuard),
    jetstream_recovery: createRecoveryTool(api, accessGuard, services.settings),
  };
}

function createBackupsTool(sets: BackupSets): Tool {
  return {
    title: () => t('Listing JetStream backups'),
    answer: async (input) => {
      const context = readOptionalString(input, 'context');
      sets.remote.reload();
      const { backups: listed, unread } = await sets.listEverywhere();
      const allBackups = listed.sort((a, b) => b.time - a.time).map(describeBackup);
      const backups = context === undefined ? allBackups : allBackups.filter((backup) => backup.context === context);
      const entries: [string, VerifiedBackup][] = [];
      const repairs: StreamRepair[] = [];
      for (const each of new Set(backups.flatMap((backup) => backup.context ?? []))) {
        const { catalog } = await sets.readCatalog(each);
        for (const entry of await catalog.selectRecoveryBackups()) entries.push(entry);
        for (const repair of await planRepair(catalog)) if (repair.action !== 'none') repairs.push(repair);
      }
      const repairsByDirectory = Map.groupBy(repairs, ({ backup }) => backup?.directory);
      const entriesByLatestDirectory = Map.groupBy(entries, ([, backup]) => latestBackupOf(backup)?.directory);
      const entriesByPreResetDirectory = Map.groupBy(
        entries.flatMap(([stream, backup]) => listBackupsBeforeResets(backup).map((each) => [stream, each] as const)),
        ([, { directory }]) => directory,
      );
      const entriesByDamagedDirectory = Map.groupBy(entries, ([, { isDamaged, directory }]) => isDamaged && directory);
      const described = backups.map((backup) => ({
        ...backup,
        repairs: repairsByDirectory.get(backup.path)?.map(({ name }) => name),
        latestGoodOf: entriesByLatestDirectory.get(backup.path)?.map(([stream]) => stream),
        lastBeforeResetOf: entriesByPreResetDirectory.get(backup.path)?.map(([stream]) => stream),
        damagedBeforeResetOf: entriesByDamagedDirectory.get(backup.path)?.map(([stream]) => stream),
      }));
      return [
        ...unread.map(({ url, error }) => ({ path: url, kind: 'unreadLocation', reason: error.message })),
        ...described,
      ];
    },
  };
}

function describeBackup(backup: ListedBackup) {
  const { kind, path, time, condition } = backup;
  // Include the age, because a model does not know the current time.
  const ageHours = Math.round((Date.now() - time) / 360_000) / 10;
  const commonFields = { path, kind, time: new Date(time), ageHours, state: condition.state, reason: condition.reason };
  if (backup.kind !== 'set') return { ...commonFields, context: undefined };
  return { ...commonFields, ...backup.summary, isIncomplete: condition.isIncomplete, gaps: condition.gaps };
}

function createVerifyTool(api: JetStreamVerbs, accessGuard: AgentAccessGuard): Tool {
  return {
    title: ({ source }) => t('Verifying {0}', String(source)),
    answer: async (input, token) =>
      presentVerification(
        await api.verifyBackup({ source: await accessGuard.readAllowedPath(input, 'source'), token }),
      ),
  };
}

function createCompareTool(api: JetStreamVerbs, accessGuard: AgentAccessGuard): Tool {
  const compare = async (input: RawOptions, token: CancellationToken) => {
    const source = await accessGuard.readAllowedPath(input, 'source');
    const sharedOptions = { openDiffs: false, token };
    if (input['other'] !== undefined) {
      checkOptionNames(input, ['source', 'other']);
      return await api.compareBackups({
        left: source,
        right: await accessGuard.readAllowedPath(input, 'other'),
        ...sharedOptions,
      });
    }
    return await api.compareWithLive({
      context: await accessGuard.context(input),
      source,
      ...readStreamFilter(input),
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

function createPlanTool(api: JetStreamVerbs, accessGuard: AgentAccessGuard): Tool {
  return {
    title: ({ source, context }) =>
      t('Planning configuration changes from {0} for {1}', String(source), String(context)),
    answer: async (input, token) => {
      const { plan, problems } = await api.restoreConfiguration({
        context: await accessGuard.context(input),
        source: await accessGuard.readAllowedPath(input, 'source'),
        ...readStreamFilter(input),
        updateStreams: readBooleanOption(input, 'updateStreams', true),
        dryRun: true,
        token,
      });
      const changes = plan.filter(({ action }) => action !== 'unchanged');
      const unchanged = plan.length - changes.length;
      return { unchanged, plan: sortProblemsFirst(changes, ({ action }) => action === 'refused'), problems };
    },
  };
}

function createRecoveryTool(api: JetStreamVerbs, accessGuard: AgentAccessGuard, settings: Settings): Tool {
  return {
    title: ({ context }) => t('Assessing recovery for {0}', String(context)),
    answer: async (input, token) => {
      const context = await accessGuard.context(input);
      // An assessment also connects to the system context.
      const systemContext = settings.systemContextOf(context);
      if (systemContext !== undefined) await accessGuard.assertContextAllowed(systemContext);
      const without = readOptionalStrings(input, 'without');
      const report = await api.assessRecovery({ context, ...(without && { without }), token });
      return presentRecovery(report, systemContext !== undefined);
    },
  };
}

function readStreamFilter(input: RawOptions): { streams?: string[] } {
  const streams = readStreamsOption(input);
  return streams === undefined ? {} : { streams };
}
