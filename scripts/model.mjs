// npm run model: backs up random streams at a random moment, restores them and compares them with the originals, on
// every nats-server version. --seed N repeats a run, --runs N sets the number of runs, and --server V and --target V
// select versions.
// It also accepts --hazard and --quiet. With --chains, each run takes a series of incremental backups between changes,
// recreations, rewinds and prunes, and then restores every remaining restore point.
import { launch } from './launch.mjs';

await launch('longRuns/model.mjs');
