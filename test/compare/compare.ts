import { randomInt } from 'node:crypto';
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { inspect, parseArgs } from 'node:util';
import { messageOf } from '../../src/engine/errors';
import { inParallel } from '../../src/engine/util/async/inParallel';
import { repositoryRoot } from '../support/servers/tools';
import { listAccountCases } from './accounts/accountCases';
import { listClientCases } from './clients/clientCases';
import { compareCase, type CaseResult, type ComparedCase, type ComparedTool, type Outcome } from './compareCase';
import { listFolderCases } from './folders/folderCases';
import { isIntended } from './intendedDifferences';
import { listLocationCases } from './locations/locationCases';

const parts: Record<string, (seed: number) => ComparedCase[]> = {
  cluster: (seed) => listAccountCases(3, seed),
  standalone: (seed) => listAccountCases(1, seed),
  clients: listClientCases,
  folders: listFolderCases,
  locations: listLocationCases,
};

const usage = `Usage: npm run compare -- <commit> [--part ${Object.keys(parts).join('|')}] [--seed N] [--grep PATTERN] [--lanes N] [--with <commit>]`;

/**
 * Compares the tool of this checkout with that of a release. Prints one line for each case, and the differences.
 *
 * @param getReleaseTool Returns the folder with the build of a commit.
 * @returns Whether every case has run, and none has ended worse than with the release.
 */
export async function compare(args: string[], getReleaseTool: (commit: string) => Promise<string>): Promise<boolean> {
  const { commit, candidate, seed, lanes, cases } = readOptions(args);
  const release = readTool(await getReleaseTool(commit));
  const current = readTool(candidate === undefined ? copyCheckoutTool() : await getReleaseTool(candidate));
  const logs = join(repositoryRoot, 'test-results', 'compare', `${release.version}-${seed}`);
  mkdirSync(logs, { recursive: true });
  console.log(`Comparing ${cases.length} cases of seed ${seed} with ${release.version}. Logs: ${relative('.', logs)}`);

  const shared: string[] = [];
  const verdicts = await inParallel(cases, lanes, async ({ name, each }) => {
    try {
      const result = await compareCase(each, { current, release }, (fault) =>
        isIntended(release.version, each.title, fault),
      );
      const faults = each.listSharedFaults?.(result.current, result.released) ?? [];
      if (faults.length > 0) shared.push([`${name}: ${each.title}`, ...faults].join('\n  - '));
      writeFileSync(join(logs, `${name}.log`), formatLog(each.title, result));
      const verdict = result.regressions.size > 0 ? 'WORSE' : 'ok';
      console.log(`${verdict} ${name}: ${each.title}\n${formatResult(result)}`);
      return verdict;
    } catch (error) {
      writeFileSync(join(logs, `${name}.log`), `${each.title}\n\n${inspect(error)}\n`);
      console.log(`ERROR ${name}: ${each.title}\n  ${messageOf(error).split('\n')[0]}`);
      return 'ERROR';
    }
  });
  if (shared.length > 0) console.log(`\nFaults that the release has too:\n${shared.sort().join('\n')}\n`);
  const count = (verdict: string) => verdicts.filter((each) => each === verdict).length;
  const minutes = (process.uptime() / 60).toFixed(1);
  console.log(
    `${count('ok')} passed, ${count('WORSE')} worse, ${count('ERROR')} could not run (seed ${seed}, ${minutes} min)`,
  );
  return count('ok') === verdicts.length;
}

function readOptions(args: string[]) {
  const { values, positionals } = parseArgs({
    args,
    allowPositionals: true,
    options: {
      part: { type: 'string', multiple: true, default: Object.keys(parts) },
      seed: { type: 'string', default: String(randomInt(1_000_000)) },
      grep: { type: 'string', default: '' },
      lanes: { type: 'string', default: '8' },
      with: { type: 'string' },
    },
  });
  const [commit, ...surplus] = positionals;
  const isValid =
    /^\d+$/.test(values.seed) && /^[1-9]\d*$/.test(values.lanes) && values.part.every((each) => each in parts);
  if (commit === undefined || surplus.length > 0 || !isValid) throw new Error(usage);
  const seed = Number(values.seed);
  const cases = values.part
    .flatMap((part) => parts[part]!(seed).map((each, index) => ({ name: `${part}-${index + 1}`, each })))
    .filter(({ name, each }) => new RegExp(values.grep).test(`${name}: ${each.title}`));
  if (cases.length === 0) throw new Error(`No case of seed ${seed} matches --grep ${values.grep}.`);
  return { commit, candidate: values.with, seed, lanes: Number(values.lanes), cases };
}

/** Copies the bundle, so that a build during the comparison does not change the tool. */
function copyCheckoutTool(): string {
  const folder = mkdtempSync(join(tmpdir(), 'tool-'));
  process.on('exit', () => rmSync(folder, { recursive: true, force: true }));
  for (const name of ['dist', 'package.json'])
    cpSync(join(repositoryRoot, name), join(folder, name), { recursive: true });
  return folder;
}

function readTool(folder: string): ComparedTool {
  const { version } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')) as { version: string };
  return { version, file: join(folder, 'dist', 'cli.js') };
}

function formatResult({ current, released, regressions, unrepeated }: CaseResult): string {
  const summarize = (outcomes: Outcome[]) => outcomes.map(({ summary }) => summary).join(' | ');
  return [
    `  now: ${summarize(current)}; release: ${summarize(released)}`,
    ...[...regressions].map(([name, detail]) => `  - ${name}: ${detail}`),
    ...[...unrepeated].map(([name, detail]) => `  - only once: ${name}: ${detail}`),
  ].join('\n');
}

function formatLog(title: string, result: CaseResult): string {
  const formatRuns = (label: string, outcomes: Outcome[]) =>
    outcomes.map(({ transcript }, index) => `===== ${label}, run ${index + 1}\n${transcript}`);
  const runs = [...formatRuns('Now', result.current), ...formatRuns('Release', result.released)];
  return `${[title, formatResult(result), ...runs].join('\n\n')}\n`;
}
