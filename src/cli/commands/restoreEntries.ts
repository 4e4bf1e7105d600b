import {
  assessEntryRestore,
  BackupError,
  BucketClient,
  describeKnownServer,
  describePlannedEntries,
  identifySource,
  isEntryWrite,
  predictEntryRestore,
  readDefaultRestorePoints,
  readLocation,
  suggestEarlierBackup,
  type Bucket,
  type Catalog,
  type EntryRestorePlan,
  type OperationContext,
} from '../../engine';
import { bucketOf, countOf, entryNounOf, onlyNamedStreamOf, streamNameOf } from '../../engine/helpers';
import { readBeforeTime } from '../applyAsOf';
import { approvePlan } from '../approvePlan';
import { assertUsableSafetyLocation, findSafetyLocation } from '../locations';
import type { Outcome } from '../output';
import { usageError, type Invocation } from '../readArguments';
import { resolveBackupName, resolveWritableSettings, unnamedServer } from '../resolveConnection';
import { readRevision } from './get';

/** Runs `restore --key`. */
export async function runEntryRestore(invocation: Invocation, ctx: OperationContext): Promise<Outcome> {
  const { flags } = invocation;
  const bucket = readBucket(invocation);
  const revision = flags.revision === undefined ? undefined : readRevision(flags.revision);
  const identified = invocation.source === undefined ? undefined : await identifySource(invocation.source);
  const settings = await resolveWritableSettings(
    invocation,
    ctx.signal,
    identified && (identified.set?.context ?? unnamedServer),
  );
  const { source, cautions, catalog } = await chooseBackup(invocation, streamNameOf(bucket), ctx.signal);
  const client = new BucketClient();
  try {
    const matching = await client.findMatching({ source, bucket }, flags.key ?? [], ctx);
    const { names, notes } = matching;
    if (revision !== undefined && names.length > 1)
      throw usageError('--revision needs exactly one key or object. Name it with --key.');
    const entries = names.map((name) => ({ name, ...(revision !== undefined && { revision }) }));
    const plan = await client.planRestore({ settings, source, bucket, entries }, ctx);
    const warnings = [...cautions, ...notes, ...plan.warnings];
    const outcome = await runPlan(
      invocation,
      client,
      { ...plan, warnings },
      findSafetyLocation(invocation, identified),
      ctx,
    );
    const steps = [...(catalog ? suggestEarlierBackup(catalog, plan, matching) : []), ...(outcome.steps ?? [])];
    return { ...outcome, ...(steps.length > 0 && { steps }) };
  } finally {
    await client.dispose();
  }
}

function readBucket(invocation: Invocation): Bucket {
  const stream = onlyNamedStreamOf(invocation) ?? '<name>';
  const bucket = bucketOf(stream);
  if (bucket !== undefined) return bucket;
  const advice = `Specify --stream KV_${stream} for a KV bucket, or --stream OBJ_${stream} for an object store.`;
  throw usageError(`--key needs the stream of exactly one bucket. ${advice}`);
}

/** Returns the source, or else the backup that a restore of the whole stream would use, with what that choice omits. */
async function chooseBackup(
  invocation: Invocation,
  stream: string,
  signal: AbortSignal,
): Promise<{ source: string; cautions: string[]; catalog?: Catalog }> {
  const { source, directory } = invocation;
  const before = readBeforeTime(invocation);
  if (source !== undefined) return { source, cautions: [] };
  const name = await resolveBackupName(invocation);
  const { points, omissions, gaps, unavailable, catalog } = await readDefaultRestorePoints(
    (options) => readLocation(directory, name, options),
    { streams: [stream], before },
    signal,
  );
  const point = points.get(stream);
  if (point === undefined)
    throw unavailable.get(stream) ?? new BackupError('internal', `No backup of stream ${stream} was selected.`);
  return { source: point.directory, cautions: [...omissions, ...gaps], catalog };
}

/** Prints a plan, and runs it if the user approves. */
async function runPlan(
  invocation: Invocation,
  client: BucketClient,
  plan: EntryRestorePlan,
  safetyFolder: string,
  ctx: OperationContext,
): Promise<Outcome> {
  const { request, entries, warnings } = plan;
  const { bucket, source, settings } = request;
  const lines = [
    `Plan for bucket ${bucket.name} in ${settings.context} (${describeKnownServer(plan.server)}):`,
    `Backup: ${source}`,
    ...describePlannedEntries(bucket, entries).map((line) => `  ${line}`),
    ...warnings,
  ];
  const planned = { source, plan: entries, warnings };
  const predicted = predictEntryRestore(bucket, entries);
  const writes = entries.filter(isEntryWrite);
  const count = countOf(writes.length, entryNounOf(bucket));
  if (writes.some(({ action }) => action === 'overwrite'))
    await assertUsableSafetyLocation(invocation, { location: safetyFolder, context: settings.context }, false);
  if (invocation.flags['dry-run']) {
    const summary = `Dry run: ${count} would be restored. Nothing was changed.`;
    const { status } = assessEntryRestore(predicted);
    return { status, details: lines, summary, result: { ...planned, ...predicted, entries: [] } };
  }
  if (writes.length === 0)
    return { ...assessEntryRestore(predicted), details: lines, result: { ...planned, ...predicted } };
  await approvePlan(invocation, { lines, question: `Restore ${count} into ${settings.context}?` }, ctx.signal);
  const result = await client.restore(plan, { safetyFolder }, ctx);
  return { ...assessEntryRestore(result), result: { ...planned, ...result } };
}
