import { createRequire } from 'node:module';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { root } from '../launch.mjs';
import { getNatsServer, natsServerVariable } from '../tools/nats.mjs';
import { messageOf } from '../tools/say.mjs';
import versions from '../versions.json' with { type: 'json' };
import { build } from '../testRun/build.mjs';

/**
 * @typedef {{ archives: number, whole: number, longest: number, faults: string[] }} CampaignResult
 * @typedef {{ version: string, seed: number, count: number }} CampaignOptions
 * @typedef {{ runCampaign(options: CampaignOptions): Promise<CampaignResult> }} Campaign
 */

const { values } = parseArgs({
  options: {
    seed: { type: 'string', default: '1' },
    count: { type: 'string', default: '1000' },
    server: { type: 'string', multiple: true, default: versions.natsServer },
  },
});

try {
  for (const version of values.server) process.env[natsServerVariable(version)] = await getNatsServer(version);
  await build();
  const campaign = join(root, 'out', 'test', 'support', 'mutation', 'campaign.js');
  const { runCampaign } = /** @type {Campaign} */ (createRequire(import.meta.url)(campaign));
  for (const version of values.server) {
    const result = await runCampaign({ version, seed: Number(values.seed), count: Number(values.count) });
    for (const fault of result.faults) console.log(fault);
    const { archives, whole, longest, faults } = result;
    const durationText = `the longest verification took ${Math.round(longest)} ms`;
    console.log(`${version}: ${archives} archives, ${whole} intact, ${faults.length} faults; ${durationText}`);
    if (faults.length > 0) process.exitCode = 1;
  }
} catch (error) {
  console.error(messageOf(error));
  process.exitCode = 1;
}
