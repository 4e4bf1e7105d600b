import { parseArgs } from 'node:util';
import { parseHazard } from '../soak/scenario';
import { runModels } from './modelRuns';

const { values } = parseArgs({
  options: {
    seed: { type: 'string', default: String(Date.now() % 1_000_000) },
    runs: { type: 'string', default: '10' },
    server: { type: 'string', multiple: true },
    target: { type: 'string', multiple: true },
    hazard: { type: 'string' },
    chains: { type: 'boolean', default: false },
    quiet: { type: 'boolean', default: false },
  },
});

async function main(): Promise<void> {
  const { server, target, chains, quiet } = values;
  const runOptions = {
    firstSeed: Number(values.seed),
    runs: Number(values.runs),
    servers: server,
    targets: target,
    chains,
    quiet,
  };
  const faults = await runModels({ ...runOptions, hazard: parseHazard(values.hazard) }, (line) => console.log(line));
  process.exitCode = faults === 0 ? 0 : 1;
}

void main();
