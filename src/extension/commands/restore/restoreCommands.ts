import { BackupError, parseNextSequenceOption, repair, type RepairRequest } from '../../../engine';
import type { RepairResult } from '../../api';
import type { Services } from '../../createServices';
import type { StartInContext } from '../../services/runs/transfers';
import { joinNames } from '../../ui/format';
import { t } from '../../ui/l10n';
import { readToken } from '../options/backupOptions';
import type { Command, RowCommand } from '../options/command';
import {
  checkOptionNames,
  invalidOptionError,
  readBooleanOption,
  readOptionalString,
  readOptionalStrings,
  readPermit,
  readRequiredString,
} from '../options/readOptions';
import { readOverrides, readRestoreOptions } from '../options/restoreOptions';
import type { RestorePrompts } from './restorePrompts';

/** Creates the command that verifies and then restores all streams in a backup, or the selected ones. */
export function createRestoreStreamCommand(
  { transfers, guard }: Pick<Services, 'transfers' | 'guard'>,
  prompts: RestorePrompts,
): Command<'restoreStream'> {
  return {
    run: async (options) => {
      const request = readRestoreOptions(options);
      const permit = readPermit(guard, options);
      const token = readToken(options);
      const plan = await transfers.planRestore(request, token);
      const result = await transfers.restore(permit, request, plan, token);
      return { ...result, ...(plan.gaps && { gaps: plan.gaps }) };
    },
    prompt: async (selection) => {
      transfers.prestartWorker('restore');
      await prompts.restore(selection);
    },
  };
}

const knownOptions = [
  'context',
  'streams',
  'exclude',
  'existing',
  'dryRun',
  'allowOtherAccount',
  'nextSequence',
  'config',
  'confirm',
  'confirmContext',
];

/** Creates the API's repair. Without options, it is the same as _Restore Lost Streams…_. */
export function createRepairCommand(
  { transfers, guard, backupSets }: Pick<Services, 'transfers' | 'guard' | 'backupSets'>,
  restoreLostStreams: RowCommand,
): Command<'repair'> {
  return {
    run: async (options) => {
      const raw = checkOptionNames(options, knownOptions);
      const context = readRequiredString(raw, 'context');
      const confirmed = readOptionalStrings(raw, 'confirm') ?? [];
      const existing = readOptionalString(raw, 'existing') ?? 'merge';
      if (existing !== 'merge' && existing !== 'replace')
        throw invalidOptionError('existing', t('must be "merge" or "replace"'));
      const isMergeConfirmed = (stream: string) => confirmed.includes('*') || confirmed.includes(stream);
      const request = {
        streams: readOptionalStrings(raw, 'streams'),
        exclude: readOptionalStrings(raw, 'exclude'),
        dryRun: readBooleanOption(raw, 'dryRun', false),
        allowOtherAccount: readBooleanOption(raw, 'allowOtherAccount', false),
        nextSequence: parseNextSequenceOption(readOptionalString(raw, 'nextSequence')),
        overrides: readOverrides(raw),
        readBackups: () => backupSets.readForRestore(context),
        existing,
        approve: ({ toConfirm, merged }) =>
          requireConfirmation(
            toConfirm.filter((name) => !(merged.includes(name) ? isMergeConfirmed(name) : confirmed.includes(name))),
          ),
      } satisfies Partial<RepairRequest>;
      const start: StartInContext<RepairResult> = (target, ctx) => repair({ ...request, ...target }, ctx);
      const token = readToken(options);
      return request.dryRun
        ? await transfers.run(context, { title: t('Checking {0} for data loss', context), token }, start)
        : await transfers.runRestore(
            readPermit(guard, options),
            { title: t('Restoring the lost streams of {0}', context), token },
            start,
          );
    },
    prompt: async (selection) => void (await restoreLostStreams(selection)),
  };
}

function requireConfirmation(unconfirmed: readonly string[]): Promise<void> {
  if (unconfirmed.length === 0) return Promise.resolve();
  const text = t(
    'The repair deletes and recreates these streams: {0}. Specify their names in the option "confirm".',
    joinNames(unconfirmed),
  );
  return Promise.reject(new BackupError('confirmationRequired', text, { option: 'confirm' }));
}
