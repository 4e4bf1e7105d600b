import {
  CustomExecution,
  Task,
  tasks,
  TaskScope,
  workspace,
  type Disposable,
  type TaskDefinition,
  type WorkspaceFolder,
} from 'vscode';
import type { JetStreamVerbs } from '../api';
import type { ContextAccess } from '../services/runs/contextAccess';
import { shownName } from '../ui/shown';
import { TaskTerminal } from '../ui/taskTerminal';
import { runTask, taskActions, type TaskServices } from './runTask';

const type = 'jetstream';

/** Offers a backup, a verification and a drift check of each context as tasks, and runs those of `tasks.json`. */
export function registerTasks(verbs: JetStreamVerbs, services: TaskServices & { access: ContextAccess }): Disposable {
  const createTask = (definition: TaskDefinition, name: string, scope: WorkspaceFolder | TaskScope) => {
    const folder = typeof scope === 'object' ? scope : workspace.workspaceFolders?.[0];
    // Only the definition that is passed here has its `${variables}` replaced.
    const execution = new CustomExecution((resolved) =>
      Promise.resolve(
        new TaskTerminal((print, token) => runTask(resolved, { ...services, verbs, folder, print, token })),
      ),
    );
    return new Task(definition, scope, name, type, execution, []);
  };
  return tasks.registerTaskProvider(type, {
    provideTasks: async () => {
      const contexts = await services.access.names();
      const definitions = contexts.flatMap((context) => taskActions.map((action) => ({ type, action, context })));
      // `dependsOn` finds a task by its name, which is therefore the same in every language.
      return (workspace.workspaceFolders ?? []).flatMap((folder) =>
        definitions.map((each) => createTask(each, `${each.action} ${shownName(each.context)}`, folder)),
      );
    },
    resolveTask: ({ definition, name, scope }) => createTask(definition, name, scope ?? TaskScope.Workspace),
  });
}
