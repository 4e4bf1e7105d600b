import { createInbox, type NatsConnection } from 'nats';
import { eventually } from '../eventually';
import { waitTimeoutMs } from '../waitTimeout';

const chunkSize = 128 * 1024;

/** The unmodified response to a snapshot request, with the archive bytes. */
export interface RawArchive {
  config: { name: string; [field: string]: unknown };
  state: { [field: string]: unknown };
  bytes: Buffer;
}

interface ApiResponse {
  config?: RawArchive['config'];
  state?: RawArchive['state'];
  deliver_subject?: string;
  error?: { code: number; err_code?: number; description: string };
}

/** Takes a snapshot using the raw protocol, independently of the engine. */
export async function takeSnapshot(nc: NatsConnection, stream: string): Promise<RawArchive> {
  const inbox = createInbox();
  const chunks: Buffer[] = [];
  const ended = new Promise<void>((resolve) => {
    nc.subscribe(inbox, {
      callback: (_, message) => {
        if (message.data.length === 0) return resolve();
        chunks.push(Buffer.from(message.data));
        message.respond();
      },
    });
  });
  await nc.flush();
  const { config, state, error } = await requestApi(nc, `$JS.API.STREAM.SNAPSHOT.${stream}`, {
    deliver_subject: inbox,
  });
  if (config === undefined || state === undefined)
    throw new Error(`no snapshot of ${stream}: ${JSON.stringify(error)}`);
  await ended;
  return { config, state, bytes: Buffer.concat(chunks) };
}

/**
 * Starts a restore under any name, sends the first `bytesToSend` bytes and then stops, leaving the server to handle the stall.
 *
 * @param configOverrides Fields that override the archive's configuration.
 * @returns The subject to which the next chunk would be sent.
 */
export async function startPartialRestore(
  nc: NatsConnection,
  { config, state, bytes }: RawArchive,
  configOverrides: RawArchive['config'],
  bytesToSend: number,
): Promise<string> {
  const request = { config: { ...config, ...configOverrides }, state };
  const { deliver_subject: subject, error } = await requestApi(
    nc,
    `$JS.API.STREAM.RESTORE.${configOverrides.name}`,
    request,
  );
  if (subject === undefined || subject === '')
    throw new Error(`no restore of ${configOverrides.name}: ${error?.description}`);
  for (let at = 0; at < bytesToSend; at += chunkSize) {
    const chunk = bytes.subarray(at, Math.min(bytesToSend, at + chunkSize));
    const send = () => nc.request(subject, chunk, { timeout: waitTimeoutMs });
    // Retry the first chunk. If another server handles the restore, its subscription takes a moment to reach the
    // connected server.
    await (at === 0 ? eventually(send) : send());
  }
  return subject;
}

/**
 * Sends an archive to the server for restore without validating it.
 *
 * @returns The server's error description if it rejects the archive.
 */
export async function restoreRaw(
  nc: NatsConnection,
  { config, state, bytes }: RawArchive,
): Promise<string | undefined> {
  const response = await requestApi(nc, `$JS.API.STREAM.RESTORE.${config.name}`, { config, state });
  const subject = response.deliver_subject ?? '';
  if (response.error !== undefined || subject === '') return response.error?.description ?? 'no subject';
  for (let at = 0; at < bytes.length; at += chunkSize) {
    const ack = await nc.request(subject, bytes.subarray(at, at + chunkSize), { timeout: waitTimeoutMs });
    if (ack.data.length > 0) return ack.string();
  }
  const finalReply = await nc.request(subject, undefined, { timeout: waitTimeoutMs });
  return finalReply.json<ApiResponse>().error?.description;
}

async function requestApi(nc: NatsConnection, subject: string, request: object): Promise<ApiResponse> {
  return (await nc.request(subject, JSON.stringify(request), { timeout: waitTimeoutMs })).json<ApiResponse>();
}
