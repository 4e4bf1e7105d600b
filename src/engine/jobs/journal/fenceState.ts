import { basename } from 'node:path';
import { hasExited, type Owner } from '../../disk/owner';
import { BackupError } from '../../errors';
import type { StreamConfig } from '../../model';
import type { JetStreamApi } from '../../nats/api/jetstreamApi';
import { fenceNameOf } from '../../util/fenceName';
import { isObject } from '../../util/isObject';
import { parseJson, stringifyJson } from '../../util/json/losslessJson';
import { hasStringFields, isClosedStream, type ClosedStream } from './operationRecord';

/** The progress of a swap, as its fence stores it for the machines that lack the operation's record. Contains no secrets. */
export interface FenceState {
  stream: string;
  /** Name of the folder of the operation's record. */
  operation: string;
  /** The process that holds the fence. Each acquisition has its own `token`. Absent once that process has abandoned it. */
  owner?: (Owner & { token: string }) | undefined;
  /** Number that rises with every write. */
  heartbeat: number;
  /** `original` until the first upload starts, and `verified` once an upload has passed its checks. */
  phase: 'original' | 'uploading' | 'verified';
  /** The paused original or the verified upload. */
  closed?: ClosedStream | undefined;
  /** Absolute path of the safety backup, and the machine that wrote it. */
  safetyBackup?: { path: string; host: string };
  /** The placement that keeps the stream in its cluster of a supercluster. */
  home?: StreamConfig['placement'];
}

/** A fence as the server has it. */
export interface FoundFence {
  config: StreamConfig;
  state: FenceState;
}

const stateKey = 'jetstream-backup.swap';

export function toFenceConfig({ config, state }: FoundFence): StreamConfig {
  return { ...config, metadata: { [stateKey]: stringifyJson(state) } };
}

/** Returns undefined if another client has changed the state. */
export function tryParseFence(config: StreamConfig): FoundFence | undefined {
  try {
    const state: unknown = parseJson(config.metadata?.[stateKey] ?? '');
    return isFenceState(state) && fenceNameOf(state.stream) === config.name ? { config, state } : undefined;
  } catch {
    return undefined;
  }
}

/** @throws BackupError `notSupported` if another client has changed the state. */
export function parseFence(config: StreamConfig): FoundFence {
  const fence = tryParseFence(config);
  if (fence !== undefined) return fence;
  const text = `Stream ${config.name} guards an operation of JetStream Backup, but its metadata is invalid. If no operation is running, delete that stream with the NATS CLI.`;
  throw new BackupError('notSupported', text);
}

/** Reads the fence of a stream. Returns undefined if it has none. */
export async function findFence(api: JetStreamApi, stream: string): Promise<FoundFence | undefined> {
  const info = await api.findStream(fenceNameOf(stream));
  return info && parseFence(info.config);
}

/** Returns whether a fence is that of the operation whose record is in `folder`. */
export function belongsTo({ state }: FoundFence, { folder }: { folder: string }): boolean {
  return state.operation === basename(folder);
}

/** Returns whether a fence overlaps the subjects of its stream. Its first subject is its own name. */
export function isRaised({ config: { subjects = [] } }: FoundFence): boolean {
  return subjects.length > 1;
}

/** Returns whether a stream of the guarded name can only be an upload, even if it does not respond. */
export function guardsUpload(fence: FoundFence | undefined): boolean {
  return fence !== undefined && isRaised(fence) && fence.state.phase !== 'original';
}

/** Returns whether a fence belongs to the restore of a missing stream that has no record, so that only repeating it can finish it. */
export function guardsPlainRestore(fence: FoundFence | undefined): boolean {
  return fence?.state.operation === '' && fence.state.safetyBackup === undefined;
}

/** Returns whether the owner of a fence has ended, as far as that is known without watching its heartbeat. */
export function isKnownAbandoned({ state: { owner } }: FoundFence): boolean {
  return owner === undefined || hasExited(owner);
}

/** Returns a text that changes whenever a fence is written or deleted. */
export function heartbeatOf(fence: FoundFence | undefined): string {
  return fence === undefined ? '' : `${fence.state.owner?.token} ${fence.state.heartbeat}`;
}

/** Describes the operation that has left a fence, and names its safety backup. */
export function describeFence(fence: FoundFence): string {
  return `An operation on stream ${fence.state.stream} did not finish.${describeSafetyBackup(fence)}`;
}

/** Returns the sentence that names a fence's safety backup, with a leading space. It is empty if there is none. */
export function describeSafetyBackup({ state: { safetyBackup } }: FoundFence): string {
  return safetyBackup ? ` Its safety backup is ${safetyBackup.path} on ${safetyBackup.host}.` : '';
}

function isFenceState(value: unknown): value is FenceState {
  return (
    isObject(value) &&
    typeof value['stream'] === 'string' &&
    typeof value['heartbeat'] === 'number' &&
    (value['owner'] === undefined || hasStringFields(value['owner'], 'host')) &&
    (value['safetyBackup'] === undefined || hasStringFields(value['safetyBackup'], 'path', 'host')) &&
    (value['closed'] === undefined || isClosedStream(value['closed'], value['stream']))
  );
}
