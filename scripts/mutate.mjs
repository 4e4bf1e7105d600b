// npm run mutate: mutates thousands of archives from real servers, and reports any that pass verification but fail to
// restore or restore with different contents. --seed N repeats a run, and --count N sets the number of archives per
// server.
// To repeat a failed seed, run: npm run mutate -- --seed 60 --count 1 --server 2.14.11
// A mutation changes bytes, records, lengths, numbers, files or their order, and then repairs the checksums.
import { launch } from './launch.mjs';

await launch('longRuns/mutate.mjs');
