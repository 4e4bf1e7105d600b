import { join } from 'node:path';
import { runOnManyServers } from '../testRun/manyServers.mjs';

const mocha = join('node_modules', 'mocha', 'bin', 'mocha.js');
await runOnManyServers([mocha, '--config', join('test', 'proof', '.mocharc.json'), ...process.argv.slice(2)]);
