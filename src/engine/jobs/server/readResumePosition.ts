import { listAddedStarts } from '../../config/fields/addedStarts';
import { effectiveSubjects } from '../../config/names/subjects';
import type { JsonObject, StreamInfo } from '../../model';
import type { JetStreamApi } from '../../nats/api/jetstreamApi';
import { readSourcePosition } from '../../nats/api/sourcePosition';

/**
 * Returns the last sequence that an existing stream has from an origin, or undefined if that is unknown. After an earlier restore
 * of the origin, the server reports none until the next message, but the added start still shows it.
 */
export async function readResumePosition(
  api: JetStreamApi,
  reader: StreamInfo,
  source: JsonObject,
  { config }: Pick<StreamInfo, 'config'>,
): Promise<bigint | undefined> {
  const position = await readSourcePosition(api, reader, source, effectiveSubjects(config));
  const start = listAddedStarts(reader.config).find((each) => each.source === source);
  return position === 0n && start !== undefined ? start.added - 1n : position;
}

/**
 * Like {@link readResumePosition}, but returns undefined if the position cannot be read. A stream without a leader, or a missing
 * permission to read its messages, must not prevent planning.
 */
export async function tryReadResumePosition(
  ...args: Parameters<typeof readResumePosition>
): Promise<bigint | undefined> {
  const [api] = args;
  try {
    return await readResumePosition(...args);
  } catch (error) {
    if (api.connection.lostReason !== undefined) throw error;
    return undefined;
  }
}
