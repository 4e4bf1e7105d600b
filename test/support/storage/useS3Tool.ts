import assert from 'node:assert/strict';
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync } from 'node:fs';
import { text } from 'node:stream/consumers';
import { sha256Of } from '../../../src/engine/disk/privateFile';
import type { S3Credentials } from '../../../src/engine/storage/s3Settings';
import { inParallel } from '../../../src/engine/util/async/inParallel';
import { useSuiteTempDir } from '../disk/tempDir';
import { toolFile } from '../engine/useTool';
import { startNatsServer, type NatsServer } from '../servers/natsServer';
import { natsServerVersions } from '../servers/tools';
import { startFaultyProxy, type FaultHook, type ProxiedRequest } from './faultyProxy';
import { useS3Server, type S3Server } from './s3Server';

export interface ToolRun {
  /** Null if the process was killed. */
  code: number | null;
  /** The JSON output. */
  out: string;
  /** Standard error. Empty without `isLogged`. */
  log: string;
  /** The home, working and temporary folder of the run. */
  home: string;
  requests: readonly ProxiedRequest[];
}

export interface ToolOptions {
  /** Decides the fault of each request. */
  hook?: (request: ProxiedRequest, tool: ChildProcess) => ReturnType<FaultHook>;
  dateShiftMs?: number;
  credentials?: S3Credentials;
  /** URL of another NATS server. */
  url?: string;
  /** Whether to run without `--quiet`. By default, any log line fails the test. */
  isLogged?: boolean;
}

/**
 * Starts NATS and S3 for the suite. Each run of the command-line tool has its own proxy, home folder and temporary
 * folder, like a run on another machine. Call this inside a `describe`.
 */
export function useS3Tool(s3: S3Server = useS3Server()) {
  const folder = useSuiteTempDir();
  const version = natsServerVersions.at(-1) ?? '';
  let nats: NatsServer;
  before(async () => void (nats = await startNatsServer({ version })));
  after(() => nats.stop());

  /** Runs a command on the backups named `prod` in a location. */
  async function run(location: string, args: string[], options: ToolOptions = {}): Promise<ToolRun> {
    const { hook, dateShiftMs = 0, credentials, url = nats.url, isLogged = false } = options;
    const proxy = Object.assign(await startFaultyProxy(s3.endpoint), { dateShiftMs });
    const home = mkdtempSync(folder('home-'));
    const env = {
      ...s3.envWith({ endpoint: proxy.endpoint, credentials }),
      HOME: home,
      XDG_CONFIG_HOME: home,
      TMPDIR: home,
      NATS_URL: url,
      // Starting the tool dominates these tests.
      NODE_COMPILE_CACHE: folder('compile-cache'),
    };
    const line = [toolFile, ...args, '--directory', location, '--name', 'prod', '--json'];
    if (!isLogged) line.push('--quiet');
    const child = spawn(process.execPath, line, { cwd: home, env });
    proxy.inject((request) => hook?.(request, child));
    const [out, log] = await Promise.all([text(child.stdout), text(child.stderr), once(child, 'close')]);
    await proxy.stop();
    if (!isLogged) assert.equal(log, '');
    return { code: child.exitCode, out, log, home, requests: proxy.requests };
  }

  /** Runs a command that must succeed, and returns its result. */
  async function succeed<Result>(location: string, args: string[], options?: ToolOptions): Promise<Result> {
    const { code, out } = await run(location, args, options);
    assert.equal(code, 0, out);
    return (JSON.parse(out) as { result: Result }).result;
  }

  /** Returns the addresses of the sets that have a manifest, oldest first. Asserts that each matches its manifest. */
  async function intactSets(location: string): Promise<string[]> {
    const manifests = (await s3.keys(location)).filter((key) => /^prod\/[^/]+\/manifest\.json$/.test(key));
    const sets = manifests.map((key) => `${location}/${key.slice(0, key.lastIndexOf('/'))}`);
    for (const set of sets) {
      const { files } = JSON.parse(String(await s3.get(`${set}/manifest.json`))) as {
        files: { path: string; sha256: string }[];
      };
      await inParallel(files, 8, async ({ path, sha256 }) =>
        assert.equal(sha256Of(await s3.get(`${set}/${path}`)), sha256, `${set}/${path}`),
      );
    }
    return sets;
  }

  /** Returns a function that gives a location its present objects again. */
  async function snapshot(location: string): Promise<() => Promise<void>> {
    const keys = await s3.keys(location);
    const contents = await inParallel(keys, 8, (key) => s3.get(`${location}/${key}`));
    return async () => {
      const current = await s3.keys(location);
      for (const key of current) if (!keys.includes(key)) await s3.delete(`${location}/${key}`);
      await inParallel(contents, 8, async (content, index) => {
        const key = keys[index] ?? '';
        const path = `${location}/${keys[index]}`;
        if (!current.includes(key) || !content.equals(await s3.get(path))) await s3.put(path, content);
      });
    };
  }

  return { s3, folder, version, url: () => nats.url, run, succeed, intactSets, snapshot };
}
