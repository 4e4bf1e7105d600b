import { readdirSync } from 'node:fs';
import type { Line } from '../output';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { isSetFolderName } from '../../engine';
import { joinNames, ShellCommand } from '../../engine/helpers';
import { listAcceptedFlags, type CommandName } from '../commandTable';
import { findContext } from '../findContext';
import { flags, type FlagValues } from '../flags';
import { hideSecrets, repeatFlags } from '../formatFlags';
import { unnamedServer } from '../resolveConnection';
import { remotePrefixPattern } from './interpretFlags';

/** Flags of the NATS CLI that ask for what this tool does by default. */
const impliedFlags = {
  data: { type: 'boolean' },
  consumers: { type: 'boolean' },
  progress: { type: 'boolean' },
  force: { type: 'boolean', short: 'f' },
  'critical-warnings': { type: 'boolean', short: 'w' },
} as const;

const unsupportedFlags = {
  'chunk-size': { type: 'string' },
  timeout: { type: 'string' },
  'connection-name': { type: 'string' },
  'js-event-prefix': { type: 'string' },
  trace: { type: 'boolean' },
} as const;

type Operation = 'backUpStream' | 'backUpAccount' | 'restore' | 'validate';

/** The commands of the NATS CLI, with their aliases. Its newer versions start all of them with `backup`. */
const natsCommands: readonly [words: RegExp, operation: Operation][] = [
  [/^((stream|str|st|s) (backup|snapshot)|backup stream)(?= |$)/, 'backUpStream'],
  [/^((account|a) (backup|snapshot)|backup account)(?= |$)/, 'backUpAccount'],
  [/^((stream|str|st|s|account|a) restore|backup restore (stream|account))(?= |$)/, 'restore'],
  [/^backup validate(?= |$)/, 'validate'],
];

interface Translation {
  command: CommandName;
  source?: string;
  values: FlagValues;
}

/** Returns lines with the equivalent of a command line of the NATS CLI, or undefined if it is not one. Never throws. */
export async function translateNatsCommand(args: string[]): Promise<Line[] | undefined> {
  const parsed = parseNatsCommand(args[0] === 'nats' ? args.slice(1) : args);
  if (parsed === undefined) return undefined;
  // The location of another tool would be rejected, and can contain a password.
  const operands = parsed.operands.map((word) => (remotePrefixPattern.test(word) ? '<FOLDER>' : word));
  const { command, source, values } = translate(parsed.operation, operands, parsed.values);
  const context = await findContext({ context: values.context, flags: values }).catch(() => undefined);
  if (command === 'backup' && context === undefined) values.name ??= unnamedServer;
  const accepted = listAcceptedFlags(command);
  const words = [command, ...(source === undefined ? [] : [source]), ...repeatFlags(hideSecrets(values), accepted)];
  const omitted = Object.keys(values).filter(
    (name) => !(name in impliedFlags) && !accepted.some((each) => each === name),
  );
  return [
    'The equivalent of this NATS CLI command is:',
    new ShellCommand(['jetstream-backup', ...words], 2),
    ...(omitted.length === 0 ? [] : [`There is no equivalent of ${joinNames(omitted.map((name) => `--${name}`))}.`]),
  ];
}

function parseNatsCommand(
  args: string[],
): { operation: Operation; operands: string[]; values: FlagValues } | undefined {
  let parsed;
  try {
    parsed = parseArgs({ args, options: { ...flags, ...impliedFlags, ...unsupportedFlags }, allowPositionals: true });
  } catch {
    return undefined;
  }
  const { positionals, values } = parsed;
  for (const [pattern, operation] of natsCommands) {
    const [words] = pattern.exec(positionals.join(' ')) ?? [];
    if (words !== undefined) return { operation, operands: positionals.slice(words.split(' ').length), values };
  }
  // Until 2022, the commands for an account had no prefix. The name of a stream has no dot or slash.
  const [command, ...operands] = positionals;
  if (operands.length !== 1) return undefined;
  if (command === 'backup' && (values.data || /[./\\]/.test(operands.join())))
    return { operation: 'backUpAccount', operands, values };
  return command === 'restore' && values['update-streams'] ? { operation: 'restore', operands, values } : undefined;
}

function translate(operation: Operation, operands: readonly string[], values: FlagValues): Translation {
  const [first, second] = operands;
  const folder = operands.at(-1) ?? '<FOLDER>';
  switch (operation) {
    case 'backUpStream':
      return {
        command: 'backup',
        values: { ...values, stream: [first ?? '<STREAM>'], directory: second ?? '<FOLDER>' },
      };
    case 'backUpAccount':
      return { command: 'backup', values: { ...values, directory: folder } };
    case 'validate':
      return readFrom(folder, 'verify', values);
    case 'restore': {
      if (hasOnlyConfigurations(folder)) return { command: 'apply', source: folder, values };
      const { 'update-streams': updatesStreams, ...others } = values;
      return readFrom(folder, 'restore', {
        ...others,
        // Older versions have the stream's name before the folder.
        ...(first !== undefined && second !== undefined && { stream: [first] }),
        ...(updatesStreams && { existing: 'update' }),
      });
    }
  }
}

/** Uses a folder as the source, unless it is a backup location, as it is after a translated backup. */
function readFrom(folder: string, command: CommandName, values: FlagValues): Translation {
  const [name, ...others] = listNames(folder).filter((each) => listNames(join(folder, each)).some(isSetFolderName));
  if (name === undefined) return { command, source: folder, values };
  // A name with other characters is encoded in the folder's name.
  const isNameKnown = others.length === 0 && /^[\w.-]+$/.test(name);
  return { command, values: { ...(isNameKnown && { name }), ...values, directory: folder } };
}

function hasOnlyConfigurations(folder: string): boolean {
  const names = listNames(folder);
  const hasArchive = (each: readonly string[]) => each.some((name) => /\.(s2|tgz|gz|age)$/.test(name));
  if (!names.some((name) => /^stream_.*\.json$/.test(name)) || hasArchive(names)) return false;
  return !names.some((name) => hasArchive(listNames(join(folder, name))));
}

function listNames(folder: string): string[] {
  try {
    return readdirSync(folder);
  } catch {
    return [];
  }
}
