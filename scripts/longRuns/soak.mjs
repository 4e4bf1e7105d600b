import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { root } from '../launch.mjs';
import { ensureStrace } from '../tools/debianPrograms.mjs';
import { getNatsCli, getNatsServer, natsServerVariable } from '../tools/nats.mjs';
import { messageOf } from '../tools/say.mjs';
import versions from '../versions.json' with { type: 'json' };
import { build } from '../testRun/build.mjs';

try {
  for (const version of versions.natsServer) process.env[natsServerVariable(version)] = await getNatsServer(version);
  process.env['NATS_CLI'] = await getNatsCli();
  if (process.argv.includes('--server')) {
    process.env[natsServerVariable('2.10.29')] = await getNatsServer('2.10.29');
    if (!(await ensureStrace())) throw new Error('--server needs strace, which imitates a slow disk. Install it.');
  }
  await build();
  const { soak } = await import(pathToFileURL(join(root, 'out', 'test', 'soak', 'soak.js')).href);
  process.exitCode = (await soak(process.argv.slice(2))) ? 0 : 1;
} catch (error) {
  console.error(messageOf(error));
  process.exitCode = 1;
}
