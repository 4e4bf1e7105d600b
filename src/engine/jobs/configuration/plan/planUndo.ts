import { dirname, resolve } from 'node:path';
import type { ConfigurationSource, SourceConfiguration } from '../../../backupSet/configuration/configurationSource';
import { readConfigurationFile } from '../../../backupSet/configuration/readConfigurationFile';
import {
  isUndoFolder,
  readUndoRecord,
  type RecordedLoss,
  type UndoRecord,
} from '../../../backupSet/configuration/undoRecord';
import { readManifest } from '../../../backupSet/manifest/manifestFile';
import { withOverrides } from '../../../config/fields/overrides';
import { entityKey, entityNameOf } from '../../../config/names/entityKey';
import { revertChanges } from '../../../config/verdict/revertChanges';
import type { StreamConfig } from '../../../model';
import type { Advice } from '../../../nextStep';
import { mapYielding } from '../../../util/async/eventLoopYielder';
import { inParallel } from '../../../util/async/inParallel';
import { countOf, joinNames } from '../../../util/text/format';
import { findLiveConfig, type LiveAccount } from '../read/liveAccount';
import type { ConfigurationRequest, PlannedUndo } from './plan';
import { listRecoverySteps } from './recoverySteps';
import { describeName } from './requestedDeletions';

const maxConcurrentReads = 16;

/** The record of the apply whose previous configurations a source has. */
interface UndoneApply extends UndoRecord {
  /** Absolute path of the record's folder. */
  folder: string;
}

/**
 * Returns the apply that a source undoes. Returns undefined for any other source, and for an undo folder without a record.
 *
 * @throws BackupError `archiveDamaged`
 */
export async function findUndoneApply({ kind, path }: ConfigurationSource): Promise<UndoneApply | undefined> {
  // Several selected files have their folder as their path.
  const folder = kind === 'file' && !isUndoFolder(path) ? dirname(path) : path;
  const record = await readUndoRecord(folder);
  return record?.operation === 'apply' ? { ...record, folder } : undefined;
}

/**
 * Replaces the previous configurations of an apply with the live ones in which only its own changes are set back. Omits the streams
 * and consumers that were deleted since.
 */
export async function planUndo(
  record: UndoneApply,
  saved: readonly SourceConfiguration[],
  account: LiveAccount,
  { overrides = {} }: ConfigurationRequest,
): Promise<{ configurations: SourceConfiguration[]; undo: PlannedUndo }> {
  const updates = new Map(record.updates.map((each) => [entityKey(each), each]));
  const { readErrors } = account;
  const isDeleted = (each: SourceConfiguration) =>
    findLiveConfig(account, each) === undefined &&
    !readErrors.streams.has(each.stream) &&
    (each.kind === 'stream' || !(readErrors.consumers.has(each.stream) || readErrors.consumer.has(entityKey(each))));
  const existing = saved.filter((each) => !isDeleted(each));
  const reverted = new Set<string>();
  const configurations = await mapYielding(existing, (source) => {
    const live = findLiveConfig(account, source);
    if (live === undefined) return source;
    const applied = (updates.get(entityKey(source))?.changes ?? []).map(({ field, to }) => ({ field, value: to }));
    const { config, kept } = revertChanges(source.kind, { previous: source.config, live }, applied);
    const warning = `The undo leaves ${joinNames(kept)}, because of a change after that apply.`;
    if (kept.length < applied.length) reverted.add(entityKey(source));
    return {
      ...source,
      config: source.kind === 'stream' ? withOverrides(config as StreamConfig, overrides) : config,
      warnings: [...(source.warnings ?? []), ...(kept.length > 0 ? [warning] : [])],
    } as SourceConfiguration;
  });
  const streams = new Map(existing.flatMap((each) => (each.kind === 'stream' ? [[each.stream, each.config]] : [])));
  const losses = await inParallel(
    record.losses.filter(({ stream }) => streams.has(stream)),
    maxConcurrentReads,
    (loss) => describeLoss(record, loss, streams.get(loss.stream)!, account.streams.get(loss.stream)?.config),
  );
  const deleted = saved.filter(isDeleted).map((each) => ({
    text: `The undo does not create ${describeName(each)} again, because it was deleted after that apply.`,
  }));
  const advice = [
    ...losses.map((each) => each.advice),
    ...deleted,
    ...(await describeStaleFiles(record, reverted, account)),
  ];
  return { configurations, undo: { advice, merges: losses.flatMap(({ merge }) => merge ?? []) } };
}

/** States that an undo does not return the messages which its apply has deleted, with the steps that do. */
async function describeLoss(
  { folder, updates }: UndoneApply,
  { stream, messages, exact, savedIn }: RecordedLoss,
  previous: StreamConfig,
  live = previous,
): Promise<{ advice: Advice; merge?: PlannedUndo['merges'][number] }> {
  const count = `${exact ? '' : 'up to '}${countOf(messages, 'message')}`;
  const opening = `The undone change deleted ${count} from ${stream}, which an undo does not bring back.`;
  if (savedIn === undefined) return { advice: { text: `${opening} No safety backup was taken.` } };
  const source = resolve(folder, savedIn);
  if ((await readManifest(source).catch(() => undefined)) === undefined)
    return { advice: { text: `${opening} Their safety backup can no longer be read: ${source}` } };
  // The stream may have been set back already.
  const changes = updates.find((each) => entityKey(each) === stream)?.changes ?? [];
  const applied = { ...live, ...Object.fromEntries(changes.map(({ field, to }) => [field, to])) };
  const steps = listRecoverySteps(previous, applied, source);
  // In a queue, a merge also returns the jobs that were finished after the backup.
  const isHarmless =
    [previous, applied].every(({ retention = 'limits' }) => retention === 'limits') &&
    steps.every((step) => step.kind === 'restore' && step.existing === 'merge');
  const advice = { text: `${opening} They are in the safety backup ${source}`, steps };
  return { advice, ...(isHarmless && { merge: { stream, source, advice } }) };
}

/** Offers to set back the user's files, unless they were edited after the apply. */
async function describeStaleFiles(
  { directory, updates }: UndoneApply,
  reverted: ReadonlySet<string>,
  account: LiveAccount,
): Promise<Advice[]> {
  if (directory === undefined) return [];
  const stale = await inParallel(updates, maxConcurrentReads, async (update) => {
    const { file } = update;
    if (file === undefined || !reverted.has(entityKey(update))) return [];
    const read = await readConfigurationFile(file.path);
    return 'sha256' in read && read.sha256 === file.sha256 ? [{ ...entityNameOf(update), path: file.path }] : [];
  });
  const [first, ...others] = stale.flat();
  if (first === undefined) return [];
  const streams = [...new Set([first, ...others].map(({ stream }) => stream))];
  // The files of other consumers may have edits that are not applied yet.
  const consumers = new Set([first, ...others].flatMap(({ consumer }) => consumer ?? []));
  const live = new Set(streams.flatMap((stream) => [...(account.consumers.get(stream)?.keys() ?? [])]));
  const excludeConsumers = consumers.size === 0 ? ['*'] : [...live].filter((name) => !consumers.has(name));
  const subject =
    others.length === 0 ? `The file ${first.path} has` : `${countOf(others.length + 1, 'file')} in ${directory} have`;
  return [
    {
      text: `${subject} the values that this undo sets back, so the next apply would repeat the change.`,
      steps: [
        { kind: 'saveConfiguration', streams, directory, excludeConsumers, added: [], goal: 'set the files back too' },
      ],
    },
  ];
}
