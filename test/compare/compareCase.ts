/** A build of the command-line tool. */
export interface ComparedTool {
  version: string;
  /** Path of its `cli.js`. */
  file: string;
}

/** The end of one run of a case with one tool. */
export interface Outcome {
  /** One line for the report, such as the exit code. */
  summary: string;
  /** The commands with their output, for the case's log. */
  transcript: string;
}

/** Details by the name of a fault. Runs that have the same fault must give it the same name. */
export type Faults = Map<string, string>;

export interface ComparedCase<O extends Outcome = Outcome> {
  title: string;
  /** Runs the case on servers or accounts of its own. Throws only if the situation could not be created. */
  run(tool: ComparedTool): Promise<O>;
  /** Returns what is worse in `current` than in every one of the release's outcomes. */
  findRegressions(current: O, released: readonly O[]): Faults;
  /** Returns the serious faults that are no regression, for the end of the report. */
  listSharedFaults?(current: readonly O[], released: readonly O[]): string[];
}

export interface CaseResult {
  current: Outcome[];
  released: Outcome[];
  /** The regressions that two runs have shown. */
  regressions: Faults;
  /** The regressions that only one of three runs has shown. They can be races that the release has too. */
  unrepeated: Faults;
}

const maxRounds = 3;

/**
 * Runs a case with both tools. Many losses are races, so a case that differs is repeated with both.
 *
 * @param isIntended Returns whether a difference is intended, and therefore needs no repetition.
 */
export async function compareCase(
  each: ComparedCase,
  tools: { current: ComparedTool; release: ComparedTool },
  isIntended: (fault: string) => boolean,
): Promise<CaseResult> {
  const result: CaseResult = { current: [], released: [], regressions: new Map(), unrepeated: new Map() };
  do {
    result.current.push(await each.run(tools.current));
    result.released.push(await each.run(tools.release));
    result.regressions.clear();
    result.unrepeated.clear();
    const differences = result.current.flatMap((current) => [...each.findRegressions(current, result.released)]);
    for (const [name, detail] of differences) {
      if (isIntended(name) || result.regressions.has(name)) continue;
      (result.unrepeated.delete(name) ? result.regressions : result.unrepeated).set(name, detail);
    }
  } while (result.unrepeated.size > 0 && result.regressions.size === 0 && result.current.length < maxRounds);
  return result;
}
