import assert from 'node:assert/strict';
import { commands, extensions, TabInputText, Uri, window, workspace } from 'vscode';
import type { Disposable, ExtensionContext } from 'vscode';
import { createCommands } from '../../../src/extension/commands';
import { selectionOf } from '../../../src/extension/commands/options/selection';
import { createServices, type Services } from '../../../src/extension/createServices';
import { uriSchemes, type CommandTarget, type PlanVerb, type Verb } from '../../../src/extension/ids';
import { withWayBack } from '../../../src/extension/ui/questions/wayBack';
import { useTempDir } from '../disk/tempDir';
import { eventually } from '../eventually';
import { newMemento, newSecrets } from './extensionState';
import { FakePrompts } from './fakePrompts';

/** The interactive commands of a second set of the extension's services, with prompts that the test answers. */
export class TestCommands {
  readonly prompts = new FakePrompts();
  private readonly subscriptions: Disposable[] = [];
  private readonly services: Services;
  private readonly commands: ReturnType<typeof createCommands>;

  /** @param storage absolute path of a folder for the state of the services */
  constructor(storage: string) {
    const extension = extensions.getExtension('jetstream-backup.jetstream-backup');
    assert.ok(extension, 'the extension is not installed');
    const context = {
      extension,
      extensionPath: extension.extensionPath,
      subscriptions: this.subscriptions,
      secrets: newSecrets(),
      globalState: newMemento(),
      workspaceState: newMemento(),
      globalStorageUri: Uri.file(storage),
    } as ExtensionContext;
    // The running extension has registered the file system for drafts, and VS Code allows one provider per scheme.
    const { registerFileSystemProvider } = workspace;
    Object.assign(workspace, { registerFileSystemProvider: () => ({ dispose: () => undefined }) });
    try {
      this.services = createServices(context);
    } finally {
      Object.assign(workspace, { registerFileSystemProvider });
    }
    this.commands = createCommands(this.services);
  }

  /** Runs a command as the context menu of the selected rows does, or as the Command Palette does if there are none. */
  async run(verb: Verb, ...rows: CommandTarget[]): Promise<void> {
    const selection = selectionOf(rows.length === 0 ? [] : [rows[0], rows]);
    await withWayBack(() => this.commands.table[verb].prompt(selection));
  }

  /** Waits for a plan that awaits a decision and runs a command on it. */
  async runOnPlan(verb: PlanVerb): Promise<void> {
    const { plans } = this.services;
    const page = await eventually(() => {
      const inputs = window.tabGroups.all.flatMap(({ tabs }) => tabs.map(({ input }) => input));
      const uris = inputs.flatMap((input) => (input instanceof TabInputText ? [input.uri] : []));
      const pages = uris.filter(({ scheme }) => scheme === uriSchemes.plan).map((uri) => plans.find(uri));
      return pages.find((each) => each?.state === 'open') ?? assert.fail('no plan awaits a decision');
    });
    await this.commands.rows[verb](selectionOf([page.uri]));
  }

  async dispose(): Promise<void> {
    await this.services.runner.end();
    this.prompts.dispose();
    await commands.executeCommand('workbench.action.closeAllEditors');
    // Disposing an output channel also closes the channel of the same name that the running extension uses.
    for (const each of this.subscriptions) if (each !== this.services.log) each.dispose();
  }
}

/** Creates {@link TestCommands} for each test of the enclosing `describe`. The returned function gives the current instance. */
export function useTestCommands(): () => TestCommands {
  let current: TestCommands | undefined;
  afterEach(async () => {
    await current?.dispose();
    current = undefined;
  });
  const storage = useTempDir();
  beforeEach(() => {
    current = new TestCommands(storage());
  });
  return () => current ?? assert.fail('no test is running');
}
