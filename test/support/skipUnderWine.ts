import type { Context } from 'mocha';

/** A feature or program that the tests do not have under Wine 8. */
type MissingFeature =
  | 'symbolic links and junctions'
  | 'TCP keep-alive, which fetch enables'
  | 'taskkill /T'
  | 'git'
  | 'a POSIX shell'
  | 'the Windows build of esbuild'
  | 'the Windows builds of the linters'
  | 'renaming to another case';

/**
 * Skips the test under Wine, or the whole suite if it is called in a `before` hook. The test still runs on Windows
 * itself.
 */
export function skipUnderWine(context: Context, missingFeature: MissingFeature): void {
  // Wine sets this variable in every Windows process.
  if (process.platform !== 'win32' || process.env['WINECONFIGDIR'] === undefined) return;
  console.log(`    (skipped because Wine lacks ${missingFeature})`);
  context.skip();
}
