// npm run soak: runs random backups and restores with random fault injection for --minutes N. Each output line starts
// with its seed, and --seed N --only repeats that scenario.
// An option such as --merge, --account, --hazard election or --server slow-disk forces one kind of scenario, so pass it
// again when you repeat a seed. test/soak/soak.ts lists them all.
// Each run kills or pauses a server, breaks the network, stalls or fills the disk, is canceled, or shares its account with
// other clients. Its results are checked against what a plain client reads and what the NATS CLI restores.
import { launch } from './launch.mjs';

await launch('longRuns/soak.mjs');
