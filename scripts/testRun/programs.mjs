import { delimiter, dirname } from 'node:path';
import versions from '../versions.json' with { type: 'json' };
import { getAgePrograms } from '../tools/age.mjs';
import { getNatsCli, getNatsServer, getOldNatsCli, natsServerVariable } from '../tools/nats.mjs';
import { messageOf } from '../tools/say.mjs';
import { getSeaweedFs } from '../tools/seaweedfs.mjs';

/**
 * Fetches the programs for the tests concurrently.
 * @param {import('./tally.mjs').Tally} tally Records the binaries that are unavailable.
 * @param {boolean} needsOldCli Whether a test of the full tier may run. No quick test uses the old NATS CLI.
 * @returns {Promise<NodeJS.ProcessEnv>} Environment variables with the paths. See test/support/servers/tools.ts.
 */
export async function getTestPrograms(tally, needsOldCli) {
  /** @type {NodeJS.ProcessEnv} */
  const env = {};
  /** @type {string[]} */
  const missingVersions = [];
  const servers = versions.natsServer.map(async (version) => {
    try {
      env[natsServerVariable(version)] = await getNatsServer(version);
    } catch (error) {
      missingVersions.push(version);
      tally.recordMissingProgram(`tests on nats-server ${version}`, messageOf(error));
    }
  });
  const cli = getNatsCli().then(
    (path) => (env['NATS_CLI'] = path),
    (error) => tally.recordMissingProgram(`tests that use nats ${versions.natsCli}, which will fail`, messageOf(error)),
  );
  const oldCli = (needsOldCli ? getOldNatsCli() : undefined)?.then(
    (path) => (env['NATS_CLI_OLD'] = path),
    (error) =>
      tally.recordMissingProgram(`tests that use nats ${versions.natsCliOld}, which will fail`, messageOf(error)),
  );
  const s3Server = getSeaweedFs().then(
    (path) => (env['WEED'] = path),
    (error) => tally.recordMissingProgram('tests that use SeaweedFS, which will fail', messageOf(error)),
  );
  const age = getAgePrograms().then(
    (paths) => (env['PATH'] = [process.env['PATH'], ...paths.map((path) => dirname(path))].join(delimiter)),
    (error) => tally.recordMissingProgram('tests that use age, which will fail', messageOf(error)),
  );
  await Promise.all([...servers, cli, oldCli, s3Server, age]);
  return { ...env, JETSTREAM_TEST_MISSING_SERVERS: missingVersions.join(',') };
}
