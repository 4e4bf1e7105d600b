// npm run bench: compares the backup, verify and restore speed of this working tree with that of the NATS CLI.
import { launch } from './launch.mjs';

await launch('bench/main.mjs');
