import { delimiter, dirname } from 'node:path';
import versions from '../versions.json' with { type: 'json' };
import { getAgePrograms } from '../tools/age.mjs';
import { getNatsCli, getNatsServer, getOldNatsCli, natsServerVariable } from '../tools/nats.mjs';
import { messageOf } from '../tools/say.mjs';
import { getSeaweedFs } from '../tools/seaweedfs.mjs';

/**
 * @typedef {object} Program
 * @property {string} variable Environment variable for its path. See test/support/servers/tools.ts.
 * @property {string} tests Description of the tests that need it.
 * @property {() => Promise<string>} fetch Returns the value of the variable.
 */

/**
 * The programs that may have to be compiled, which takes minutes.
 * @type {Program[]}
 */
const natsPrograms = [
  ...versions.natsServer.map((version) => ({
    variable: natsServerVariable(version),
    tests: `tests on nats-server ${version}`,
    fetch: () => getNatsServer(version),
  })),
  { variable: 'NATS_CLI', tests: `tests that use nats ${versions.natsCli}, which will fail`, fetch: getNatsCli },
  {
    variable: 'NATS_CLI_OLD',
    tests: `tests that use nats ${versions.natsCliOld}, which will fail`,
    fetch: getOldNatsCli,
  },
];

/** @type {Program[]} */
const downloadedPrograms = [
  { variable: 'WEED', tests: 'tests that use SeaweedFS, which will fail', fetch: getSeaweedFs },
  {
    variable: 'PATH',
    tests: 'tests that use age, which will fail',
    fetch: async () => [process.env['PATH'], ...(await getAgePrograms()).map((path) => dirname(path))].join(delimiter),
  },
];

/** Fetches each program once, when a job first needs it. */
export class TestPrograms {
  /** @type {Map<Program, Promise<void>>} */
  fetches = new Map();
  /** @type {NodeJS.ProcessEnv} */
  env = {};
  /** @type {string[]} */
  missing = [];

  /** @param {import('./tally.mjs').Tally} tally Records the programs that are unavailable. */
  constructor(tally) {
    this.tally = tally;
  }

  /**
   * Returns environment variables with the paths of the programs.
   * @param {string[] | undefined} variables The NATS programs to wait for. Default: all.
   * @returns {Promise<NodeJS.ProcessEnv>}
   */
  async prepare(variables) {
    const needed = natsPrograms.filter(({ variable }) => variables?.includes(variable) ?? true);
    await Promise.all([...downloadedPrograms, ...needed].map((program) => this.fetchOnce(program)));
    return { ...this.env, JETSTREAM_TEST_MISSING_PROGRAMS: this.missing.join(',') };
  }

  /** @param {Program} program */
  fetchOnce(program) {
    return this.fetches.getOrInsertComputed(program, async ({ variable, tests, fetch }) => {
      try {
        this.env[variable] = await fetch();
      } catch (error) {
        this.missing.push(variable);
        this.tally.recordMissingProgram(tests, messageOf(error));
      }
    });
  }
}
