import { join } from 'node:path';
import { runOnManyServers } from '../testRun/manyServers.mjs';

await runOnManyServers(['--enable-source-maps', join('out', 'test', 'model', 'main.js'), ...process.argv.slice(2)]);
