import {
  commands,
  EventEmitter,
  TextDocumentSaveReason,
  Uri,
  window,
  workspace,
  type Disposable,
  type Event,
  type TextDocument,
} from 'vscode';
import type { JsonObject } from '../../../engine';
import { parseJson, stringifyJson } from '../../../engine/helpers';
import { commandId, contextKeys, uriSchemes } from '../../ids';
import { Disposables } from '../disposables';
import { DraftFiles } from './draftFiles';
import type { PersistentText } from './persistentText';
import { tabsOf } from './tabs';

/** A document in which the user writes the requested changes. Nothing is sent until the user approves its plan. */
interface Draft {
  kind: 'change';
  /** Tab name, such as `Change 3 streams of prod`. */
  name: string;
  /** Title of the action that creates the plan, such as `Preview Changes to 3 Streams in prod`. */
  title: string;
  /** Inputs of the plan other than the draft's text. */
  request: JsonObject;
}

/** Maximum number of drafts kept, so that closed drafts can be reopened. */
const maxDrafts = 20;
// Not translated: `contributes.languages` in the extension manifest assigns the draft language to documents in this
// folder.
const draftsFolder = '/JetStream drafts';

/**
 * The drafts of this workspace. Each is a file in an in-memory file system, so that saving it can create a plan and
 * closing it does not prompt. Drafts persist after the window closes.
 */
export class Drafts implements Disposable {
  private readonly drafts: Map<string, Draft>;
  private readonly owned = new Disposables();
  private readonly emitter = this.owned.add(new EventEmitter<void>());
  readonly onDidChange: Event<void> = this.emitter.event;
  private readonly files: DraftFiles;
  private lastActiveUri: string | undefined;

  constructor(private readonly storage: PersistentText) {
    const storedDrafts = readStoredDrafts(storage);
    this.drafts = new Map(storedDrafts.map(({ uri, draft }) => [uri, draft]));
    this.files = this.owned.add(
      new DraftFiles(
        draftsFolder,
        storedDrafts.map(({ uri, text }) => [uri, text]),
      ),
    );
    this.owned.add(workspace.registerFileSystemProvider(uriSchemes.draft, this.files, { isCaseSensitive: true }));
    this.owned.add(this.files.onDidWrite(() => this.persist()));
    this.owned.add(
      workspace.onWillSaveTextDocument(({ document: { uri }, reason }) => {
        const isManualSave = reason === TextDocumentSaveReason.Manual && this.drafts.has(uri.toString());
        if (isManualSave) void commands.executeCommand(commandId('planChange'), uri);
      }),
    );
    this.owned.add(workspace.onDidSaveTextDocument((document) => this.registerCopy(document)));
    const trackActiveDraft = (editor = window.activeTextEditor) => {
      const uri = editor?.document.uri.toString();
      if (uri !== undefined && this.drafts.has(uri)) this.lastActiveUri = uri;
    };
    trackActiveDraft();
    this.owned.add(window.onDidChangeActiveTextEditor((editor) => trackActiveDraft(editor)));
    this.notifyChanged();
  }

  find(uri: Uri | string): Draft | undefined {
    return this.drafts.get(uri.toString());
  }

  /**
   * Creates a draft document and makes it available for planning.
   *
   * @param show Opens the document in an editor. Default: a regular text editor.
   */
  async create(
    text: string,
    draft: Draft,
    show: (uri: Uri) => Thenable<unknown> = (uri) => window.showTextDocument(uri, { preview: false }),
  ): Promise<void> {
    const uri = this.findUnusedUri(draft.name);
    this.drafts.set(uri.toString(), draft);
    this.files.set(uri, text);
    this.dropOldest();
    this.persist();
    this.notifyChanged();
    await show(uri);
  }

  /** Resolves when all drafts are persisted and would survive a window reload. */
  async waitUntilPersisted(): Promise<void> {
    await this.storage.waitUntilWritten();
  }

  /** Closes the tabs of a draft that is no longer needed. It can be reopened like any closed editor. */
  async close(uri: Uri): Promise<void> {
    await window.tabGroups.close(tabsOf(uri));
  }

  dispose(): void {
    this.owned.dispose();
  }

  /** Registers a document created with *Save As* as a draft with the same request as the original. */
  private registerCopy(copy: TextDocument): void {
    const uri = copy.uri.toString();
    if (copy.uri.scheme !== uriSchemes.draft || this.drafts.has(uri)) return;
    const texts = new Map(workspace.textDocuments.map((document) => [document.uri.toString(), document.getText()]));
    const isCopied = (each: string) => [texts.get(each), this.files.textOf(each)].includes(copy.getText());
    const copied = [...this.drafts].filter(([each]) => isCopied(each));
    // Prefer the last active draft, because changes to streams of the same name in two contexts can start with the same text.
    const original = copied.find(([each]) => each === this.lastActiveUri) ?? copied.at(-1);
    if (original === undefined) return;
    this.drafts.set(uri, original[1]);
    this.persist();
    this.notifyChanged();
  }

  /**
   * Discards the oldest drafts that exceed `maxDrafts`. Open drafts are kept, and so is the newest, which is about to
   * be opened.
   */
  private dropOldest(): void {
    const closed = [...this.drafts.keys()].slice(0, -1).filter((uri) => tabsOf(Uri.parse(uri, true)).length === 0);
    for (const uri of closed.slice(0, Math.max(0, this.drafts.size - maxDrafts))) {
      this.drafts.delete(uri);
      this.files.delete(uri);
    }
  }

  private findUnusedUri(name: string): Uri {
    const file = name.replaceAll('/', '∕');
    for (let count = 1; ; count += 1) {
      const path = `${draftsFolder}/${file}${count === 1 ? '' : ` (${count})`}.jsonc`;
      const uri = Uri.from({ scheme: uriSchemes.draft, path });
      if (!this.drafts.has(uri.toString())) return uri;
    }
  }

  private persist(): void {
    const storedDrafts = [...this.drafts].map(([uri, draft]) => ({ uri, draft, text: this.files.textOf(uri) ?? '' }));
    this.storage.write(stringifyJson(storedDrafts));
  }

  private notifyChanged(): void {
    this.emitter.fire();
    void commands.executeCommand('setContext', contextKeys.drafts, [...this.drafts.keys()]);
  }
}

interface StoredDraft {
  uri: string;
  draft: Draft;
  text: string;
}

/**
 * Reads the persisted drafts. Unreadable data is discarded, because it must not prevent the extension from starting.
 */
function readStoredDrafts(memory: PersistentText): StoredDraft[] {
  try {
    const stored = parseJson(memory.read() ?? '[]') as unknown as StoredDraft[];
    // Earlier versions also stored drafts of restores, which are now edited on the review screen.
    return stored.filter(({ draft }) => draft.kind === 'change');
  } catch {
    return [];
  }
}
