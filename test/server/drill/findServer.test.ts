import assert from 'node:assert/strict';
import { existsSync, mkdirSync, readdirSync, readFileSync, symlinkSync } from 'node:fs';
import { delimiter, dirname } from 'node:path';
import { downloadRelease, locateRelease } from '../../../src/engine/jobs/drill/server/downloadRelease';
import { assertServerVersion, findServer, type ServerChoice } from '../../../src/engine/jobs/drill/server/findServer';
import { useTempDir } from '../../support/disk/tempDir';
import { useReleaseServer } from '../../support/servers/releaseServer';
import { natsServerPath, natsServerVersions } from '../../support/servers/tools';

const [oldest = '', middle = '', newest = ''] = natsServerVersions;
const { signal } = new AbortController();

/** A ZIP file from Python's zipfile module, with a license and a program that consists of 20 times "program ". */
const windowsRelease = Buffer.from(
  'UEsDBBQAAAAIAFKIml2DFtyMAwAAAAEAAAAoAAAAbmF0cy1zZXJ2ZXItdjIuMS4wLXdpbmRvd3MtYW1kNjQvTElDRU5TRasAAFBLAwQUAAAACABSiJpdZXDjYg0AAACgAAAAMAAAAG5hdHMtc2VydmVyLXYyLjEuMC13aW5kb3dzLWFtZDY0L25hdHMtc2VydmVyLmV4ZSsoyk8vSsxVKBikNABQSwECFAMUAAAACABSiJpdgxbcjAMAAAABAAAAKAAAAAAAAAAAAAAAgAEAAAAAbmF0cy1zZXJ2ZXItdjIuMS4wLXdpbmRvd3MtYW1kNjQvTElDRU5TRVBLAQIUAxQAAAAIAFKIml1lcONiDQAAAKAAAAAwAAAAAAAAAAAAAACAAUkAAABuYXRzLXNlcnZlci12Mi4xLjAtd2luZG93cy1hbWQ2NC9uYXRzLXNlcnZlci5leGVQSwUGAAAAAAIAAgC0AAAApAAAAAAA',
  'base64',
);

describe('finding the server for a drill', () => {
  const folder = useTempDir();
  const releases = useReleaseServer(newest);
  const originalPath = process.env['PATH'];
  const putOnPath = (...versions: string[]) =>
    (process.env['PATH'] = versions.map((version) => dirname(natsServerPath(version))).join(delimiter));
  beforeEach(() => putOnPath());
  afterEach(() => (process.env['PATH'] = originalPath));

  const approve = { approveDownload: () => Promise.resolve(true) };
  const find = (backupVersion: string | undefined, choice: ServerChoice = {}) =>
    findServer({ cacheFolder: folder('cache'), releasesUrl: releases.url(), ...choice }, backupVersion, signal);

  it('prefers the specified program, unless another version is requested', async () => {
    putOnPath(oldest, newest);
    const serverBinary = natsServerPath(middle);
    assert.equal((await find(newest, { serverBinary })).version, middle);
    assert.equal((await find(oldest, { serverBinary, serverVersion: newest })).version, newest);
  });

  it('rejects a specified program that is not a nats-server', async () => {
    for (const serverBinary of [process.execPath, folder('missing'), 'nats-server'])
      await assert.rejects(find(newest, { serverBinary }), { code: 'invalidOption', option: 'serverBinary' });
  });

  it("finds the backup's version on PATH or in the cache without a download", async () => {
    putOnPath(oldest, middle);
    mkdirSync(folder('cache', newest), { recursive: true });
    symlinkSync(natsServerPath(newest), folder('cache', newest, 'nats-server'));
    assert.equal((await find(middle, approve)).path, natsServerPath(middle));
    assert.equal((await find(newest, approve)).path, folder('cache', newest, 'nats-server'));
    assert.deepEqual(releases.requests, []);
  });

  it('downloads a missing version once, after consent', async () => {
    const prompts: string[] = [];
    const approveDownload = ({ url }: { url: string }) => Promise.resolve(prompts.push(url) > 0);
    const expected = { version: newest, path: folder('cache', newest, 'nats-server') };
    assert.deepEqual(
      [await find(newest, { approveDownload }), await find(newest, { approveDownload })],
      [expected, expected],
    );
    assert.deepEqual(prompts, [releases.url() + releases.path]);
    assert.deepEqual(readdirSync(folder('cache', newest)), ['nats-server']);
  });

  it('sends no request without consent, and uses the closest installed version', async () => {
    const decline = { approveDownload: () => Promise.resolve(false) };
    await assert.rejects(find(newest), /needs nats-server .* Allow its download/);
    putOnPath(newest, oldest, middle);
    assert.equal((await find('2.12.1', decline)).version, middle);
    assert.equal((await find('2.99.0', decline)).version, newest);
    assert.equal((await find(undefined, approve)).version, newest);
    assert.deepEqual(releases.requests, []);
  });

  it('never substitutes a requested version', async () => {
    putOnPath(oldest);
    await assert.rejects(find(oldest, { serverVersion: newest }), { code: 'notSupported' });
  });

  it('keeps nothing of a download whose hash differs or is not listed', async () => {
    releases.files.set(releases.path, Buffer.from('something else'));
    await assert.rejects(find(newest, approve), /SHA-256 differs/);
    releases.publish('another-file', Buffer.alloc(1));
    await assert.rejects(find(newest, approve), /do not list it/);
    await assert.rejects(find('2.99.0', approve), /no such release/);
    assert.equal(existsSync(folder('cache')), false);
  });

  it('accepts only plain version numbers', async () => {
    for (const version of ['../2.15.2', '2.15.2/x', '2.15.0-preview.1', 'v2.15.2', '2.15', '2.15.2\n']) {
      assert.throws(() => assertServerVersion(version), { code: 'invalidOption' });
      await assert.rejects(find(version, approve), { code: 'notSupported' });
    }
    assert.deepEqual(releases.requests, []);
  });

  it('names the official release files, and requires HTTPS', () => {
    assert.equal(
      locateRelease('2.15.2', undefined, { platform: 'darwin', arch: 'x64' })?.url,
      'https://github.com/nats-io/nats-server/releases/download/v2.15.2/nats-server-v2.15.2-darwin-amd64.tar.gz',
    );
    assert.throws(() => locateRelease('2.15.2', 'http://mirror.invalid'), { code: 'invalidOption' });
  });

  it('unpacks the ZIP file of a Windows release', async () => {
    const windows = { platform: 'win32', arch: 'x64' };
    const release = locateRelease(newest, releases.url(), windows) ?? assert.fail();
    releases.publish(release.fileName, windowsRelease);
    await assert.rejects(downloadRelease(release, folder(), signal), /it has no nats-server/);
    const { entry } = locateRelease('2.1.0', releases.url(), windows) ?? assert.fail();
    const path = await downloadRelease({ ...release, entry }, folder(), signal);
    assert.equal(readFileSync(path, 'utf8'), 'program '.repeat(20));
  });
});
