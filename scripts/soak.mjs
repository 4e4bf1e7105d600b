// npm run soak: runs random backups and restores with random fault injection for --minutes N. Each output line starts
// with its seed, and --seed N --only repeats that scenario.
import { launch } from './launch.mjs';

await launch('longRuns/soak.mjs');
