import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { JetStreamManager } from 'nats';
import { buildToolEnv, startTool } from '../../support/engine/useTool';
import { startNatsServer } from '../../support/servers/natsServer';
import { newestVersion } from '../../support/servers/tools';
import { withClient } from '../../support/streams/sampleStreams';
import type { ComparedTool, Outcome } from '../compareCase';
import { baseStream, buildConfig, type Item } from './folderFiles';

interface Step {
  exitCode: number | null;
  /** The files of the case that the output mentions. */
  namedFiles: string[];
  /** The output on one line. */
  output: string;
}

export interface FolderOutcome extends Outcome {
  /** The steps by command. */
  steps: Map<string, Step>;
  /** The configurations that `apply` has created, by kind and name. */
  created: Map<string, string>;
  /** The files of the case that the export has changed. */
  updatedFiles: string[];
}

/**
 * Applies a folder to an empty server. Then changes the item on the server, exports, and checks for drift.
 *
 * @param files Contents by file name. The folder also gets the file of the base stream.
 */
export async function runFolder(files: Record<string, string>, item: Item, tool: ComparedTool): Promise<FolderOutcome> {
  const server = await startNatsServer({ version: newestVersion });
  const home = mkdtempSync(join(tmpdir(), 'folder-'));
  const pathOf = (name: string) => join(home, 'nats', name);
  const steps = new Map<string, Step>();
  const transcript = Object.entries(files).map(([name, text]) => `--- ${name}\n${text}`);
  const run = async (command: string, ...flags: string[]) => {
    const args = [command, 'nats', '--name', 'prod', ...flags];
    const env = { ...buildToolEnv(home), NATS_URL: server.url };
    const { code, out, log } = await startTool(args, home, env, tool.file).ended;
    const words = new Set((out + log).match(/[\w.]*\w/g));
    const namedFiles = Object.keys(files).filter((name) => words.has(name));
    steps.set(command, { exitCode: code, namedFiles, output: (out || log).replaceAll(/\s+/g, ' ').trim() });
    transcript.push(`$ ${args.join(' ')}\n${log}${out}exit ${code}\n`);
  };
  try {
    mkdirSync(pathOf(''));
    for (const [name, text] of Object.entries({ ...files, 'base.json': JSON.stringify(baseStream) }))
      writeFileSync(pathOf(name), text);
    await run('apply', '--yes');
    const created = await withClient(server.url, (_, jsm) => readConfigurations(jsm));
    await withClient(server.url, (_, jsm) => deploy(jsm, { ...item, limit: 700 }));
    await run('export');
    await run('drift');
    const updatedFiles = Object.keys(files).filter((name) => readFileSync(pathOf(name), 'utf8') !== files[name]);
    const exitCodes = [...steps.values()].map(({ exitCode }) => exitCode).join(' ');
    const summary = `exits ${exitCodes}, ${[...created.keys()].join(', ') || 'nothing'}`;
    return { summary, transcript: transcript.join('\n'), steps, created, updatedFiles };
  } finally {
    await server.stop();
    rmSync(home, { recursive: true, force: true });
  }
}

async function readConfigurations(jsm: JetStreamManager): Promise<Map<string, string>> {
  const configurations = new Map<string, string>();
  for await (const { config } of jsm.streams.list()) {
    configurations.set(`stream ${config.name}`, JSON.stringify(config));
    for await (const consumer of jsm.consumers.list(config.name))
      configurations.set(`consumer ${consumer.name}`, JSON.stringify(consumer.config));
  }
  return configurations;
}

/** Recreates the item, so that the export has a change to save even if `apply` has failed or has created something else. */
async function deploy(jsm: JetStreamManager, item: Item): Promise<void> {
  const streams = await jsm.streams.names().next();
  if (!streams.includes(baseStream.name)) await jsm.streams.add(baseStream);
  const config = buildConfig(item);
  if (item.kind === 'consumer') {
    const consumers = await jsm.consumers.list(baseStream.name).next();
    if (consumers.some(({ name }) => name === item.name)) await jsm.consumers.delete(baseStream.name, item.name);
    await jsm.consumers.add(baseStream.name, config);
    return;
  }
  // A template that was deployed as it is can have the item's subjects.
  const overlapping = await jsm.streams.names(`${item.prefix}.sales.>`).next();
  for (const name of streams.filter((each) => each === item.name || overlapping.includes(each)))
    await jsm.streams.delete(name);
  await jsm.streams.add(config);
}
