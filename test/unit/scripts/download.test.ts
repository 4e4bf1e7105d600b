import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { gzipSync } from 'node:zlib';
import { zipSync } from 'fflate';
import { Header } from 'tar';
import type * as Download from '../../../scripts/tools/sources/download.mjs';
import type * as Releases from '../../../scripts/tools/natsReleases.mjs';
import { scriptModule } from '../../support/scriptModule';
import { skipUnderWine } from '../../support/skipUnderWine';

const program = Buffer.from('#!/bin/sh\necho nats-server: v1.2.3\n'.repeat(20));

const serverFolder = '/nats-io/nats-server/releases/download/v1.2.3';
const cliFolder = '/nats-io/natscli/releases/download/v1.2.3';

/** Release archives, named as in each project's .goreleaser.yml, with the platform that each one is for. */
const archives = [
  [serverFolder, 'nats-server-v1.2.3-linux-amd64.tar.gz', 'nats-server', 'linux', 'x64'],
  [serverFolder, 'nats-server-v1.2.3-linux-arm64.tar.gz', 'nats-server', 'linux', 'arm64'],
  [serverFolder, 'nats-server-v1.2.3-linux-arm7.tar.gz', 'nats-server', 'linux', 'arm'],
  [serverFolder, 'nats-server-v1.2.3-darwin-arm64.tar.gz', 'nats-server', 'darwin', 'arm64'],
  [serverFolder, 'nats-server-v1.2.3-windows-amd64.zip', 'nats-server.exe', 'win32', 'x64'],
  [cliFolder, 'nats-1.2.3-linux-amd64.zip', 'nats', 'linux', 'x64'],
  [cliFolder, 'nats-1.2.3-darwin-arm64.zip', 'nats', 'darwin', 'arm64'],
  [cliFolder, 'nats-1.2.3-windows-amd64.zip', 'nats.exe', 'win32', 'x64'],
] as const;

describe('downloadProgram', () => {
  const linuxArchive = `${serverFolder}/${archives[0][1]}`;
  let server: Server;
  let origin: string;
  let files: Record<string, Buffer>;

  before(async () => {
    server = createServer((request, response) => {
      const body = files[request.url ?? ''];
      response.statusCode = body === undefined ? 404 : 200;
      response.end(body);
    }).listen(0, '127.0.0.1');
    await once(server, 'listening');
    origin = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  });
  after(() => server.close());
  beforeEach(function () {
    skipUnderWine(this, 'TCP keep-alive, which fetch enables');
    files = {};
    for (const [folder, name, fileName] of archives) {
      const directory = name.replace(/\.(zip|tar\.gz)$/, '');
      const archive = (name.endsWith('.zip') ? zipSync : buildTarGz)({
        [`${directory}/LICENSE`]: Buffer.from('license'),
        [`${directory}/${fileName}`]: expectedProgramFor(name),
        [`${directory}/README.md`]: Buffer.from('read me'),
      });
      const sum = createHash('sha256').update(archive).digest('hex');
      const sums = `${folder}/SHA256SUMS`;
      files[`${folder}/${name}`] = Buffer.from(archive);
      files[sums] = Buffer.from(`${files[sums]?.toString() ?? ''}${sum}  ${name}\n`);
    }
  });

  const expectedProgramFor = (archive: string) => Buffer.concat([program, Buffer.from(archive)]);

  async function download(
    fileName = 'nats-server',
    platform: NodeJS.Platform = 'linux',
    arch: NodeJS.Architecture = 'x64',
  ) {
    const { downloadProgram } = await scriptModule<typeof Download>('tools/sources/download.mjs');
    const { natsCliRelease, natsServerRelease } = await scriptModule<typeof Releases>('tools/natsReleases.mjs');
    const releaseOf = fileName.startsWith('nats-server') ? natsServerRelease : natsCliRelease;
    return await downloadProgram(releaseOf('1.2.3', { origin, platform, arch }), fileName);
  }

  for (const [, name, fileName, platform, arch] of archives) {
    it(`extracts ${fileName} from ${name} on ${platform} ${arch}`, async () => {
      assert.deepEqual(await download(fileName, platform, arch), expectedProgramFor(name));
    });
  }

  it('rejects an archive whose checksum does not match because of one flipped bit', async () => {
    files[linuxArchive]![40]! ^= 1;
    await assert.rejects(download(), /SHA-256/);
  });

  it('rejects an archive that is missing from the checksum list', async () => {
    files[`${serverFolder}/SHA256SUMS`] = Buffer.from(`${'0'.repeat(64)}  other.zip\n`);
    await assert.rejects(download(), /does not list nats-server-v1\.2\.3-linux-amd64\.tar\.gz/);
  });

  it('rejects an archive that does not contain the program', async () => {
    await assert.rejects(download('nats-server.exe', 'linux'), /not in the tar archive/);
  });

  it('reports the URL and HTTP status if the archive is missing', async () => {
    delete files[linuxArchive];
    await assert.rejects(download(), /could not download .*amd64\.tar\.gz: status 404/);
  });
});

function buildTarGz(files: Record<string, Buffer>): Buffer {
  const entries = Object.entries(files).flatMap(([path, content]) => {
    const header = Buffer.alloc(512);
    new Header({ path, type: 'File', mode: 0o755, size: content.length }).encode(header);
    return [header, content, Buffer.alloc(-content.length & 511)];
  });
  return gzipSync(Buffer.concat([...entries, Buffer.alloc(1024)]));
}
