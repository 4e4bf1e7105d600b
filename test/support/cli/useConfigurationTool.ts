import { execFile } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { promisify } from 'node:util';
import { toolFile, useTool } from '../engine/useTool';
import { startNatsServer, type NatsServer } from '../servers/natsServer';
import { natsServerVersions } from '../servers/tools';
import { useServerVersion } from '../servers/useServerVersion';
import { writeContextFiles } from '../vscode/contextFiles';

/** Provides the tool, with helpers for the configuration files in its folder `nats`. Call this inside a `describe`. */
export function useConfigurationTool() {
  const tool = useTool();
  const { folder, env, run } = tool;
  return {
    ...tool,
    /** Makes a server the target of all commands. */
    select: (url: string) => {
      env['XDG_CONFIG_HOME'] = folder('.config');
      writeContextFiles(folder('.config'), { prod: { url } });
      env['NATS_CONTEXT'] = 'prod';
    },
    write: (files: Record<string, object | string>) => {
      for (const [name, contents] of Object.entries(files)) {
        mkdirSync(dirname(folder('nats', name)), { recursive: true });
        writeFileSync(folder('nats', name), typeof contents === 'string' ? contents : JSON.stringify(contents));
      }
    },
    read: (name: string) => readFileSync(folder('nats', name), 'utf8'),
    plan: async (exitCode: number, ...args: string[]) =>
      (await run(exitCode, 'apply', 'nats', '--update-streams', '--dry-run', ...args)).out,
    apply: async (exitCode: number, ...args: string[]) =>
      (await run(exitCode, 'apply', 'nats', '--update-streams', '--yes', ...args)).out,
    /** Runs a command line in a shell. Rejects with the `code` of a failure. */
    runInShell: async (line: string) => {
      const script = `jetstream-backup() { '${process.execPath}' '${toolFile}' "$@"; }; ${line}`;
      return (await promisify(execFile)('bash', ['--norc', '-ec', script], { cwd: folder(), env })).stdout;
    },
  };
}

/** Provides {@link useConfigurationTool} with a new server for each test. */
export function useToolWithServer(version = natsServerVersions.at(-1) ?? '') {
  const tool = useConfigurationTool();
  let server: NatsServer;
  useServerVersion(version);
  beforeEach(async () => {
    server = await startNatsServer({ version });
    tool.select(server.url);
  });
  afterEach(() => server.stop());
  const restart = async (changeStore?: (directory: string) => void) => {
    await server.end();
    changeStore?.(server.storeDirectory);
    server = await server.restart();
  };
  return { ...tool, url: () => server.url, restart };
}

/** Returns the command lines that the tool's output advises. */
export function listPrintedCommands(output: string): string[] {
  return output.match(/(?<=^ +)jetstream-backup .*/gm) ?? [];
}

/** Returns the first command line that the tool's output advises. */
export function findPrintedCommand(output: string): string {
  const [line] = listPrintedCommands(output);
  if (line === undefined) throw new Error(`No command was printed:\n${output}`);
  return line;
}
