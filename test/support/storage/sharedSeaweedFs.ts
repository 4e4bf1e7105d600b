// SeaweedFS needs 15 seconds to start, so the test runner starts one for all test processes. Each test has its own
// prefix in the bucket.
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { eventually } from '../eventually';
import { identities, startSeaweedFs, type SeaweedFs } from './seaweedFs';
import { createPlainClient } from './storeProcess';

/** Environment variable with the path of the file in which the runner announces its server. */
const announcementVariable = 'JETSTREAM_TEST_S3';

type Announcement = { endpoint: string } | { error: string };

/**
 * Starts a server in the background, and returns the environment with which test processes find it. The server ends
 * with this process.
 */
export function shareSeaweedFs(): NodeJS.ProcessEnv {
  const file = join(mkdtempSync(join(tmpdir(), 's3-')), 'server.json');
  const announce = (announcement: Announcement) => writeFileSync(file, JSON.stringify(announcement));
  startSeaweedFs().then(
    ({ endpoint }) => announce({ endpoint }),
    (error: unknown) => announce({ error: String(error) }),
  );
  return { [announcementVariable]: file };
}

/** Connects to the runner's server. If Mocha runs without the runner, this starts a server. */
export async function openSeaweedFs(): Promise<Omit<SeaweedFs, 'pid'>> {
  const file = process.env[announcementVariable];
  if (file === undefined) return await startSeaweedFs();
  const announcement = await eventually(() => JSON.parse(readFileSync(file, 'utf8')) as Announcement);
  if ('error' in announcement) throw new Error(announcement.error);
  const client = createPlainClient(announcement.endpoint, identities.admin);
  return { endpoint: announcement.endpoint, client, stop: () => Promise.resolve(client.destroy()) };
}
