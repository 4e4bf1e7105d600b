import { contextFolderIn } from '../../../backupSet/layout/names';
import { canWriteToFolder } from '../../../disk/canWriteToFolder';
import { toPlainError, type PlainError } from '../../../errors';
import type { ConnectionSettings, StreamInfo } from '../../../model';
import { isApiImported } from '../../../nats/api/importedApi';
import { JetStreamApi } from '../../../nats/api/jetstreamApi';
import { assertNotAsOf, traitsOf } from '../../../storage/address';
import { hasPatternsOrExclusions } from '../../../util/streamSelection';
import { countOf, formatBytes } from '../../../util/text/format';
import type { BackupRequest } from '../../backup/backupRequest';
import { readSelectedStreams, selectMatchingStreams } from '../../backup/backupStreams';
import { findMemoryReadObstacle } from '../../backup/increments/planIncrement';
import { mayRejectSnapshot } from '../../backup/mayRejectSnapshot';
import { assertStaysEncrypted } from '../../run/assertStaysEncrypted';
import type { RunReport } from '../../run/assessment';
import type { OperationContext } from '../../run/operationContext';
import { connectForRun } from '../../server/connectForRun';
import { describeKnownServer, identifyServer } from '../../server/knownServer';
import { skipIfUnused, type SkippableRequest, type SkippedBackup } from './skipIfUnused';

interface PreviewRequest
  extends
    Pick<BackupRequest, 'backupFolder' | 'data' | 'consumers' | 'checkMessages' | 'memoryStreams'>,
    Pick<SkippableRequest, 'context' | 'skipsUnused'> {
  settings: ConnectionSettings;
  streams: string[] | undefined;
  exclude: string[] | undefined;
}

/** The contents that a backup would have for one stream. An increment transfers only a part of them. */
interface PreviewedStream {
  name: string;
  saves: 'messages' | 'configuration' | 'nothing';
  messages: number;
  bytes: number;
  consumers: number;
  /** Reason why less would be saved than was requested. */
  error?: PlainError | undefined;
}

type BackupPreview = RunReport & { result: { plan: PreviewedStream[] } };

/**
 * Lists what a backup would save. Takes no snapshot, and writes nothing, not even the record of a run.
 *
 * @throws BackupError if the streams cannot be listed; an error of {@link assertStaysEncrypted}.
 */
export async function previewBackup(
  request: PreviewRequest,
  ctx: OperationContext,
): Promise<BackupPreview | SkippedBackup> {
  try {
    const preview = await previewAccount(request, ctx);
    return (await skipIfUnused(request, { streams: preview.result.plan }, ctx.signal)) ?? preview;
  } catch (error) {
    const skipped = await skipIfUnused(request, { error: toPlainError(error) }, ctx.signal);
    if (skipped === undefined) throw error;
    return skipped;
  }
}

async function previewAccount(request: PreviewRequest, ctx: OperationContext): Promise<BackupPreview> {
  const { settings, backupFolder } = request;
  assertNotAsOf(backupFolder);
  const connection = await connectForRun(settings, ctx.signal);
  try {
    const api = await JetStreamApi.open(connection);
    const { streams, unreachable } = await (hasPatternsOrExclusions(request)
      ? selectMatchingStreams(api, request, ctx.emit)
      : readSelectedStreams(api, request.streams));
    await api.detectLeaderVersions(streams);
    const plan = await Promise.all(streams.map((info) => previewStream(api, info, request)));
    for (const { name, error } of unreachable)
      plan.push({ name, saves: 'nothing', messages: 0, bytes: 0, consumers: 0, error });
    const saved = request.data ? plan.map(({ name }) => name) : [];
    await assertStaysEncrypted(
      { context: settings.context, streams: saved, live: streams, location: backupFolder, purpose: 'backup' },
      ctx,
    );
    const server = describeKnownServer({ ...identifyServer(api, []), isUnlisted: true });
    const details = [`Plan for a backup of ${settings.context} (${server}):`, ...plan.map(describeStream)];
    const folder = contextFolderIn(backupFolder, settings.context);
    return { ...(await summarize(plan, folder)), details, result: { plan } };
  } finally {
    await connection.close();
  }
}

async function previewStream(api: JetStreamApi, info: StreamInfo, request: PreviewRequest): Promise<PreviewedStream> {
  const { name } = info.config;
  const { messages, bytes, consumerCount } = info.state;
  const consumers = request.consumers ? consumerCount : 0;
  const configuration: PreviewedStream = { name, saves: 'configuration', messages: 0, bytes: 0, consumers };
  if (!request.data) return configuration;
  const obstacle = mayRejectSnapshot(api, info)
    ? await findMemoryReadObstacle({ info }, { api, isApiImported: await isApiImported(api.connection), request })
    : undefined;
  if (obstacle === undefined) return { name, saves: 'messages', messages, bytes, consumers };
  const message = `nats-server ${api.rules.version} cannot snapshot memory streams. ${obstacle}`;
  return { ...configuration, error: { code: 'notSupported', message } };
}

function describeStream({ name, saves, messages, bytes, consumers, error }: PreviewedStream): string {
  if (saves === 'messages')
    return `  save ${name}: ${countOf(messages, 'message')}, ${formatBytes(bytes)}, ${countOf(consumers, 'consumer')}`;
  const action = saves === 'nothing' ? 'cannot save' : 'save only the configuration of';
  return `  ${action} ${name}: ${error?.message ?? countOf(consumers, 'consumer')}`;
}

async function summarize(
  plan: readonly PreviewedStream[],
  folder: string,
): Promise<Pick<RunReport, 'status' | 'summary'>> {
  const saved = plan.filter(({ saves }) => saves !== 'nothing');
  if (saved.length === 0) return { status: 'failed', summary: 'Dry run: no stream would be saved.' };
  if (traitsOf(folder).isOnDisk && !(await canWriteToFolder(folder)))
    return { status: 'failed', summary: `Dry run: the backup would fail, because ${folder} is not writable.` };
  const size = formatBytes(saved.reduce((sum, { bytes }) => sum + bytes, 0));
  return {
    status: plan.some(({ error }) => error !== undefined) ? 'incomplete' : 'ok',
    summary: `Dry run: ${countOf(saved.length, 'stream')} (${size}) would be saved in ${folder}. Nothing was written.`,
  };
}
