/**
 * Before 2.15, a replicated mirror proposes a Raft entry for each sequence that its origin has skipped. Three million take 30 seconds,
 * and at 20 million the mirror stops copying and its servers grow by a gigabyte.
 */
import type { SourceStream } from '../../../backupSet/read/source';
import { withOverrides } from '../../../config/fields/overrides';
import { BackupError } from '../../../errors';
import type { StreamConfig, StreamInfo } from '../../../model';
import { bigintOf, textOf } from '../../../nats/api/replies';
import type { ServerRules } from '../../../nats/api/serverRules';
import type { ArchiveChanges } from '../../../transfer/threads/rewriteTask';
import { maxBigint } from '../../../util/bigintBounds';
import { groupDigits } from '../../../util/text/format';
import { optionName } from '../../../util/userTerms';
import { resolveNextSequence } from '../rewrite/nextSequence';
import { findSequenceOwner } from './effects/followerEnds';
import { toMergedArchive } from './merge/writeMergedArchive';
import { uploadsOf, type PlannedStream, type PlannedUpload, type RestoreRequest } from './restorePlan';
import type { SourceVerification, VerifiedSource } from './verifySources';

/** Maximum number of sequences that such a mirror is left to pass. */
const maxMirrorGap = 500_000n;

/** The fields of a mirror that make it differ from its origin. */
const selectingFields = ['filter_subject', 'subject_transforms', 'opt_start_seq', 'opt_start_time'];

/**
 * Returns an error for each stream of the backup that would stall an existing mirror, by its name.
 *
 * @param targets The streams of the backup, by the names that they are restored under.
 * @param followerEnds The result of `readFollowerEnds`.
 */
export function findStallingOrigins(
  rules: ServerRules,
  { nextSequence, followsDeletion }: RestoreRequest,
  targets: ReadonlyMap<string, SourceStream>,
  listed: readonly StreamInfo[],
  followerEnds: ReadonlyMap<string, bigint>,
): Map<string, BackupError> {
  const errors = new Map<string, BackupError>();
  const live = new Map(listed.map((each) => [each.config.name, each]));
  // A stream that is already deleted must return in any case.
  for (const { config, state } of followsDeletion ? [] : listed.filter((each) => isSlowMirror(rules, each.config))) {
    const origin = findSequenceOwner(config.name, (name) => (live.get(name) ?? targets.get(name))?.config);
    const source = targets.get(origin);
    if (source === undefined || origin === config.name) continue;
    const end = maxBigint(followerEnds.get(origin) ?? 0n, (resolveNextSequence(nextSequence)?.seq ?? 1n) - 1n);
    const used = [live.get(origin)?.state.lastSeq ?? 0n, bigintOf(source.state?.['last_seq'])];
    const gap = end - used.reduce(maxBigint, state.lastSeq);
    if (gap <= maxMirrorGap) continue;
    const remedy = `Give ${config.name} one replica until it has copied a new message, or set ${optionName('nextSequence')} to a number just above what its followers have read.`;
    errors.set(origin, stallError(origin, config.name, gap, remedy));
  }
  return errors;
}

interface MirrorRaise {
  rules: ServerRules;
  request: RestoreRequest;
  restoredNameOf: (source: SourceStream) => string;
  /** Returns whether a stream exists, and is not replaced. */
  isKept: (stream: string) => boolean;
  /** Writes another copy of a stream's archive, with these further changes. */
  rewrite: (stream: string, changes: ArchiveChanges) => Promise<SourceVerification>;
}

