import { SeededRandom } from '../../support/mutation/seededRandom';
import type { ComparedCase, Faults } from '../compareCase';
import { coverPairs, type Combination } from '../coverPairs';
import {
  commentStyles,
  formatFile,
  formatTemplate,
  oddValues,
  templateSyntaxes,
  variablePlaces,
  type Item,
} from './folderFiles';
import { runFolder, type FolderOutcome } from './runFolder';

const keysOf = <T extends object>(object: T) => Object.keys(object) as (keyof T & string)[];

const commonDimensions = {
  kind: ['stream', 'consumer'],
  name: ['orders.conf', 'orders.cfg', 'orders'],
  odd: oddValues,
  hasComment: [false, true],
} as const;

const templateDimensions = { syntax: keysOf(templateSyntaxes), place: variablePlaces, ...commonDimensions } as const;

/** The contents of the file next to the `.json` file, if it is not a template. */
const neighbors = {
  'no neighbor': () => undefined,
  'an equal copy': (item) => formatFile(item),
  'an edited copy': (item) => formatFile({ ...item, limit: 9000 }),
  'an invalid copy': (item) => formatFile(item).replace(String(item.limit), '"many"'),
  'saved info': (item) => formatFile({ ...item, limit: 9000 }, 'saved info'),
  'another item': (item) => formatFile({ ...item, name: 'RETURNS', prefix: 'eu' }),
  'an item of the other kind': (item) => formatFile({ ...item, kind: item.kind === 'stream' ? 'consumer' : 'stream' }),
} satisfies Record<string, (item: Item) => string | undefined>;

/** The `.json` file, which has the neighbor's name unless it is renamed. */
const jsonFiles = {
  'its .json file': (item) => ({ 'orders.json': formatFile(item) }),
  'a wrapped .json file': (item) => ({ 'orders.json': formatFile(item, 'wrapped') }),
  'saved info in a .json file': (item) => ({ 'orders.json': formatFile(item, 'saved info') }),
  'a .json file with plain values': (item) => ({ 'orders.json': formatFile({ ...item, odd: 'plain values' }) }),
  'a renamed .json file': (item) => ({ 'renamed.json': formatFile(item) }),
  'no .json file': () => ({}),
} satisfies Record<string, (item: Item) => Record<string, string>>;

/** Returns the cases in which `apply`, `drift` and `export` read a folder with a `.json` file, a neighbor of it, or both. */
export function listFolderCases(seed: number): ComparedCase<FolderOutcome>[] {
  const random = new SeededRandom(seed);
  const templates = (['its .json file', 'no .json file'] as const).flatMap((json) =>
    coverPairs(templateDimensions, random).map(({ syntax, place, ...choices }) =>
      createCase(random, `a template of ${syntax} for ${place}`, json, choices, (item) =>
        formatTemplate(item, syntax, place),
      ),
    ),
  );
  const others = coverPairs(
    { neighbor: keysOf(neighbors), json: keysOf(jsonFiles), ...commonDimensions },
    random,
    ({ neighbor, json }) =>
      json === 'no .json file'
        ? neighbor === 'an equal copy' || neighbor === 'an invalid copy'
        : json !== 'a .json file with plain values' || neighbor !== 'an equal copy',
  ).map(({ neighbor, json, ...choices }) => createCase(random, neighbor, json, choices, neighbors[neighbor]));
  return [...others, ...templates];
}

function createCase(
  random: SeededRandom,
  neighbor: string,
  json: keyof typeof jsonFiles,
  { kind, name, odd, hasComment }: Combination<typeof commonDimensions>,
  formatNeighbor: (item: Item) => string | undefined,
): ComparedCase<FolderOutcome> {
  const item: Item = { kind, name: 'ORDERS_DEV', prefix: 'dev', limit: 500, odd };
  const text = formatNeighbor(item);
  const comment = hasComment ? random.pick(keysOf(commentStyles)) : undefined;
  const files: Record<string, string> = jsonFiles[json](item);
  if (text !== undefined) files[name] = comment === undefined ? text : commentStyles[comment](text);
  // A folder has no races, so a repetition would only cost time.
  const outcomes = new Map<string, Promise<FolderOutcome>>();
  return {
    title: [neighbor, json, kind, name, odd, comment ?? 'no comment'].join(', '),
    run(tool) {
      const outcome = outcomes.get(tool.file) ?? runFolder(files, item, tool);
      outcomes.set(tool.file, outcome);
      return outcome;
    },
    findRegressions: findFolderDifferences,
  };
}

/** Returns the exit codes and items that differ from the release's, and the files that only the release names. */
export function findFolderDifferences(current: FolderOutcome, [released]: readonly FolderOutcome[]): Faults {
  const faults: Faults = new Map();
  for (const [step, { exitCode, namedFiles, output }] of current.steps) {
    const before = released?.steps.get(step);
    if (before === undefined) continue;
    if (exitCode !== before.exitCode)
      faults.set(`${step} exits with ${exitCode} instead of ${before.exitCode}`, output);
    // A file that a release has complained about is not ignored if an export now updates it.
    const ignored = before.namedFiles.filter((file) => ![...namedFiles, ...current.updatedFiles].includes(file));
    if (ignored.length > 0) faults.set(`${step} no longer names ${ignored.join(' and ')}`, before.output);
  }
  for (const name of new Set([...current.created.keys(), ...(released?.created.keys() ?? [])])) {
    const now = current.created.get(name);
    const before = released?.created.get(name);
    const verb = before === undefined ? 'also creates' : now === undefined ? 'no longer creates' : 'changes';
    if (now !== before) faults.set(`apply ${verb} ${name}`, now ?? before ?? '');
  }
  return faults;
}
