import { originStreamNamesOf, sortOriginsFirst } from '../../../config/names/origins';
import type { StreamConfig } from '../../../model';
import type { TargetServer } from '../checks/targetServer';
import type { PreparedStream, PreparedUpload } from './prepareUpload';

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
