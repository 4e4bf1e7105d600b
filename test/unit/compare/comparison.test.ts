import assert from 'node:assert/strict';
import { compareCase, type ComparedCase, type Outcome } from '../../compare/compareCase';
import { coverPairs } from '../../compare/coverPairs';
import { findFolderDifferences } from '../../compare/folders/folderCases';
import { isIntended } from '../../compare/intendedDifferences';
import { knownRaces } from '../../compare/knownRaces';
import { findLocationRegressions } from '../../compare/locations/locationCases';
import { readPage } from '../../support/manual';
import { SeededRandom } from '../../support/mutation/seededRandom';

describe('the comparison with a release', () => {
  it('covers every possible pair of values with few combinations', () => {
    const values = [1, 2, 3];
    const dimensions = { a: values, b: values, c: values, d: values };
    const chosen = coverPairs(dimensions, new SeededRandom(1), ({ a, b }) => a !== b);
    const countPairs = (first: keyof typeof dimensions, second: keyof typeof dimensions) =>
      new Set(chosen.map((each) => `${each[first]} ${each[second]}`)).size;
    assert.deepEqual(
      [countPairs('a', 'b'), countPairs('a', 'c'), countPairs('b', 'd'), countPairs('c', 'd')],
      [6, 9, 9, 9],
    );
    assert.ok(chosen.length <= 14, `${chosen.length} combinations`);
  });

  for (const [title, current, release, expected] of [
    ['runs the release once for a flawless case', [[]], [[]], []],
    ['reports a fault that appears in two of three runs', [['loss'], [], ['loss']], [[], [], []], ['loss']],
    ['passes a fault that appears only once', [['loss'], [], []], [[], [], []], []],
    ['excuses a race that the release shows in a repetition', [['loss'], ['loss']], [[], ['loss']], []],
    ['does not repeat an intended difference', [['intended']], [[]], []],
  ] as [string, string[][], string[][], string[]][])
    it(title, async () => {
      const each: ComparedCase<Outcome & { faults: string[] }> = {
        title,
        run: ({ version }) =>
          Promise.resolve({ summary: '', transcript: '', faults: (version === 'now' ? current : release).shift()! }),
        findRegressions: ({ faults }, released) =>
          new Map(
            faults.filter((name) => !released.some((run) => run.faults.includes(name))).map((name) => [name, '']),
          ),
      };
      const tools = { current: { version: 'now', file: '' }, release: { version: 'release', file: '' } };
      const { regressions } = await compareCase(each, tools, (fault) => fault === 'intended');
      assert.deepEqual([[...regressions.keys()], current, release], [expected, [], []]);
    });

  it("reports a folder's other exit codes, other streams and newly ignored files", () => {
    const toFolderOutcome = (exitCode: number, namedFiles: string[], created: Record<string, string>) => ({
      summary: '',
      transcript: '',
      steps: new Map([['apply', { exitCode, namedFiles, output: '' }]]),
      created: new Map(Object.entries(created)),
      updatedFiles: ['updated.conf'],
    });
    const released = toFolderOutcome(3, ['a.conf', 'b.conf', 'updated.conf'], { A: '1', B: '1', C: '1' });
    const current = toFolderOutcome(0, ['b.conf', 'c.conf'], { A: '1', B: '2', D: '1' });
    assert.deepEqual(
      [...findFolderDifferences(current, [released]).keys()],
      [
        'apply exits with 0 instead of 3',
        'apply no longer names a.conf',
        'apply changes B',
        'apply also creates D',
        'apply no longer creates C',
      ],
    );
  });

  it("reports a location's new failures, hidden problems and lost messages, but no improvement", () => {
    const toLocationOutcome = (codes: Record<string, number>, restored: Record<string, number>) => ({
      summary: '',
      transcript: '',
      steps: new Map(
        Object.entries(codes).map(([step, exitCode]) => [step, { exitCode, output: '', isCheck: step === 'status' }]),
      ),
      restored: new Map(Object.entries(restored)),
    });
    const released = toLocationOutcome({ copy: 0, status: 4, prune: 1 }, { A: 2, B: 0 });
    const current = toLocationOutcome({ copy: 1, status: 0, prune: 0 }, { A: 1, B: 2 });
    assert.deepEqual(
      [...findLocationRegressions(current, [released]).keys()],
      ['copy now fails', 'status no longer fails', 'A has fewer messages'],
    );
  });

  it('accepts no lost message as an intended difference', () => {
    const differences = [{ releases: ['0.9.0'], title: /./, fault: /./ }];
    const faults = ['A loses its backlog', 'A loses new messages', 'A has fewer messages', 'A is no longer closed'];
    assert.deepEqual(
      faults.filter((fault) => isIntended('0.9.0', 'a case', fault, differences)),
      ['A is no longer closed'],
    );
  });

  it('accepts only races that have a row with their versions among the known faults', () => {
    const rows = readPage('docs/reference/known-faults.md').split('\n');
    const isListed = ({ row, versions }: (typeof knownRaces)[number]) => {
      const listed = rows.find((each) => each.includes(`**${row}**`))?.split('|')[2];
      return versions.every((version) => listed?.includes(version));
    };
    assert.deepEqual(
      knownRaces.filter((race) => !isListed(race)),
      [],
    );
  });
});
