import { findContextNameProblem } from '../../../engine';
import { areStreamPatterns, traitsOf } from '../../../engine/helpers';
import { t } from '../../ui/l10n';
import type { BackupPrompts } from '../backup/backupPrompts';
import { readToken } from '../options/backupOptions';
import type { Command } from '../options/command';
import {
  checkOptionNames,
  invalidOptionError,
  readBooleanOption,
  readOptionalString,
  readOptionalStrings,
  readRequiredString,
  resolveWorkspacePath,
  type RawOptions,
} from '../options/readOptions';
import { SalvagePrompts, type SalvageServices } from './salvagePrompts';

const knownOptions = [
  'source',
  'directory',
  'name',
  'streams',
  'exclude',
  'account',
  'storeKeyFile',
  'config',
  'dryRun',
];

/** Creates the command that turns the store directory of a stopped server into a backup set. */
export function createSalvageStoreCommand(services: SalvageServices, backups: BackupPrompts): Command<'salvageStore'> {
  const { transfers } = services;
  const prompts = new SalvagePrompts(services, backups);
  return {
    run: async (options) => {
      const raw = checkOptionNames(options, knownOptions);
      const request = {
        source: readSource(raw),
        backupFolder: transfers.backupFolder(readOptionalString(raw, 'directory')),
        context: readName(raw) ?? (await prompts.findDefaultName()),
        streams: readPatterns(raw, 'streams'),
        exclude: readPatterns(raw, 'exclude'),
        account: readOptionalString(raw, 'account'),
        storeKeyFile: readPath(raw, 'storeKeyFile'),
        config: readPath(raw, 'config'),
        dryRun: readBooleanOption(raw, 'dryRun', false),
      };
      return await transfers.salvage(request, readToken(options));
    },
    prompt: ({ sources }) => prompts.salvage(sources.map(({ source }) => source)),
  };
}

function readSource(raw: RawOptions): string {
  const source = readRequiredString(raw, 'source');
  if (traitsOf(source).isOnDisk) return resolveWorkspacePath(source);
  throw invalidOptionError('source', t('is in object storage. Download it, and specify the local folder or tar file'));
}

function readName(raw: RawOptions): string | undefined {
  const name = readOptionalString(raw, 'name');
  const problem = name === undefined ? undefined : findContextNameProblem(name);
  if (problem !== undefined) throw invalidOptionError('name', problem);
  return name;
}

function readPatterns(raw: RawOptions, option: string): string[] | undefined {
  const patterns = readOptionalStrings(raw, option);
  if (patterns === undefined || areStreamPatterns(patterns)) return patterns;
  throw invalidOptionError(option, t('must contain stream names, in which * matches any text'));
}

function readPath(raw: RawOptions, option: string): string | undefined {
  const path = readOptionalString(raw, option);
  return path && resolveWorkspacePath(path, option);
}
