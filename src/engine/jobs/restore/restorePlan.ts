import type { FileIdentity } from '../../disk/archiveFile';
import { inspectSource } from '../../backupSet/read/inspectSource';
import type { SourceStream } from '../../backupSet/read/source';
import { originsFirst } from '../../config/names/feeds';
import { BackupError, toPlainError, type PlainError } from '../../errors';
import type { ArchiveSummary, ConnectionSettings, JsonObject, StreamConfig } from '../../model';
import type { RunEvent } from '../../progress';
import type { StreamFigures, StreamRestoreResult } from '../../results';
import type { ConfigurationPlan } from '../configuration/plan/plan';
import type { RestoreOverrides } from '../configuration/plan/overrides';
import type { KnownServer } from '../run/knownServer';
import { noFigures } from '../verify/archiveFigures';
import type { LossEvidence } from './streamAvailability';

export interface RestoreRequest {
  settings: ConnectionSettings;
  /** Absolute path of a set, a stream's folder, or an account folder of the `nats` command line. */
  source: string;
  /** All streams of the source when absent. */
  streams?: string[];
  /** Of other plans that are carried out with this one, from other sources: what they restore counts as being there. */
  before?: readonly PlannedStream[];
  /**
   * What to do with a stream that exists: `update` brings its configuration to the backup's and sends no messages;
   * `replace` backs it up, deletes it and restores the backup's (`replaceStreams` carries that out).
   */
  existing: 'fail' | 'skip' | 'update' | 'replace';
  overrides: RestoreOverrides;
  /** Another name for the only stream that is restored, or by their names in the backup those of several. */
  renameTo?: string | Record<string, string>;
  /**
   * Streams of which a failed restore may be cleaned up (what it left is deleted), and of which an update of the
   * configuration may delete messages.
   */
  cleanUp: string[];
  /** Streams that `replace` may delete without a safety backup although the cluster does not report them as lost. */
  assumeLost?: string[];
  /**
   * Whether streams are restored with their push consumers, `republish` and message schedules disabled.
   * `copiesInSameAccount` applies to streams that get a new name in the account that they came from. Default: false.
   */
  inactive?: boolean | 'copiesInSameAccount';
  /** Absolute path of the folder that configuration is saved in before an update; needed for `update`. */
  undoFolder?: string;
  /** Absolute path of the folder with safety backups. A plan reports the unfinished operations that are recorded there. */
  safetyFolder?: string;
  /** Whether the server itself checks configurations before they are sent; yes where it is left out. */
  askServer?: boolean;
  /** Streams under way at once, from 1. */
  parallel: number;
  workerFile: string;
  /** How long a server may be silent while it is sent to, in ms; 30 s. Only tests have a reason to set it. */
  idleTimeoutMs?: number;
  /** How long the server may give no sign before the run gives it up, in ms; 20 s. Only tests have a reason to set it. */
  serverAwayMs?: number;
}

/** One stream of a plan, verified and compared with the server before anything is sent. */
export interface PlannedStream {
  /** The one that it gets. */
  name: string;
  /** Its name in the backup, if that is another one. */
  renamedFrom?: string;
  action: 'restore' | 'replace' | 'update' | 'skip' | 'refused';
  /** Whether the server has a stream of this name. */
  exists: boolean;
  /** Set if the existing stream has no leader, so that replacing it deletes it without a safety backup. */
  unanswered?: true;
  /** Why the existing stream counts as lost. Present with `unanswered`. */
  lossEvidence?: LossEvidence;
  /** Set if nothing shows that the cluster can place the stream, so that `probePlacement` must run before the deletion. */
  needsPlacementProbe?: true;
  /** Set if a replace deletes messages that the backup lacks, or moves or deletes a consumer. */
  hasCosts?: true;
  /** State of the outputs of a copy or an inactive stream. Absent if it has no push consumer, `republish` or schedules. */
  outputs?: 'active' | 'inactive';
  expected: StreamFigures;
  /** What a person should know before the restore. */
  warnings: string[];
  /** Those of `warnings` that report an unfinished replace or delete. They apply whatever the action is. */
  unfinished?: string[];
  /** Limits of the configuration remove messages of the backup as soon as they are restored. */
  trimmed: boolean;
  /** Why it is refused. */
  error?: PlainError;
  /** What a restore sends. Absent if the source could not be read. */
  upload?: PlannedUpload;
}

/** A stream of a source that has all that a restore needs. */
export type ReadableSource = SourceStream & Required<Pick<SourceStream, 'archivePath' | 'config' | 'state'>>;

export interface PlannedUpload {
  source: ReadableSource;
  summary: ArchiveSummary;
  sha256: string;
  identity: FileIdentity;
  config: StreamConfig;
  /** Set if the archive's push consumers get other deliver subjects during the upload. `summary` already has these. */
  redirectsConsumers?: true;
}

