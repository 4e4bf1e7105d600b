import assert from 'node:assert/strict';
import { Task, tasks, TaskScope, window } from 'vscode';
import { eventually } from '../eventually';

/** Runs a task of the type `jetstream` with these properties, and closes its terminal. */
export async function runTaskForExitCode(
  properties: { action: string } & Record<string, unknown>,
): Promise<number | undefined> {
  const definition = { type: 'jetstream', ...properties };
  const offered = await tasks.fetchTasks({ type: 'jetstream' });
  const { execution } = offered[0] ?? assert.fail('no task is offered');
  const codes: (number | undefined)[] = [];
  const listener = tasks.onDidEndTaskProcess(({ exitCode }) => codes.push(exitCode));
  await tasks.executeTask(new Task(definition, TaskScope.Workspace, properties.action, 'jetstream', execution));
  await eventually(() => assert.ok(codes.length > 0 && tasks.taskExecutions.length === 0));
  listener.dispose();
  for (const terminal of window.terminals) terminal.dispose();
  return codes[0];
}
