import type { PlainError } from '../../../errors';
import type { ConnectionSettings } from '../../../model';
import { serverCodes } from '../../../nats/api/apiRequest';
import { readServers } from '../../../nats/cluster/readServerReports';
import type { BackupResult } from '../../../results/runResults';
import { isServerVersionAtLeast } from '../../../util/serverVersion';
import type { StreamSelection } from '../../../util/streamSelection';
import type { RunReport } from '../../run/assessment';
import { connectForRun } from '../../server/connectForRun';
import { mayHaveHadStreams } from '../status/findSkipNote';

export interface SkippableRequest extends StreamSelection {
  /** Whether an account is skipped if it has never had a selected stream. Default: the backup then fails. */
  skipsUnused?: boolean;
  /** Name of the backups' folder in the location. */
  context: string;
  backupFolder: string;
}

export type SkippedBackup = RunReport & { isSkipped: true; result: BackupResult };

/** The error of a backup, or else the streams that it has selected. */
type Findings = { error: PlainError } | { streams: readonly { error?: PlainError | undefined }[] };

/** Returns the outcome of a skipped account, if neither its server nor its backups have a selected stream. Never throws. */
export async function skipIfUnused(
  request: SkippableRequest & { settings: ConnectionSettings },
  found: Findings,
  signal: AbortSignal,
): Promise<SkippedBackup | undefined> {
  if (!request.skipsUnused) return undefined;
  const errors = 'error' in found ? [found.error] : found.streams.map(({ error }) => error);
  const reason = await explainErrors(errors, request, signal).catch(() => undefined);
  const place = { ...request, location: request.backupFolder };
  if (reason === undefined || (await mayHaveHadStreams(place, signal).catch(() => true))) return undefined;
  return {
    status: 'ok',
    details: [],
    summary: `Skipped, because ${reason}.`,
    isSkipped: true,
    result: { streams: [], seconds: 0 },
  };
}

/** Returns why an account has no selected stream, if the errors show that. A request without responders does not, because it can be an outage. */
async function explainErrors(
  errors: readonly (PlainError | undefined)[],
  { streams, exclude, settings }: StreamSelection & { settings: ConnectionSettings },
  signal: AbortSignal,
): Promise<string | undefined> {
  if (errors.every((error) => error?.code === 'streamNotFound'))
    return `it has never had ${(streams ?? exclude) ? 'a selected stream' : 'a stream'}`;
  if (errors.every((error) => error?.serverCode === serverCodes.notEnabledForAccount))
    return 'it is the system account or has no JetStream';
  // Server 2.9 does not reply to the JetStream requests of the system account.
  if (!errors.every((error) => error?.code === 'timeout')) return undefined;
  const connection = await connectForRun(settings, signal);
  const servers = await readServers(connection).finally(() => connection.close());
  return servers.some(({ version }) => !isServerVersionAtLeast(version, 10, 0))
    ? 'it is the system account'
    : undefined;
}
