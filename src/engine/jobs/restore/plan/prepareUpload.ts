import { BucketRenamer } from '../../../archive/messages/bucketRenamer';
import { isTemporaryReader } from '../../../config/names/isTemporaryReader';
import { originStreamNamesOf, sortOriginsFirst } from '../../../config/names/origins';
import type { BackupError } from '../../../errors';
import type { StreamConfig } from '../../../model';
import { toStreamState } from '../../../nats/api/replies';
import { maxBigint } from '../../../util/bigintBounds';
import { bucketOf } from '../../../util/bucketNames';
import { describeOmittedBlock } from '../../source/describeOmittedBlock';
import { buildRestoreConfig } from '../checks/buildRestoreConfig';
import { buildStateMismatchWarnings } from '../checks/buildStateMismatchWarnings';
import type { TargetServer } from '../checks/targetServer';
import { resolveNextSequence, type NextSequence } from '../rewrite/nextSequence';
import { renameBucketConfig, type BucketRename } from '../rewrite/renameBucket';
import { describeRepeats, listInexactConsumers } from './effects/describeRepeats';
import { planOutputs } from './effects/outputs';
import { buildRenameWarnings, type StreamRenames } from './newNames';
import type { Declarations } from './freshStreams';
import type { PlannedStream, PlannedUpload, RestoreRequest, RewrittenUpload } from './restorePlan';
import type { SourceVerification } from './verifySources';
import { toDetail, type PlanWarning } from '../../run/planNotes';

/** A stream and the upload that is prepared for it. */
export interface PreparedUpload extends Pick<
  PlannedStream,
  'outputs' | 'filtered' | 'nextSequence' | 'consumersInUse' | 'merge' | 'warnings' | 'advice' | 'displaced'
> {
  name: string;
  renamedFrom?: string;
  upload: PlannedUpload;
}

/** A stream that is ready to upload, or the error that prevents its upload. */
export type PreparedStream = PreparedUpload | (Pick<PreparedUpload, 'name' | 'renamedFrom'> & { error: BackupError });

interface UploadTargets {
  names: StreamRenames;
  /** The declarations that a repair keeps, by stream name. */
  declared: ReadonlyMap<string, Declarations>;
  /** Whether the backup was created from the context that it is restored into. */
  isOwnBackup: boolean;
}

/** Builds the configuration and consumers that are sent with a verified archive. */
export function prepareUpload(
  verified: SourceVerification,
  { names, declared, isOwnBackup }: UploadTargets,
  request: RestoreRequest,
  server: TargetServer,
): PreparedStream {
  const from = 'error' in verified ? verified.name : verified.source.name;
  const name = names.get(from) ?? from;
  const renamed = name === from ? {} : { renamedFrom: from };
  if ('error' in verified) return { name, ...renamed, error: verified.error };
  const { source, found, download, rewritten } = verified;
  const { summary, sha256, identity, convertible } = found;
  const saved = declared.get(name)?.extend(server.streams.omitTakenSubjects(source.config)) ?? source.config;
  const { config, warnings } = buildRestoreConfig({ ...saved, name }, summary, request.overrides, server);
  const upload = {
    source,
    summary,
    sha256,
    identity,
    convertible,
    config,
    ...(download && { download }),
    ...(rewritten && { rewritten }),
  };
  const rename = rewritten?.changes.rename;
  const planned = planOutputs(
    rename === undefined ? upload : withBucketName(upload, rename),
    request,
    server,
    isOwnBackup,
  );
  const skipping = describeSkippingConsumers(upload);
  const nextSequence = resolveNextSequence(request.nextSequence);
  return {
    name,
    ...renamed,
    ...planned,
    ...(skipping.length > 0 && { advice: skipping.map((text) => ({ text })) }),
    ...(rewritten?.changes.filter && { filtered: { kept: summary.messages, dropped: rewritten.dropped } }),
    ...(nextSequence && { nextSequence }),
    // Clients may still be waiting for a stream that is missing from its own context.
    ...(isOwnBackup && name === from && { consumersInUse: [] }),
    warnings: [
      ...describeNextSequence(upload, nextSequence),
      ...(source.manifestEntry?.salvage?.problems ?? []).map((text) => `Salvaged from a store directory: ${text}`),
      ...planned.warnings,
      ...describeRepeats(upload, listInexactConsumers(source)),
      ...skipping,
      ...buildRenameWarnings(source.config, config, names, rename !== undefined),
      ...(rewritten === undefined
        ? []
        : [
            ...describeOriginalArchive(rewritten),
            ...describeLargeMessage(rewritten, server),
            ...describeConsumerStorage(rewritten, config),
            ...describeDisplacedConsumers(rewritten),
          ]),
      ...warnings,
    ],
  };
}

function describeNextSequence(
  { config, summary, rewritten }: PlannedUpload,
  nextSequence: NextSequence | undefined,
): PlanWarning[] {
  const isExact = nextSequence?.isExact === true;
  if (isExact && config.mirror !== undefined)
    return [
      `Mirror ${config.name} does not continue at sequence ${nextSequence.seq}, because its sequences belong to its origin.`,
    ];
  if (config.mirror !== undefined && rewritten?.skipsAfter !== undefined)
    return [
      `The mirror gets the messages that it had not copied at its backup, and skips sequences ${rewritten.skipsAfter + 1n} to ${summary.lastSeq}, as its origin does.`,
    ];
  // The warnings about a filter that drops messages state the next sequence.
  if (rewritten?.changes.lastSeq === undefined || rewritten.dropped > 0) return [];
  const caveat = isExact ? '' : ', or later if more messages arrive first';
  const eviction = Number(config['max_msgs_per_subject']) > 1 ? ' A full history then loses its oldest revision.' : '';
  const repetition =
    bucketOf(config.name)?.kind === 'kv' && !config['republish']
      ? ` The first may repeat the newest entry, so that the bucket ends with a message.${eviction}`
      : '';
  return [toDetail(`New messages continue at sequence ${summary.lastSeq + 1n}${caveat}.${repetition}`)];
}

