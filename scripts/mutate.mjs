// npm run mutate: mutates thousands of archives from real servers, and reports any that pass verification but fail to
// restore or restore with different contents. --seed N repeats a run, and --count N sets the number of archives per
// server.
import { launch } from './launch.mjs';

await launch('longRuns/mutate.mjs');