export interface RestorePlan {
  context: string;
  /** As `ConfigurationPlan.server`. */
  server: KnownServer;
  source: string;
  /** Origins before the mirrors and sourced streams that read them. */
  streams: PlannedStream[];
  /** What everybody who uses the server should know before it begins. */
  caution?: string;
  /** Of the streams whose action is `update`. */
  configuration?: ConfigurationPlan;
}

/**
 * A stream with all that a restore needs. Of an archive that stands by itself the archive is asked for its stream's
 * name, configuration and state.
 *
 * @throws BackupError `notABackup` where the archive does not hold a configuration, and nothing beside it does
 */
export function readable(source: SourceStream, summary: ArchiveSummary): ReadableSource {
  const { archivePath = '' } = source;
  const config = source.config ?? summary.config;
  if (config === undefined) {
    const next = `Put its configuration beside it, as stream_${source.name}.json.`;
    const text = `${archivePath} is an archive of server 2.15 or later, which does not hold its stream's configuration. ${next}`;
    throw new BackupError('notABackup', text);
  }
  return { ...source, name: config.name, archivePath, config, state: source.state ?? stateOf(summary) };
}

/** As a server would have announced it. */
function stateOf({ messages, bytes, firstSeq, lastSeq, consumers, firstTime, lastTime }: ArchiveSummary): JsonObject {
  const none = '0001-01-01T00:00:00Z';
  return {
    messages,
    bytes,
    first_seq: firstSeq,
    first_ts: firstTime ?? none,
    last_seq: lastSeq,
    last_ts: lastTime ?? none,
    consumer_count: consumers.length,
  };
}

export type PlanEvent = RunEvent<RestorePlan>;

export interface ChosenStreams {
  /** Origins before the streams that read them. */
  chosen: SourceStream[];
  /** Asked for and not there, each refused by name. */
  absent: PlannedStream[];
  /** What a person should know of every stream chosen. */
  warnings: string[];
  /** The context that the backup was made from. Undefined without a manifest. */
  context: string | undefined;
}

/** The streams of the source that the request is for. */
export async function chooseStreams(request: Pick<RestoreRequest, 'source' | 'streams'>): Promise<ChosenStreams> {
  const source = await inspectSource(request.source);
  const warnings = [
    ...(source.problem === undefined ? [] : [withoutManifest(source.problem)]),
    ...withoutData(source.configurationOnly ?? []),
  ];
  const context = source.manifest?.context;
  if (request.streams === undefined) return { chosen: inOrder(source.streams), absent: [], warnings, context };
  const asked = new Set(request.streams);
  const found = source.streams.filter((stream) => asked.has(stream.name));
  for (const stream of found) asked.delete(stream.name);
  const absent = [...asked].map((name) => {
    const held = source.streams.map((stream) => stream.name).join(', ') || 'none';
    if (source.configurationOnly?.includes(name) === true) {
      const next = 'Restore its configuration instead.';
      const text = `${request.source} holds only the configuration of stream ${name}, and no data. ${next}`;
      return refusedStream(name, new BackupError('notABackup', text));
    }
    const text = `Stream ${name} is not in ${request.source}. It holds: ${held}.`;
    return refusedStream(name, new BackupError('streamNotFound', text));
  });
  return { chosen: inOrder(found), absent, warnings, context };
}

/** An archive proves itself; what only the manifest knows is lost with it. */
function withoutManifest(problem: BackupError): string {
  return (
    `The manifest of the backup set cannot be read, so it is unknown which consumers the snapshot may have left out ` +
    `(they are not created) and which SHA-256 the archive should have: ${problem.message}`
  );
}

/** `nats backup` wrote all streams' data over each other, so that only that of the last one is left. */
function withoutData(streams: readonly string[]): string[] {
  if (streams.length === 0) return [];
  const named =
    streams.length > 10 ? `${streams.slice(0, 10).join(', ')} and ${streams.length - 10} more` : streams.join(', ');
  return [`The backup holds only the configuration of ${named}, without data: restore these as configuration.`];
}

export function refusedStream(name: string, error: BackupError): PlannedStream {
  return {
    name,
    action: 'refused',
    exists: false,
    trimmed: false,
    expected: noFigures,
    warnings: [],
    error: toPlainError(error),
  };
}

/** Rejects a planned stream because of the existing stream of its name. */
export function refusePlanned(planned: PlannedStream, error: BackupError): PlannedStream {
  return { ...planned, exists: true, action: 'refused', error: toPlainError(error) };
}

/** The result of a stream of a plan before anything is done. */
export function notRestored(planned: PlannedStream): StreamRestoreResult {
  return {
    name: planned.renamedFrom ?? planned.name,
    restoredAs: planned.name,
    outcome: planned.action === 'skip' ? 'skipped' : 'failed',
    expected: planned.expected,
    compared: 'notCompared',
    notComparedBecause: 'Nothing was restored.',
    differences: [],
    explained: [],
    leftBehind: 'nothing',
    ...(planned.error === undefined ? {} : { error: planned.error }),
  };
}

function inOrder(streams: readonly SourceStream[]): SourceStream[] {
  return originsFirst(streams, (stream) => stream.config ?? { name: stream.name });
}
