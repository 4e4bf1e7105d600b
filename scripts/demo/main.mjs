import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connect } from 'nats';
import versions from '../versions.json' with { type: 'json' };
import { root } from '../launch.mjs';
import { getNatsServer } from '../tools/nats.mjs';
import { runProgramOrThrow } from '../tools/runProgram.mjs';
import { messageOf, runTimed } from '../tools/say.mjs';
import { runDemoScenario } from './job.mjs';
import { listenForDemoDriver } from './link.mjs';
import { startNatsServer } from './natsServer.mjs';
import { makeSampleData } from './sampleData.mjs';
import { fetchVscode, openVscode } from './vscode.mjs';

const context = 'demo';
/**
 * Timeout in milliseconds for VS Code's first start on a slow machine. It does not apply if the user may have to open
 * the URL.
 */
const connectTimeoutMs = 120_000;
const jobTimeoutMs = 180_000;

const shouldStayOpen = !process.argv.includes('--once') && process.stdin.isTTY && process.stdout.isTTY;
/** @type {(() => Promise<unknown> | unknown)[]} */
const cleanups = [];
const interrupted = new Promise((resolve) => {
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => resolve(signal));
});

/** Whether the demo finished and restored all data. */
let isComplete = false;
try {
  await Promise.race([runDemo(), interrupted]);
} catch (error) {
  console.error(`\nThe demo failed: ${messageOf(error)}`);
}
for (const cleanup of cleanups.reverse()) await cleanup();
process.exit(isComplete ? 0 : 1);

async function runDemo() {
  const folder = mkdtempSync(join(tmpdir(), 'jetstream-demo-'));
  cleanups.push(() => rmSync(folder, { recursive: true, force: true, maxRetries: 5 }));
  await runTimed('extension', 'bundling', () =>
    runProgramOrThrow(process.execPath, ['esbuild.mjs', '--production'], { cwd: root }),
  );
  const [{ nc, url }, desktop] = await Promise.all([startServer(folder), fetchVscode()]);
  const link = await listenForDemoDriver();
  cleanups.push(link.close);
  const openedVscode = await openVscode(desktop, {
    folder,
    workspace: createWorkspace(folder),
    env: { XDG_CONFIG_HOME: createContext(folder, url), JETSTREAM_DEMO_LINK: link.address },
  });
  cleanups.push(openedVscode.close);
  const canWait = openedVscode.address !== undefined && shouldStayOpen;
  const vscode = await withTimeout(canWait ? undefined : connectTimeoutMs, link.connected, 'VS Code did not start');
  /** @type {Promise<never>} */
  const closed = openedVscode.ended.then(() => {
    throw new Error('VS Code was closed');
  });
  closed.catch(() => {});
  const job = withTimeout(jobTimeoutMs, runDemoScenario(vscode, nc, context), 'the demo did not finish');
  isComplete = await Promise.race([job, closed]);
  console.log(isComplete ? '\nAll data was restored.' : '\nNot all data was restored. See the output above.');
  if (!shouldStayOpen) return;
  await openedVscode.jobDone();
  console.log(
    openedVscode.address === undefined
      ? 'VS Code stays open until you close it or press Ctrl-C here.'
      : `VS Code is running at ${openedVscode.address}\nPress Ctrl-C here to stop it.`,
  );
  await openedVscode.ended;
}

/** @param {string} folder */
async function startServer(folder) {
  const { version, path } = await getAnyNatsServer();
  const server = await startNatsServer(path, folder);
  cleanups.push(server.stop);
  const nc = await connect({ servers: server.url });
  cleanups.push(() => nc.close());
  await runTimed(`nats-server ${version}`, `listening at ${server.url}, creating sample streams`, () =>
    makeSampleData(nc),
  );
  return { nc, url: server.url };
}

/**
 * Returns the version and path of the demo's preferred nats-server, or of any other available version. If there is
 * none, throws the error for the preferred version.
 */
async function getAnyNatsServer() {
  const otherVersions = versions.natsServer.toReversed().filter((version) => version !== versions.demoServer);
  /** @type {unknown} */
  let problem;
  for (const version of [versions.demoServer, ...otherVersions]) {
    try {
      return { version, path: await getNatsServer(version) };
    } catch (error) {
      problem ??= error;
    }
  }
  throw problem;
}

/**
 * Creates a NATS CLI context in a separate configuration folder for the demo.
 * @param {string} folder
 * @param {string} url
 * @returns {string} The value for XDG_CONFIG_HOME.
 */
function createContext(folder, url) {
  const configHome = join(folder, 'config');
  mkdirSync(join(configHome, 'nats', 'context'), { recursive: true, mode: 0o700 });
  const file = join(configHome, 'nats', 'context', `${context}.json`);
  writeFileSync(file, JSON.stringify({ description: 'Server started by npm run demo', url }, null, 2), { mode: 0o600 });
  writeFileSync(join(configHome, 'nats', 'context.txt'), context);
  return configHome;
}

/** @param {string} folder */
function createWorkspace(folder) {
  const workspace = join(folder, 'workspace');
  mkdirSync(workspace);
  const text = [
    '# JetStream Backup demo',
    '',
    `The context **${context}** in the JetStream view is a nats-server on this machine, with the streams ORDERS and AUDIT`,
    'and the key-value bucket `settings`. Backups go to `jetstream-backups/` in this folder. Everything is removed when',
    'the demo ends.',
    '',
  ];
  writeFileSync(join(workspace, 'README.md'), text.join('\n'));
  return workspace;
}

/**
 * @template T
 * @param {number | undefined} milliseconds Timeout, or undefined to wait indefinitely.
 * @param {Promise<T>} work
 * @param {string} problem
 * @returns {Promise<T>}
 */
async function withTimeout(milliseconds, work, problem) {
  if (milliseconds === undefined) return await work;
  /** @type {NodeJS.Timeout | undefined} */
  let timer;
  const timeoutPromise = new Promise((_, reject) => {
    timer = setTimeout(() => reject(new Error(`${problem} within ${milliseconds / 1000} s`)), milliseconds);
  });
  try {
    return await /** @type {Promise<T>} */ (Promise.race([work, timeoutPromise]));
  } finally {
    clearTimeout(timer);
  }
}
