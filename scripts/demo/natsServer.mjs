import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { killGroup } from '../tools/processTree.mjs';
import { killOnExit } from '../tools/runProgram.mjs';

/**
 * Starts a nats-server with JetStream on 127.0.0.1, on a port that the operating system assigns.
 * @param {string} program
 * @param {string} folder Folder for the server's data and log.
 * @param {string} [extraConfig] Text to append to the server configuration.
 * @returns {Promise<{ url: string, pid: number | undefined, stop: () => Promise<void> }>}
 */
export async function startNatsServer(program, folder, extraConfig = '') {
  const config = join(folder, 'nats-server.conf');
  const log = join(folder, 'nats-server.log');
  const store = JSON.stringify(join(folder, 'jetstream'));
  writeFileSync(
    config,
    `listen: "127.0.0.1:-1"\nlog_file: ${JSON.stringify(log)}\njetstream { store_dir: ${store} }\n${extraConfig}`,
  );
  const child = spawn(program, ['--config', config, '--ports_file_dir', folder], {
    stdio: 'ignore',
    detached: process.platform !== 'win32',
  });
  const cancelKillOnExit = killOnExit(child.pid);
  const exited = once(child, 'exit').then(cancelKillOnExit, cancelKillOnExit);
  const portsFile = join(folder, `${basename(child.spawnfile)}_${child.pid}.ports`);
  for (let attempt = 0; attempt < 200; attempt++) {
    const url = readServerUrl(portsFile);
    if (url !== undefined) return { url, pid: child.pid, stop };
    await new Promise((resolve) => setTimeout(resolve, 50));
    if (child.exitCode !== null) break;
  }
  await stop();
  throw new Error(`${program} did not start; its log is ${log}`);

  async function stop() {
    killGroup(child.pid, 'SIGKILL');
    await exited;
  }
}

/** @param {string} portsFile File that the server writes once it is listening. */
function readServerUrl(portsFile) {
  try {
    return /** @type {{ nats?: string[] }} */ (JSON.parse(readFileSync(portsFile, 'utf8'))).nats?.[0];
  } catch {
    return undefined;
  }
}
