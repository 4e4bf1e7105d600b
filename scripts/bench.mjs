// npm run bench: compares the backup, verify and restore speed of this working tree with that of the NATS CLI.
// --only selects a workload from bench/workloads.mjs, --quick runs the short ones once, and --scale 0.2 multiplies their
// numbers of messages and consumers. It also accepts --runs, --server and --json FILE.
import { launch } from './launch.mjs';

await launch('bench/main.mjs');