/** Gives each restored mirror that would stall the end of its origin, and first the messages that it had not copied at its backup. */
export async function raiseMirrorEnds(
  verified: readonly SourceVerification[],
  { rules, request, restoredNameOf, isKept, rewrite }: MirrorRaise,
): Promise<SourceVerification[]> {
  const restored = new Map<string, Pick<VerifiedSource, 'source' | 'rewritten'>>([
    ...uploadsOf(request.plannedEarlier ?? []).map((upload) => [upload.config.name, upload] as const),
    ...verified.flatMap((each) => ('error' in each ? [] : [[restoredNameOf(each.source), each] as const])),
  ]);
  const raise = async (mirror: VerifiedSource): Promise<SourceVerification> => {
    const name = restoredNameOf(mirror.source);
    const config = withOverrides(mirror.source.config, request.overrides);
    const origin = findSequenceOwner(name, (each) => restored.get(each)?.source.config);
    const { source, rewritten } = restored.get(origin) ?? {};
    if (!isSlowMirror(rules, config) || isKept(name) || !source || rewritten?.skipsAfter === undefined) return mirror;
    const { skipsAfter, path, copy } = rewritten;
    const end = mirror.found.summary.lastSeq;
    const gap = copy.summary.lastSeq - maxBigint(end, skipsAfter);
    if (gap <= maxMirrorGap) return mirror;
    const remedy = `Restore ${name} with one replica and scale it up once it has copied a new message, or set ${optionName('nextSequence')} to a number just above what the followers have read.`;
    const refusal = { name: mirror.source.name, error: stallError(origin, name, gap, remedy) };
    const isBehind = end < skipsAfter;
    const isSelective = config['subject_transform'] || selectingFields.some((field) => config.mirror?.[field]);
    if (config.mirror?.['name'] !== origin || (isBehind && isSelective)) return refusal;
    const archive = toMergedArchive({ ...source, isIncrement: false, archivePath: path, sha256: copy.sha256 });
    const tail = isBehind && { mirror: { ...archive, needsProof: false, isOrigin: true as const } };
    const raised = await rewrite(mirror.source.name, { lastSeq: copy.summary.lastSeq, ...tail });
    if ('error' in raised || raised.rewritten === undefined) return raised;
    // The report would describe the origin as a mirror.
    const { mirror: report, ...filled } = raised.rewritten;
    return report?.doubt === undefined ? { ...raised, rewritten: filled } : refusal;
  };
  const results: SourceVerification[] = [];
  for (const each of verified) results.push('error' in each ? each : await raise(each));
  return results;
}

/**
 * Returns an error if a restored mirror would stall on the gaps of an origin that the run leaves as it is.
 *
 * @param kept The existing streams that this plan does not replace.
 */
export function checkExistingOrigin(
  rules: ServerRules,
  { nextSequence, followsDeletion, plannedEarlier = [] }: RestoreRequest,
  { config, summary: { lastSeq } }: PlannedUpload,
  kept: ReadonlyMap<string, StreamInfo>,
): BackupError | undefined {
  if (!isSlowMirror(rules, config) || nextSequence === 'backup' || followsDeletion || config.mirror?.['external'])
    return undefined;
  const origin = textOf(config.mirror?.['name']);
  const { state } = kept.get(origin) ?? {};
  if (state === undefined || uploadsOf(plannedEarlier).some((each) => each.config.name === origin)) return undefined;
  // An empty mirror starts at the first message.
  const gap = state.lastSeq - (lastSeq > 0n ? lastSeq : state.firstSeq) - BigInt(state.messages);
  if (gap <= maxMirrorGap) return undefined;
  const text =
    `Mirror ${config.name} would stall before nats-server 2.15, because its origin ${origin} has no message for ${groupDigits(Number(gap))} later sequences. ` +
    'Restore it with one replica, and scale it up once it has caught up.';
  return new BackupError('notSupported', text, { option: 'replicas' });
}

/** Returns an error if a mirror has the end of an origin that was not restored. It would never copy that origin's other messages. */
export function checkRaisedMirror(
  { name, upload }: PlannedStream,
  isUnrestored: (stream: string) => boolean,
): BackupError | undefined {
  const origin = upload?.rewritten?.changes.lastSeq === undefined ? undefined : upload.config.mirror?.['name'];
  if (typeof origin !== 'string' || !isUnrestored(origin)) return undefined;
  const text = `Mirror ${name} was left unchanged, because it can be restored only together with its origin ${origin}, which was not restored.`;
  return new BackupError('notSupported', text);
}

function isSlowMirror(rules: ServerRules, { mirror, num_replicas: replicas = 1 }: StreamConfig): boolean {
  return mirror !== undefined && replicas > 1 && !rules.mirrorsSkipInOneStep;
}

function stallError(origin: string, mirror: string, gap: bigint, remedy: string): BackupError {
  const text = `Stream ${origin} would skip ${groupDigits(Number(gap))} sequences, which stalls its replicated mirror ${mirror} before nats-server 2.15. ${remedy}`;
  return new BackupError('notSupported', text, { option: 'nextSequence' });
}