/** Warns about consumers that were ahead of the stream. Once they are restored at its end, nothing shows what they skipped. */
function describeSkippingConsumers({ source, config: { retention = 'limits' } }: PlannedUpload): string[] {
  const names = source.manifestEntry?.consumersAhead;
  if (names === undefined) return [];
  const removal =
    retention === 'limits'
      ? ''
      : ' The server can then remove those messages. To keep them, restore the stream with the retention "limits".';
  return [
    `These consumers were ahead of the stream when it was backed up, and will not deliver the messages that they had skipped: ${names.join(', ')}.${removal}`,
  ];
}

function withBucketName(upload: PlannedUpload, rename: BucketRename): PlannedUpload {
  const { source, config } = upload;
  const renamer = new BucketRenamer(rename.from, rename.to);
  const missingConsumers = source.missingConsumers.map((each) => ({
    ...each,
    config: renamer.renameConsumer(each.config),
  }));
  return { ...upload, config: renameBucketConfig(config, rename), source: { ...source, missingConsumers } };
}

/** Returns the warnings about the backup's own archive, which the checks of its copy cannot detect. */
function describeOriginalArchive({ original, originalState }: RewrittenUpload): string[] {
  const announced = toStreamState(originalState);
  // The copy has the announced last sequence, even if the original has lost it.
  const lastSeq = maxBigint(original.lastSeq, announced.lastSeq);
  return [...describeOmittedBlock(original), ...buildStateMismatchWarnings({ ...original, lastSeq }, announced, [])];
}

/** Explains a conversion to V1 for a server that reads V2, if a message above `max_payload` causes it. */
function describeLargeMessage({ original, copy, changes }: RewrittenUpload, { rules }: TargetServer): string[] {
  if (!rules.readsArchiveV2 || original.format === copy.summary.format || changes.continues) return [];
  return [
    "The backup has a message that exceeds the server's max_payload, so it is uploaded as a V1 archive, whose messages " +
      'the server does not check. Delivering such a message closes a leaf node connection.',
  ];
}

function describeDisplacedConsumers({ original, copy }: RewrittenUpload): string[] {
  const kept = new Set(copy.summary.consumers.map(({ name }) => name));
  const names = original.consumers.map(({ name }) => name).filter((name) => !kept.has(name));
  return names.length === 0
    ? []
    : [`These consumers do not return, because newer ones take their messages: ${names.join(', ')}.`];
}

/** Warns about memory consumers in a conversion to V1, which holds only consumers with file storage. */
function describeConsumerStorage({ original, copy }: RewrittenUpload, stream: StreamConfig): string[] {
  const names = original.consumers
    .filter(({ config }) => config.mem_storage === true && !isTemporaryReader(config, stream))
    .map(({ name }) => name);
  if (copy.summary.format === 'v2' || names.length === 0) return [];
  return [
    `These consumers get file storage, because a V1 archive cannot restore a position into memory: ${names.join(', ')}.`,
  ];
}

/**
 * Raises the `max_msg_size` of each mirror or sourcing stream to that of its origins. A server allows an origin's limit
 * to be raised above its reader's, but then rejects the reader's configuration (10030, 10046), even in an update.
 */
export function raiseToOriginLimits(
  streams: readonly PreparedStream[],
  server: Pick<TargetServer, 'streams' | 'present'>,
): PreparedStream[] {
  const uploads = streams.filter((each) => 'upload' in each);
  const planned = new Map<string, PreparedUpload>();
  const findOrigin = (name: string): StreamConfig | undefined =>
    (server.present.has(name) ? undefined : planned.get(name)?.upload.config) ?? server.streams.find(name);
  const raised = new Map<PreparedStream, PreparedUpload>();
  for (const stream of sortOriginsFirst(uploads, ({ upload }) => upload.config)) {
    const origins = originStreamNamesOf(stream.upload.config).flatMap((name) => findOrigin(name) ?? []);
    const result = raiseLimit(stream, origins);
    planned.set(stream.name, result);
    raised.set(stream, result);
  }
  return streams.map((stream) => raised.get(stream) ?? stream);
}

function raiseLimit(stream: PreparedUpload, origins: readonly StreamConfig[]): PreparedUpload {
  const { upload, warnings } = stream;
  const own = maxMessageSizeOf(upload.config);
  const [origin] = origins.toSorted((a, b) => maxMessageSizeOf(b) - maxMessageSizeOf(a));
  if (own <= 0 || origin === undefined || maxMessageSizeOf(origin) <= own) return stream;
  const warning =
    `The stream is restored with max_msg_size ${maxMessageSizeOf(origin)} instead of ${own}, because the server rejects a lower ` +
    `limit than that of its origin ${origin.name}.`;
  const config = { ...upload.config, max_msg_size: maxMessageSizeOf(origin) };
  return { ...stream, upload: { ...upload, config }, warnings: [...warnings, warning] };
}

function maxMessageSizeOf(config: StreamConfig): number {
  return Number(config['max_msg_size'] ?? 0);
}
