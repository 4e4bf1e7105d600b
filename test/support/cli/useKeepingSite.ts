import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { JetStreamManager, NatsConnection, StreamConfig } from 'nats';
import type { BackupListing, BackupResult } from '../../../src/engine';
import { isSetFolderName } from '../../../src/engine/backupSet/layout/layout';
import { otherTestKey, testKey } from '../encryption/testKeys';
import { newestVersion } from '../servers/tools';
import { withClient } from '../streams/sampleStreams';
import { useLossSite } from './useLossSite';

/**
 * Provides a new server and location for each test, the key files `old.key` and `new.key`, and a clock that the test sets. Each
 * stream listens on the subjects below its name in lowercase. Call this inside a `describe`.
 */
export function useKeepingSite(version = newestVersion) {
  const site = useLossSite();
  const { folder, env } = site;
  beforeEach(async () => {
    await site.startServer({ version });
    writeFileSync(folder('old.key'), testKey.identity);
    writeFileSync(folder('new.key'), otherTestKey.identity);
  });
  const withServer = <T>(body: (nc: NatsConnection, jsm: JetStreamManager) => Promise<T>) =>
    withClient(site.url(), body);
  const listSets = (location = 'backups') =>
    readdirSync(folder(location, 'prod'))
      .filter(isSetFolderName)
      .sort()
      .map((name) => folder(location, 'prod', name));

  return {
    ...site,
    withServer,
    listSets,
    create: (name: string, config: Partial<StreamConfig> = {}) =>
      withServer((_, jsm) =>
        jsm.streams.add({ name, ...(!config.mirror && { subjects: [`${name.toLowerCase()}.>`] }), ...config }),
      ),
    /** Publishes messages whose bodies start with their subject. */
    publish: (subject: string, count = 1) =>
      withServer((nc) =>
        Promise.all(
          Array.from({ length: count }, () => nc.jetstream().publish(subject, `${subject} ${crypto.randomUUID()}`)),
        ),
      ),
    purge: (stream: string, filter?: string) =>
      withServer((_, jsm) => jsm.streams.purge(stream, filter ? { filter } : undefined)),
    delete: (stream: string) => withServer((_, jsm) => jsm.streams.delete(stream)),
    /** Returns the number of a stream's messages by subject. */
    count: async (stream: string) =>
      (await withServer((_, jsm) => jsm.streams.info(stream, { subjects_filter: '>' }))).state.subjects ?? {},
    backUp: async (exitCode = 0, ...args: string[]) =>
      (await site.runWithJson<BackupResult>(exitCode, 'backup', ...args)).result.directory ?? '',
    list: async (...args: string[]) => (await site.runWithJson<BackupListing>(0, 'list', ...args)).result,
    /** Returns the names of the streams in each local set, oldest first. */
    listContents: (location?: string) =>
      listSets(location).map((set) => {
        const { streams } = JSON.parse(readFileSync(join(set, 'manifest.json'), 'utf8')) as {
          streams: { name: string }[];
        };
        return streams.map(({ name }) => name).join(' ');
      }),
    /** Sets the tool's clock for all further commands. The server keeps the real time. */
    travelTo(daysAgo: number): void {
      env['JETSTREAM_TEST_DAYS_AGO'] = String(daysAgo);
      env['NODE_OPTIONS'] = `--require ${JSON.stringify(join(__dirname, 'shiftClock.js'))}`;
      if (daysAgo === 0) delete env['NODE_OPTIONS'];
    },
  };
}
