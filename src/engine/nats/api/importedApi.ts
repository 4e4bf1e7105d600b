import { ContextError } from '../../errors';
import type { JsonObject } from '../../model';
import { toNatsError } from '../connection/requestErrors';
import type { ServerConnection } from '../connection/serverConnection';
import { parseSubject } from '../connection/subject';
import { apiRequest, readReply } from './apiRequest';
import { numberOf, objectOf, textOf } from './replies';

/**
 * Maximum attempts to compare the API request counters. In a cluster, the leader that counts the requests may change
 * between two requests.
 */
const maxAttempts = 3;

/**
 * Returns whether the context's API prefix leads to a JetStream API exported by another account. Requests and replies
 * pass through such an import, but snapshot and restore data use separate subjects.
 *
 * An account's own JetStream is at `$JS.API` or `$JS.<domain>.API`. Every request to it increments the same counter,
 * regardless of the prefix. If the counter does not reflect a request, the two prefixes belong to different accounts
 * (measured on 2.9.10, 2.14.9 and 2.15.2).
 *
 * @returns False also if this cannot be determined: the API is imported under the same subjects as the account's own,
 * the user lacks permission for those subjects, or there is no connection.
 */
export async function isApiImported(connection: ServerConnection): Promise<boolean> {
  const { apiPrefix } = connection.settings;
  // Send no request for the default prefix: a cluster without a leader does not reply but still serves snapshots.
  if (apiPrefix === '$JS.API') return false;
  try {
    const domain = textOf((await readAccountInfo(connection))['domain']);
    const ownPrefix = domain === '' ? '$JS.API' : `$JS.${domain}.API`;
    if (apiPrefix === ownPrefix) return false;
    for (let attempt = 1; attempt <= maxAttempts; attempt += 1) {
      const countBefore = await readOwnRequestCount(connection, ownPrefix);
      const countViaPrefix = requestCountOf(await readAccountInfo(connection));
      if (countBefore < countViaPrefix && countViaPrefix < (await readOwnRequestCount(connection, ownPrefix)))
        return false;
    }
    return true;
  } catch {
    return false;
  }
}

/**
 * Rejects an imported JetStream API. Every server lets a restore from another account start, but the data arrives
 * truncated or corrupted, so it always fails.
 *
 * @throws BackupError `notSupported` if the JetStream API belongs to another account
 */
export async function assertOwnAccount(connection: ServerConnection): Promise<void> {
  if (!(await isApiImported(connection))) return;
  const { context, apiPrefix } = connection.settings;
  const text =
    `cannot restore, because its JetStream API ${apiPrefix} is imported from another ` +
    'account. Servers do not support restores through an imported API.';
  throw new ContextError(
    'notSupported',
    context,
    `${text} Use a context with a user of the account that owns the streams.`,
  );
}

const accountInfoOperation = 'Reading the JetStream account';

async function readAccountInfo(connection: ServerConnection): Promise<JsonObject> {
  return await apiRequest(connection, ['INFO'], accountInfoOperation);
}

/**
 * Reads the API request counter of the user's own account. Returns Infinity, which matches no counter, if that account
 * has no JetStream.
 */
async function readOwnRequestCount(connection: ServerConnection, prefix: string): Promise<number> {
  try {
    return requestCountOf(readReply(await connection.request(parseSubject(`${prefix}.INFO`)), accountInfoOperation));
  } catch (thrown) {
    const error = toNatsError(thrown, accountInfoOperation, connection.lostReason);
    if (error.code === 'jetStreamNotEnabled') return Infinity;
    throw error;
  }
}

function requestCountOf(reply: JsonObject): number {
  return numberOf(objectOf(reply['api'])['total']);
}
