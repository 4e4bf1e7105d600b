import { join } from 'node:path';
import { tmpdir } from 'node:os';
import { pathToFileURL } from 'node:url';
import { root } from '../launch.mjs';
import { build } from '../testRun/build.mjs';
import { useScratchFolder } from '../testRun/scratchFolder.mjs';
import { getNatsServer, natsServerVariable } from '../tools/nats.mjs';
import { getReleaseTool } from '../tools/releaseTool.mjs';
import { messageOf } from '../tools/say.mjs';
import versions from '../versions.json' with { type: 'json' };

useScratchFolder();
process.env['NODE_COMPILE_CACHE'] = join(tmpdir(), 'compile-cache');
try {
  for (const version of versions.natsServer.slice(-2))
    process.env[natsServerVariable(version)] = await getNatsServer(version);
  await build();
  const { compare } = await import(pathToFileURL(join(root, 'out', 'test', 'compare', 'compare.js')).href);
  process.exitCode = (await compare(process.argv.slice(2), getReleaseTool)) ? 0 : 1;
} catch (error) {
  console.error(messageOf(error));
  process.exitCode = 1;
}
