import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { SourceMap, type SourceMapPayload } from 'node:module';
import { dirname, join } from 'node:path';
import { reporters, Runner, type MochaOptions, type Runnable, type Suite, type Test } from 'mocha';
import { collectFailureDiagnostics } from './failureDiagnostics';
import { CostMeter, type Cost } from './costMeter';
import { usedPrograms } from './servers/tools';

interface Failure {
  title: string;
  error: string;
  /** State of the resources that the test used, as registered with `reportOnFailure`. */
  evidence: string;
}

interface FileResult extends Cost {
  passed: number;
  skipped: string[];
  failures: Failure[];
  programs: string[];
}

const events = Runner.constants;

/**
 * Mocha's spec reporter, extended to write the result of each test file to the file in JETSTREAM_TEST_REPORT, which
 * scripts/testRun/testProcess.mjs reads. A run whose report is not finished has failed regardless of its exit code.
 */
class TallyReporter extends reporters.Spec {
  private readonly files: Record<string, FileResult> = {};
  private isFinished = false;
  private readonly meter = new CostMeter();

  constructor(runner: Runner, options: MochaOptions) {
    super(runner, options);
    runner.on(events.EVENT_SUITE_END, (suite: Suite) => {
      if (suite.parent?.root) this.recordCost(this.resultOf(suite.file));
    });
    runner.on(events.EVENT_TEST_PASS, (test: Test) => (this.resultOf(test.file).passed += 1));
    runner.on(events.EVENT_TEST_PENDING, (test: Test) => this.resultOf(test.file).skipped.push(test.fullTitle()));
    runner.on(events.EVENT_TEST_FAIL, (test: Runnable, error: Error) => this.recordFailure(test, error));
    runner.once(events.EVENT_RUN_END, () => {
      this.failIncompleteFiles(new RegExp(options.grep ?? ''));
      this.isFinished = true;
      this.save();
    });
  }

  private recordCost(result: FileResult): void {
    const { seconds, cpuSeconds } = this.meter.takeCost();
    result.seconds += seconds;
    result.cpuSeconds += cpuSeconds;
    result.programs = [...new Set([...result.programs, ...usedPrograms])];
    usedPrograms.clear();
  }

  private recordFailure(test: Runnable, error: Error): void {
    if (error.stack !== undefined) error.stack = mapToSources(error.stack);
    const failure = { title: test.fullTitle(), error: error.stack ?? String(error), evidence: '' };
    // A failed root hook belongs to no file, and it ends the tests of all of them.
    const root = this.runner.suite;
    const isOutsideFiles = test.file === undefined || test.parent === root;
    const files = isOutsideFiles ? [...root.suites, ...root.tests].map(({ file }) => file) : [test.file];
    for (const file of new Set(files)) this.resultOf(file).failures.push(failure);
    void collectFailureDiagnostics().then((text) => {
      failure.evidence = text;
      // Save the failure now, in case a later test hangs and the process is killed.
      this.save();
    });
  }

  /**
   * Fails each file that has no failure, although a selected test has no result. Mocha ends the run normally, without
   * the remaining tests, after an uncaught error in a test that has already passed.
   */
  private failIncompleteFiles(selection: RegExp): void {
    const failure = { title: 'The test run', error: 'It was aborted before all tests had run.', evidence: '' };
    this.runner.suite.eachTest((test) => {
      if (test.state !== undefined || !selection.test(test.fullTitle())) return;
      const { failures } = this.resultOf(test.file);
      if (failures.length === 0) failures.push(failure);
    });
  }

  private resultOf(file = ''): FileResult {
    return (this.files[file] ??= { passed: 0, skipped: [], failures: [], seconds: 0, cpuSeconds: 0, programs: [] });
  }

  private save(): void {
    const path = process.env['JETSTREAM_TEST_REPORT'];
    if (path === undefined || !existsSync(dirname(path))) return;
    writeFileSync(`${path}.new`, JSON.stringify({ finished: this.isFinished, files: this.files }));
    renameSync(`${path}.new`, path);
  }
}

/**
 * Replaces the compiled positions in a stack trace with those in the sources. `--enable-source-maps` would read the map of
 * every module in every process, and apply it to every error, including one for each request of the NATS client.
 */
function mapToSources(stack: string): string {
  const positions = /([^\s(]+\.js):(\d+):(\d+)/g;
  return stack.replace(positions, (position, file: string, line: string, column: string) => {
    if (!existsSync(`${file}.map`)) return position;
    const map = new SourceMap(JSON.parse(readFileSync(`${file}.map`, 'utf8')) as SourceMapPayload);
    const origin = map.findOrigin(Number(line), Number(column));
    if (!('fileName' in origin)) return position;
    return `${join(dirname(file), origin.fileName)}:${origin.lineNumber}:${origin.columnNumber}`;
  });
}

// Mocha requires this export form for a reporter that it loads by path.
export = TallyReporter;
