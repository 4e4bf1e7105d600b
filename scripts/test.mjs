// npm test runs the quick tier, and npm run test:full runs every case. See docs/development/testing.md for the options.
import { launch } from './launch.mjs';

await launch('testRun/main.mjs');
