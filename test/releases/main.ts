// npm run fixtures -- <commit>: adds the fixtures of a release. See test/fixtures/releases/README.md.
import { existsSync, mkdtempSync, realpathSync, rmSync } from 'node:fs';
import os from 'node:os';
import { join } from 'node:path';
import { withNatsServer } from '../support/servers/natsServer';
import { natsServerVersions } from '../support/servers/tools';
import { buildRelease } from './buildRelease';
import { archivePathOf, packRelease } from './releaseArchives';
import { writeFixture } from './writeFixture';

async function main(revision: string | undefined): Promise<void> {
  if (revision === undefined) throw new Error('Specify the commit of the release: npm run fixtures -- <commit>');
  // Locks and operation records contain the host name, which does not belong in the repository.
  os.hostname = () => 'fixture';
  const temp = realpathSync(mkdtempSync(join(os.tmpdir(), 'release-')));
  try {
    const release = await buildRelease(revision, temp);
    const target = archivePathOf(release.commit);
    if (existsSync(target)) throw new Error(`${target} already exists. Fixtures of a release are never regenerated.`);
    const staged = join(temp, 'fixtures');
    for (const version of natsServerVersions) {
      await withNatsServer({ version, config: 'server_name: fixture' }, (server) =>
        writeFixture(release, server, join(staged, version)),
      );
    }
    packRelease(release.commit, staged);
    console.log(`Wrote ${target}. Add ${release.commit} to releaseCommits in test/releases/releaseArchives.ts.`);
  } finally {
    rmSync(temp, { recursive: true, force: true });
  }
}

main(process.argv[2]).catch((error: unknown) => {
  console.error(error);
  process.exitCode = 1;
});
