// Compares an encrypted backup to S3 by the command-line tool with the NATS CLI followed by age and rclone.
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { createRequire } from 'node:module';
import { availableParallelism, loadavg, tmpdir } from 'node:os';
import { join } from 'node:path';
import { connect } from 'nats';
import { root } from '../launch.mjs';
import { getAgePrograms } from '../tools/age.mjs';
import { getNatsCli, getNatsServer } from '../tools/nats.mjs';
import { getRclone } from '../tools/rclone.mjs';
import { runProgramOrThrow } from '../tools/runProgram.mjs';
import { logStatus, runTimed } from '../tools/say.mjs';
import { measureProcess } from './implementations.mjs';
import { readCpuSeconds } from './processor.mjs';
import { createStreams } from './streams.mjs';
import { startBenchServers } from './target.mjs';

/**
 * @typedef {import('./implementations.mjs').Cost} Cost
 * @typedef {object} Setup
 * @property {string} url URL of the NATS server.
 * @property {string} recipient
 * @property {NodeJS.ProcessEnv} env The whole environment of each program.
 * @property {string} scratch An empty folder.
 * @property {string} target Bucket and prefix.
 */

/** Loads a compiled module of test/support. */
export const loadTestSupport = (/** @type {string} */ path) =>
  createRequire(import.meta.url)(join(root, 'out', 'test', 'support', path));

/**
 * Returns measurements for the operations `native` (the cipher of Node) and `fallback` (the cipher in JavaScript, as in
 * desktop VS Code). Both are compared with the same runs of the other programs.
 * @param {import('./workloads.mjs').Workload} workload
 * @param {string} version
 * @param {number} runs
 * @returns {Promise<import('./table.mjs').Measurement[]>}
 */
export async function benchEncryptedUpload(workload, version, runs) {
  const topic = `${workload.id}, nats-server ${version}`;
  const [[age, keygen], cli, rclone] = await Promise.all([getAgePrograms(), getNatsCli(), getRclone()]);
  const recipient = /age1\w+/.exec(await runProgramOrThrow(keygen, []))?.[0] ?? '';
  const { startSeaweedFs, identities } = loadTestSupport('storage/seaweedFs.js');
  const { testBucket } = loadTestSupport('storage/storeProcess.js');
  const s3 = await startSeaweedFs();
  const folder = mkdtempSync(join(tmpdir(), 'jetstream-bench-'));
  const nats = await startBenchServers(await getNatsServer(version), folder, false);
  const env = buildEnvironment(folder, s3.endpoint, identities.user);
  const contenders = [
    { who: 'jetstream-backup', operations: ['native'], run: (/** @type {Setup} */ setup) => runTool(setup, false) },
    { who: 'jetstream-backup', operations: ['fallback'], run: (/** @type {Setup} */ setup) => runTool(setup, true) },
    {
      who: 'nats',
      operations: ['native', 'fallback'],
      run: (/** @type {Setup} */ setup) => runPipeline(setup, cli, age, rclone),
    },
  ];
  const measurements = [];
  try {
    const nc = await connect({ servers: nats.url });
    const bytes = await runTimed(topic, `creating ${workload.title}`, () => createStreams(nc, workload)).finally(() =>
      nc.close(),
    );
    for (let run = 1; run <= runs; run++) {
      logStatus(topic, `run ${run} of ${runs}, load ${loadavg()[0]?.toFixed(1)} on ${availableParallelism()} CPUs`);
      for (const { who, operations, run: measure } of run % 2 === 1 ? contenders : contenders.toReversed()) {
        const setup = {
          url: nats.url,
          recipient,
          env,
          scratch: join(folder, 'scratch'),
          target: `${testBucket}/bench`,
        };
        mkdirSync(setup.scratch);
        spawnSync('sync');
        const cpuSecondsBefore = readCpuSeconds([...nats.pids, s3.pid]);
        const cost = {
          ...(await measure(setup)),
          serverProcessor: readCpuSeconds([...nats.pids, s3.pid]) - cpuSecondsBefore,
        };
        for (const operation of operations)
          measurements.push({ workload: workload.title, server: version, operation, who, ...cost, bytes });
        await measureProcess(rclone, ['delete', `:s3:${setup.target}`], env);
        rmSync(setup.scratch, { recursive: true });
      }
    }
  } finally {
    await Promise.all([nats.stop(), s3.stop()]);
    rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
  }
  return measurements;
}

/**
 * @param {string} home
 * @param {string} endpoint
 * @param {{ accessKeyId: string, secretAccessKey: string }} keys
 */
export function buildEnvironment(home, endpoint, { accessKeyId, secretAccessKey }) {
  return {
    HOME: home,
    TMPDIR: home,
    AWS_EC2_METADATA_DISABLED: 'true',
    AWS_ENDPOINT_URL_S3: endpoint,
    AWS_ACCESS_KEY_ID: accessKeyId,
    AWS_SECRET_ACCESS_KEY: secretAccessKey,
    RCLONE_S3_ENDPOINT: endpoint,
    RCLONE_S3_ACCESS_KEY_ID: accessKeyId,
    RCLONE_S3_SECRET_ACCESS_KEY: secretAccessKey,
    RCLONE_S3_PROVIDER: 'SeaweedFS',
    RCLONE_S3_NO_CHECK_BUCKET: 'true',
  };
}

/**
 * Times the whole process. Its idle memory is that of `--help`.
 * @param {Setup} setup
 * @param {boolean} usesFallbackCipher
 * @returns {Promise<Cost>}
 */
async function runTool({ url, recipient, env: baseEnv, target }, usesFallbackCipher) {
  const tool = join(root, 'dist', 'cli.js');
  const env = {
    ...baseEnv,
    ...(usesFallbackCipher && loadTestSupport('encryption/hideNativeCipher.js').fallbackCipherEnv),
  };
  const idle = await measureProcess(process.execPath, [tool, '--help'], env);
  const flags = [
    '--server',
    url,
    '--no-context',
    '--name',
    'bench',
    '--directory',
    `s3://${target}`,
    '--recipient',
    recipient,
  ];
  const { memory, ...cost } = await measureProcess(process.execPath, [tool, 'backup', ...flags], env);
  return { ...cost, memory: memory === undefined ? undefined : memory - (idle.memory ?? 0) };
}

/**
 * Times the three programs, one after the other.
 * @param {Setup} setup
 * @param {string} cli
 * @param {string} age
 * @param {string} rclone
 * @returns {Promise<Cost>}
 */
async function runPipeline({ url, recipient, env, scratch, target }, cli, age, rclone) {
  const costs = [await measureProcess(cli, ['--server', url, 'backup', 'account', scratch, '--force'], env)];
  const archives = readdirSync(scratch, { recursive: true, encoding: 'utf8' }).filter((name) => name.endsWith('.s2'));
  if (archives.length === 0) throw new Error('the NATS CLI wrote no archive');
  for (const archive of archives.map((name) => join(scratch, name))) {
    costs.push(await measureProcess(age, ['--recipient', recipient, '--output', `${archive}.age`, archive], env));
  }
  costs.push(await measureProcess(rclone, ['copy', scratch, `:s3:${target}`, '--exclude', '*.s2'], env));
  return {
    seconds: costs.reduce((sum, { seconds }) => sum + seconds, 0),
    processor: costs.reduce((sum, { processor }) => sum + processor, 0),
    memory: Math.max(...costs.map(({ memory = NaN }) => memory)),
  };
}
