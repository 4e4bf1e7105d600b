import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { parseArgs } from 'node:util';

/**
 * @typedef {object} TestOptions
 * @property {boolean} unit
 * @property {boolean} server
 * @property {boolean} host Whether to run the extension host tests and the click tests.
 * @property {string | undefined} vsix Absolute path of a VSIX to test instead of the working tree.
 * @property {string | undefined} grep Regular expression that a test's full title must match.
 * @property {boolean} screenshots Whether click tests save screenshots.
 */

/**
 * Regular expression that selects the tests that `npm test` runs by default: those whose title lacks the tag `@full`.
 */
const quickTierPattern = '^(?!.*@full)';

/**
 * Without --unit, --server and --host, all three levels run. --grep searches both tiers. Throws for invalid arguments.
 * @param {string[]} args
 * @returns {TestOptions}
 */
export function parseTestOptions(args) {
  const { values } = parseArgs({
    args,
    options: {
      unit: { type: 'boolean', default: false },
      server: { type: 'boolean', default: false },
      host: { type: 'boolean', default: false },
      full: { type: 'boolean', default: false },
      screenshots: { type: 'boolean', default: false },
      vsix: { type: 'string' },
      grep: { type: 'string' },
    },
  });
  const shouldRunAllLevels = !values.unit && !values.server && !values.host;
  const vsix = values.vsix === undefined ? undefined : resolve(values.vsix);
  if (vsix !== undefined && !existsSync(vsix)) throw new Error(`--vsix: ${vsix} does not exist`);
  return {
    unit: values.unit || shouldRunAllLevels,
    server: values.server || shouldRunAllLevels,
    host: values.host || shouldRunAllLevels,
    vsix,
    grep: values.grep ?? (values.full ? undefined : quickTierPattern),
    screenshots: values.screenshots,
  };
}
