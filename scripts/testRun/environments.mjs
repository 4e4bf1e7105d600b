import { getChromium } from '../tools/chromium.mjs';
import { messageOf } from '../tools/say.mjs';
import { getDesktopVscode } from '../tools/vscodeDesktop.mjs';
import { getVscodeServer } from '../tools/vscodeServer.mjs';
import { getWindowsPrograms } from '../tools/wine.mjs';
import { TestPrograms } from './programs.mjs';

/** Fetches the programs that each job needs. Programs that several jobs need are fetched once. */
export class Environments {
  /** @type {Map<import('./levels.mjs').Level, Promise<NodeJS.ProcessEnv | undefined>>} */
  levels = new Map();
  /** @type {Promise<unknown> | undefined} */
  servedVscode;

  /**
   * @param {import('./options.mjs').TestOptions} options
   * @param {import('./tally.mjs').Tally} tally Records what is unavailable.
   */
  constructor(options, tally) {
    this.vscodeEnv = { JETSTREAM_TEST_VSIX: options.vsix, JETSTREAM_TEST_SCREENSHOTS: String(options.screenshots) };
    this.programs = new TestPrograms(tally);
    this.tally = tally;
  }

  /**
   * Returns the environment variables for a job, or undefined if its level cannot run on this machine.
   * @param {import('./planJobs.mjs').Job} job
   * @returns {Promise<NodeJS.ProcessEnv | undefined>}
   */
  async prepare({ level, programs }) {
    if (level.name === 'unit') return {};
    const ofLevel = this.levels.getOrInsertComputed(level, () =>
      this.prepareOwnPrograms(level.name).catch((error) => void this.tally.recordMissingLevel(level, messageOf(error))),
    );
    const [own, shared] = await Promise.all([ofLevel, this.programs.prepare(programs)]);
    return own && { ...shared, ...own };
  }

  /**
   * @param {string} level
   * @returns {Promise<NodeJS.ProcessEnv>}
   */
  async prepareOwnPrograms(level) {
    if (level === 'server') return {};
    if (level === 'windows') return await getWindowsPrograms();
    if (level === 'host' && (await getDesktopVscode()).path !== undefined) return this.vscodeEnv;
    await (this.servedVscode ??= Promise.all([getVscodeServer(), getChromium()]));
    return this.vscodeEnv;
  }
}
