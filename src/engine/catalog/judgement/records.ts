/**
 * The records from which the catalog derives its judgement, as stored in manifests and in `.catalog/history`. All times
 * are in milliseconds since 1970. Decoding is lenient, because a malformed record must not make a backup unreadable.
 */
import type { JsonObject } from '../../model';
import { listOf, numberOf, objectOf, textOf } from '../../nats/api/replies';
import { decodeDeployment, type Deployment } from './deployment';

const findingKinds = ['reset', 'lost', 'deleted', 'partialLoss'] as const;

/** The result of comparing a stream with its earlier states, if the comparison found a change. */
export type StreamFinding = {
  stream: string;
  /**
   * `reset`: the stream was recreated, rewound or emptied. `lost`: it is missing, and nothing proves that the server
   * kept its data. `deleted`: it is missing, with such proof. `partialLoss`: it lost content, but the evidence is too weak for a reset.
   */
  kind: (typeof findingKinds)[number];
  /** Time of the last state before the change. */
  lastSeen: number;
  /** Time of the first state after the change. */
  seenAt: number;
  /** Clause that describes the evidence. */
  reason: string;
  /** Number of keys, objects or messages before the loss. Present if a partial loss shows only that they have halved. */
  content?: number;
  /** Present if only an estimate shows the loss. */
  isEstimate?: true;
  /** Present if a partial loss only protects a restore point, and is not reported. */
  isPrecaution?: true;
  /** Time at which the stream had the lost messages again. */
  restoredAt?: number;
  isAccepted?: true;
  /** Present if the backup wrote no set that records the deployment. */
  deployment?: Deployment;
};

/** The user's decision to accept the resets of a stream in a period. */
export type ResetAcceptance = {
  stream: string;
  /** Start of the period. */
  from: number;
  /** Time of the last restore point before the accepted reset. It identifies the reset only if `seenAt` is absent. */
  through: number;
  /** Time at which the latest accepted reset was seen. Absent in the records of release 0.2.0. */
  seenAt?: number;
};

/** The state of a stream between two backups, recorded before or after this product changed it. */
export type StreamObservation = {
  stream: string;
  time: number;
  /** Stream state as encoded by `encodeSample`. Undefined if the stream did not exist. */
  sample?: JsonObject;
  /** Whether the user confirmed the change that led to this state. If so, lost messages are not reported as a reset. */
  isConfirmed: boolean;
  /** Present if the user accepted the stream's resets in this state. */
  isAccepted?: true;
  /** Present if the stream was missing, and a restore was about to bring it back. The entry has no other meaning. */
  isAwaited?: true;
  /** Present if the state is the result of a restore. */
  isRestored?: true;
  /** Present with `isRestored` if the restore has loaded the files that the server had skipped. Their consumers return later. */
  isLoaded?: true;
  /**
   * Present if the state is the result of a merge. `backup` is the state of the merged backup, and is present only if each
   * of its messages is now in the stream, was superseded or had expired. `hasSuperseded` is present if any was superseded.
   */
  merge?: { backup?: JsonObject; hasSuperseded?: true };
  /** Present if a whole salvaged set was restored or merged: the creation time of the stream whose files it has. */
  salvagedFrom?: string;
  /** Present if a repair has found a loss in this state that no backup had recorded. The state alone may not show it. */
  loss?: Pick<StreamFinding, 'seenAt' | 'reason'>;
  /** The deployment that was changed. If absent, the observation is about the deployment that was backed up. */
  target?: Deployment;
};

/**
 * The changes, decisions and findings that were recorded outside of a set. The next set repeats those that still matter.
 */
export interface HistoryLog {
  observations: StreamObservation[];
  acceptances: ResetAcceptance[];
  findings: StreamFinding[];
}

/** The entries of a history log with which a repair records the losses that it has found. */
export type LossRecords = Omit<HistoryLog, 'acceptances'>;

/** The findings and decisions that a set repeats, so that a copy of the set reaches the same judgement. */
export type SetVerdict = {
  deployment: Deployment;
  /**
   * Time of the earliest backup that this one was compared with, directly or through others. The only resets since
   * then are those in `findings` and `acceptances`. Absent if the comparison failed or was canceled.
   */
  since?: number;
  findings: StreamFinding[];
  acceptances: ResetAcceptance[];
  /** Patterns of the streams whose resets the backup expected. */
  expectResets?: string[];
};

