import { getChromium } from '../tools/chromium.mjs';
import { messageOf } from '../tools/say.mjs';
import { getDesktopVscode } from '../tools/vscodeDesktop.mjs';
import { getVscodeServer } from '../tools/vscodeServer.mjs';
import { getWindowsPrograms } from '../tools/wine.mjs';
import { getTestPrograms } from './programs.mjs';

/** Fetches the programs that each level of tests needs. Programs that several levels need are fetched once. */
export class Environments {
  /** @type {Promise<NodeJS.ProcessEnv> | undefined} */
  programs;
  /** @type {Promise<unknown> | undefined} */
  servedVscode;

  /**
   * @param {import('./options.mjs').TestOptions} options
   * @param {import('./tally.mjs').Tally} tally Records what is unavailable.
   */
  constructor(options, tally) {
    this.vscodeEnv = { JETSTREAM_TEST_VSIX: options.vsix, JETSTREAM_TEST_SCREENSHOTS: String(options.screenshots) };
    this.mayRunFullTier = options.tier === 'full' || options.grep !== undefined;
    this.tally = tally;
  }

  /**
   * Returns the environment variables for a level, or undefined if the level cannot run on this machine.
   * @param {import('./levels.mjs').Level} level
   * @returns {Promise<NodeJS.ProcessEnv | undefined>}
   */
  async prepare(level) {
    if (level.name === 'unit') return {};
    this.programs ??= getTestPrograms(this.tally, this.mayRunFullTier);
    try {
      const [programs, others] = await Promise.all([this.programs, this.prepareOwnPrograms(level.name)]);
      return { ...programs, ...others };
    } catch (error) {
      this.tally.recordMissingLevel(level, messageOf(error));
      return undefined;
    }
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
