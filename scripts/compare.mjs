// npm run compare -- <commit>: runs the same cases with the tool of a release and with this checkout's, and fails if a
// case ends worse now. See docs/development/extended-checks.md for its rules.
//   --part NAME     Runs only this part. Repeat it for several.
//   --seed N        Chooses the cases. The default is random, and is printed.
//   --grep PATTERN  Selects cases by their name and title, such as 'cluster-7:' or merge.
//   --lanes N       Runs this many cases concurrently. Default: 8.
//   --with COMMIT   Tests the tool of another commit instead of this checkout's.
// The parts `standalone` and `cluster` restore, replace, merge or repair an account, `folders` applies and exports
// configuration files, and `locations` backs up, copies and prunes. `clients` repeats an operation in one folder, and
// then uses its streams as applications do.
import { launch } from './launch.mjs';

await launch('longRuns/compare.mjs');