/** The facts about one restore point that could not be derived again after its predecessors are pruned. */
export type StreamVerdict = {
  /** Start of the earliest backup since which the stream has provably existed without a reset or a restore. */
  survivedSince: number;
  /** Whether a backup has saved a message of the stream since its last reset. */
  hadMessages: boolean;
};

export function decodeSetVerdict(json: JsonObject): SetVerdict {
  const { deployment, since, expectResets } = json;
  return {
    deployment: decodeDeployment(deployment),
    ...(since !== undefined && { since: numberOf(since) }),
    findings: decodeFindings(json),
    acceptances: decodeAcceptances(json),
    ...(expectResets !== undefined && { expectResets: listOf(expectResets).map(textOf) }),
  };
}

export function decodeStreamVerdict({ survivedSince, hadMessages }: JsonObject): StreamVerdict {
  return { survivedSince: numberOf(survivedSince) || Infinity, hadMessages: hadMessages !== false };
}

/** Decodes the member `findings`. Skips the kinds that a later release has added. */
export function decodeFindings(json: JsonObject): StreamFinding[] {
  return entriesOf(json, 'findings').flatMap((entry) => {
    const { stream, lastSeen, seenAt, reason, content, isEstimate, restoredAt, isAccepted, deployment } = entry;
    const kind = findingKinds.find((each) => each === entry['kind']);
    if (kind === undefined) return [];
    return {
      stream: textOf(stream),
      kind,
      lastSeen: numberOf(lastSeen),
      seenAt: numberOf(seenAt),
      reason: textOf(reason),
      ...(content !== undefined && { content: numberOf(content) }),
      ...(isEstimate === true && { isEstimate }),
      ...(entry['isPrecaution'] === true && { isPrecaution: true as const }),
      ...(restoredAt !== undefined && { restoredAt: numberOf(restoredAt) }),
      ...(isAccepted === true && { isAccepted }),
      ...(deployment !== undefined && { deployment: decodeDeployment(deployment) }),
    };
  });
}

/** Decodes the member `acceptances`. */
export function decodeAcceptances(json: JsonObject): ResetAcceptance[] {
  return entriesOf(json, 'acceptances').map(({ stream, from, through, seenAt }) => ({
    stream: textOf(stream),
    from: numberOf(from),
    through: numberOf(through),
    ...(seenAt !== undefined && { seenAt: numberOf(seenAt) }),
  }));
}

/** Decodes the member `observations`. */
export function decodeObservations(json: JsonObject): StreamObservation[] {
  return entriesOf(json, 'observations').map(
    ({
      stream,
      time,
      sample,
      isConfirmed,
      isAccepted,
      isAwaited,
      isRestored,
      isLoaded,
      merge,
      salvagedFrom,
      loss,
      target,
    }) => ({
      stream: textOf(stream),
      time: numberOf(time),
      ...(sample !== undefined && { sample: objectOf(sample) }),
      isConfirmed: isConfirmed === true,
      ...(isAccepted === true && { isAccepted }),
      ...(isAwaited === true && { isAwaited }),
      ...(isRestored === true && { isRestored }),
      ...(isLoaded === true && { isLoaded }),
      ...(merge !== undefined && { merge: decodeMerge(objectOf(merge)) }),
      ...(typeof salvagedFrom === 'string' && { salvagedFrom }),
      ...(loss !== undefined && { loss: decodeLoss(objectOf(loss)) }),
      ...(target !== undefined && { target: decodeDeployment(target) }),
    }),
  );
}

function decodeMerge({ backup, hasSuperseded }: JsonObject): NonNullable<StreamObservation['merge']> {
  return backup === undefined ? {} : { backup: objectOf(backup), ...(hasSuperseded === true && { hasSuperseded }) };
}

function decodeLoss({ seenAt, reason }: JsonObject): NonNullable<StreamObservation['loss']> {
  return { seenAt: numberOf(seenAt), reason: textOf(reason) };
}

function entriesOf(json: JsonObject, member: string): JsonObject[] {
  return listOf(json[member]).map(objectOf);
}
