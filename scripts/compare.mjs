// npm run compare -- <commit>: runs the same cases with the tool of a release and with this checkout's, and fails if a
// case ends worse now. See docs/development/extended-checks.md for the options.
import { launch } from './launch.mjs';

await launch('longRuns/compare.mjs');
