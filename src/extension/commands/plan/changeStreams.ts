import { Uri, workspace } from 'vscode';
import { BackupError, toDryRunResult, type JsonObject, type JsonValue, type StreamConfig } from '../../../engine';
import {
  escapeInvisible,
  isObject,
  JsoncSyntaxError,
  parseJsonc,
  RepeatedNameError,
  stringifyJson,
} from '../../../engine/helpers';
import type { Services } from '../../createServices';
import type { Drafts } from '../../services/documents/drafts';
import { countOf, formatFirstNames } from '../../ui/format';
import { t } from '../../ui/l10n';
import type { ContextPrompts } from '../contexts/contextPrompts';
import { readStreamsOption, readToken } from '../options/backupOptions';
import type { Command, RowCommand } from '../options/command';
import {
  checkOptionNames,
  invalidOptionError,
  readBooleanOption,
  readOptionalStrings,
  readPermit,
  readRequiredString,
} from '../options/readOptions';
import { getSingleContext } from '../options/selection';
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
      const raw = checkOptionNames(options, [
        'context',
        'streams',
        'change',
        'dryRun',
        'confirm',
        'confirmContext',
        'backupFirst',
      ]);
      const streams = readStreamsOption(raw);
      if (streams === undefined) throw invalidOptionError('streams', t('is missing'));
      const request = { context: readRequiredString(raw, 'context'), streams, change: readChange(raw['change']) };
      const dryRun = readBooleanOption(raw, 'dryRun', false);
      const confirmed = readOptionalStrings(raw, 'confirm') ?? [];
      const backUpFirst = readBooleanOption(raw, 'backupFirst', true);
      const permit = dryRun ? undefined : readPermit(guard, options);
      const token = readToken(options);
      const plan = await configurations.planChange(request, token);
      if (permit !== undefined) return await configurations.apply(permit, { confirmed, backUpFirst }, plan, token);
      return toDryRunResult(plan);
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

/**
 * Creates a plan from a draft and lets the user decide on it.
 *
 * @param isLatest Called when the plan is ready. Returns false if the draft has been planned again since, in which case
 * this plan must not be offered.
 * @returns Whether the plan was applied, in which case the draft is no longer needed.
 */
type DraftPlanner = (request: JsonObject, content: JsonObject, isLatest: () => boolean) => Promise<boolean>;

/**
 * Creates the command that turns a draft into a plan. It runs on *Save*, from the CodeLens above the draft,
 * and from the editor title button.
 */
export function createPlanChangeCommand(drafts: Pick<Drafts, 'find' | 'close'>, planDraft: DraftPlanner): RowCommand {
  const latestPlanByDraft = new Map<string, symbol>();
  return async ({ draft }) => {
    const uri = draft === undefined ? undefined : Uri.parse(draft, true);
    const draftEntry = uri && drafts.find(uri);
    if (uri === undefined || draftEntry === undefined)
      throw new BackupError(
        'internal',
        t('This draft is no longer available. Run the command again to create a new one.'),
      );
    const key = uri.toString();
    const planId = Symbol();
    latestPlanByDraft.set(key, planId);
    const isLatest = () => latestPlanByDraft.get(key) === planId;
    if (await planDraft(draftEntry.request, await readDraft(uri), isLatest)) await drafts.close(uri);
  };
}

/**
 * Parses the content of a draft.
 *
 * @throws BackupError `invalidOption` if the content is not a JSON object. For a syntax error, the message includes the
 * position.
 */
async function readDraft(uri: Uri): Promise<JsonObject> {
  const document = await workspace.openTextDocument(uri);
  let content: JsonValue;
  try {
    content = parseJsonc(document.getText());
  } catch (error) {
    if (!(error instanceof JsoncSyntaxError || error instanceof RepeatedNameError)) throw error;
    const { line, character } = document.positionAt(error.offset);
    const location = t('line {0}, column {1}', line + 1, character + 1);
    const text =
      error instanceof RepeatedNameError
        ? t('The document has {0} ({1}). Fix it, then try again.', error.what, location)
        : t('The document is not valid JSON ({0}). Fix it, then try again.', location);
    throw new BackupError('invalidOption', text, { cause: error });
  }
  if (isObject(content)) return content;
  throw new BackupError('invalidOption', t('The document must be an object with stream configuration fields.'));
}

/**
 * Configuration fields that the draft template suggests, because they are most often changed across many streams. The
 * user can add others.
 */
const suggestedFields = [
  'num_replicas',
  'placement',
  'max_age',
  'max_bytes',
  'max_msgs',
  'max_msgs_per_subject',
] as const;

/** Builds the initial text of the draft for changing several streams, prefilled with current values. */
function buildChangeTemplate(context: string, configs: readonly StreamConfig[]): string {
  const names = configs.map(({ name }) => escapeInvisible(name));
  const nameList = formatFirstNames(names, 8);
  const help = t(
    'Durations are in nanoseconds and sizes in bytes. Save this document to preview\nthe changes for each stream. Nothing is sent until you apply the plan.',
  );
  return [
    `// ${t('Changes to {0} in {1}:', countOf(names.length, 'stream'), context)}`,
    `// ${nameList}`,
    `// ${t('Only the fields that you specify here are changed. Use null to remove a field.')}`,
    ...help.split('\n').map((line) => `// ${line}`),
    '{',
    ...suggestedFields.map((field) => `  // "${field}": ${formatCurrentValue(configs, field)},`),
    '}',
    '',
  ].join('\n');
}

/**
 * Returns the field's value in the first stream, or its default, as JSON. If the streams differ, the value is only an
 * example.
 */
function formatCurrentValue(configs: readonly StreamConfig[], field: (typeof suggestedFields)[number]): string {
  const values = configs.map((config) => stringifyJson((config[field] as JsonValue) ?? defaults[field]));
  const [first = ''] = values;
  return first;
}

const defaults: Readonly<Record<(typeof suggestedFields)[number], JsonValue>> = {
  num_replicas: 1,
  placement: { tags: [] },
  max_age: 0,
  max_bytes: -1,
  max_msgs: -1,
  max_msgs_per_subject: -1,
};
