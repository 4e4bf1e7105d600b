import { existsSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { reporters, Runner, type MochaOptions, type Runnable, type Test } from 'mocha';
import { collectFailureDiagnostics } from './failureDiagnostics';

interface Failure {
  file: string;
  title: string;
  error: string;
  /** State of the resources that the test used, as registered with `reportOnFailure`. */
  evidence: string;
}

/**
 * Mocha's spec reporter, extended to write `{passed, failed, skipped: [full title], failures}` to the folder in
 * JETSTREAM_TEST_TALLY. The test process writes the file last, so a run without it has failed regardless of its exit
 * code. scripts/testRun sums the results and prints the failures at the end.
 */
class TallyReporter extends reporters.Spec {
  constructor(runner: Runner, options: MochaOptions) {
    super(runner, options);
    const folder = process.env['JETSTREAM_TEST_TALLY'];
    const skipped: string[] = [];
    const failures: Failure[] = [];
    runner.on(Runner.constants.EVENT_TEST_PENDING, (test: Test) => skipped.push(test.fullTitle()));
    runner.on(Runner.constants.EVENT_TEST_FAIL, (test: Runnable, error: Error) => {
      const file = relative(process.cwd(), test.file ?? '');
      const failure = { file, title: test.fullTitle(), error: error.stack ?? String(error), evidence: '' };
      failures.push(failure);
      void collectFailureDiagnostics().then((text) => {
        failure.evidence = text;
        // Save the failures now, in case a later test hangs and the process is killed.
        if (folder && existsSync(folder))
          writeFileSync(join(folder, `${process.pid}.partial`), JSON.stringify(failures));
      });
    });
    runner.once(Runner.constants.EVENT_RUN_END, () => {
      const { passes, failures: failed } = this.stats;
      const tally = JSON.stringify({ passed: passes, failed, skipped, failures });
      if (folder) writeFileSync(join(folder, `${process.pid}.json`), tally);
    });
  }
}

// Mocha requires this export form for a reporter that it loads by path.
export = TallyReporter;
