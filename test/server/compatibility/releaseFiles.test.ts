import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { mock } from 'node:test';
import { newestManifestVersion } from '../../../src/engine/backupSet/manifest/manifest';
import { findBackups, type FoundBackup } from '../../../src/engine/backupSet/read/findBackups';
import { ScheduledBackup } from '../../../src/engine/jobs/unattended/schedule/scheduledBackup';
import { verifyBackup } from '../../../src/engine/jobs/sets/verify/verify';
import {
  hashFolder,
  readFixtures,
  storedFolderName,
  type Fixture,
  type StoredItem,
} from '../../releases/fixtureRecord';
import { releaseCommits, releasesFolder } from '../../releases/releaseArchives';
import { testKey, useKeys } from '../../support/encryption/testKeys';
import { finishRun } from '../../support/engine/engineRun';
import { useSpareThread } from '../../support/engine/useSpareThread';
import { useFixtureCopy } from './fixtureCopy';

const fixtures = readFixtures();

describe('release fixtures @quick', () => {
  it('include the files of every archive', () => {
    const archives = readdirSync(releasesFolder).filter((name) => name !== 'README.md');
    assert.deepEqual(new Set(fixtures.map(({ record }) => `${record.commit}.tar.gz`)), new Set(archives));
  });

  it('include every kind of incident', () => {
    for (const kind of ['loss', 'repair', 'salvage', 'operations'] as const)
      assert.ok(
        fixtures.some(({ record }) => record[kind] !== undefined),
        kind,
      );
  });

  // The generator skips a step if the engine no longer exports its function. Three earlier releases lack encrypted sets.
  for (const commit of releaseCommits.slice(releaseCommits.indexOf('becf9bb') + 1)) {
    it(`include for ${commit} every kind of item that an earlier release has`, () => {
      const listKinds = (release: string) =>
        fixtures
          .filter(({ record }) => record.commit === release)
          .flatMap(({ record }) => [...Object.keys(record), ...record.items.map(({ title }) => title)]);
      const kinds = listKinds(commit);
      const earlier = releaseCommits.slice(0, releaseCommits.indexOf(commit)).flatMap(listKinds);
      assert.deepEqual(new Set(earlier.filter((kind) => !kinds.includes(kind))), new Set());
    });
  }

  it('include an operation that has left its fence', () => {
    assert.ok(fixtures.some(({ record }) => record.operations?.some(({ fence }) => fence !== undefined)));
  });

  it('include every manifest version up to the current one', () => {
    const manifests = fixtures.flatMap(({ folder, record }) =>
      record.items.filter(({ kind }) => kind === 'set').map(({ path }) => join(folder, storedFolderName, path)),
    );
    const versions = manifests.map(
      (set) => (JSON.parse(readFileSync(join(set, 'manifest.json'), 'utf8')) as { version: number }).version,
    );
    for (let version = 1; version <= newestManifestVersion; version += 1) {
      const message = `Manifest version ${version} has no fixture. See test/fixtures/releases/README.md.`;
      assert.ok(versions.includes(version), message);
    }
  });
});

describe('files written by', () => {
  useSpareThread();
  for (const fixture of fixtures) describeFiles(fixture);
});

function describeFiles({ folder, record }: Fixture): void {
  describe(`${record.commit} from nats-server ${record.serverVersion} @quick`, () => {
    const pathInCopy = useFixtureCopy(folder);
    useKeys([], [testKey]);

    it('match their recorded checksum', () => {
      assert.equal(hashFolder(join(folder, storedFolderName)), record.sha256);
    });

    it('are all found by a search for backups', async () => {
      const found: string[] = [];
      for await (const backup of findBackups(pathInCopy())) found.push(...describeFoundBackup(backup));
      const describeItem = ({ kind, path, streams, contents = record }: StoredItem): string => {
        const messages = streams.flatMap((name) => contents.streams[name]?.messages ?? []).length;
        if (kind === 'set') return `set ${pathInCopy(path)} with ${messages} messages`;
        if (kind === 'tgz') return `flatFolder ${pathInCopy(path, '..')}`;
        return `${kind === 'configurationFolder' ? kind : 'undo'} ${pathInCopy(path)}`;
      };
      const bases = record.items.flatMap(({ path, needs }) =>
        needs ? `set ${pathInCopy(path, '..', needs.name)} with ${needs.messages} messages` : [],
      );
      assert.deepEqual(found.sort(), [...record.items.map(describeItem), ...bases].sort());
    });

    for (const { title, kind, path, streams } of record.items.filter(({ kind }) => kind === 'set' || kind === 'tgz')) {
      it(`pass verification: ${title}`, async () => {
        const { result } = await finishRun((ctx) => verifyBackup({ source: pathInCopy(path), parallel: 1 }, ctx));
        assert.deepEqual([result.problems, result.notBackedUp, result.whole], [[], [], true]);
        // Verification labels a standalone archive with the escaped name from its file name.
        const names = result.archives.map(({ stream }) => (kind === 'tgz' ? decodeURIComponent(stream) : stream));
        assert.deepEqual(names.sort(), streams);
      });
    }

    if (record.schedule !== undefined) {
      const { path, schedule, recordedAt, problem } = record.schedule;
      it('preserve the failed attempt of a scheduled backup', async () => {
        // An attempt with a future timestamp is ignored, so the test must not depend on the real clock.
        const now = mock.method(Date, 'now', () => recordedAt);
        const next = new ScheduledBackup(schedule, pathInCopy(path)).getNextBackup();
        const { attempt } = await next.finally(() => now.mock.restore());
        assert.deepEqual([attempt?.failures, attempt?.problem], [1, problem]);
      });
    }
  });
}

function describeFoundBackup(backup: FoundBackup): string[] {
  if (backup.kind === 'set') return [`set ${backup.path} with ${backup.summary.messages} messages`];
  if (backup.kind === 'undoFolder') return backup.saved.map((name) => `undo ${join(backup.path, name)}`);
  return [`${backup.kind} ${backup.path}`];
}
