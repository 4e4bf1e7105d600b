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
import { parseJson, stringifyJson, type JsonObject } from '../../../engine';
import { commandId, contextKeys, uriSchemes } from '../../ids';
import { Disposables } from '../disposables';
import { DraftFiles } from './draftFiles';
import type { KeptText } from './keptText';
import { tabsOf } from './tabs';

/** What becomes of a draft: a change of streams, or the configuration that a stream is restored with. */
export type DraftKind = 'change' | 'restore';

/** A document in which somebody writes down what they want. Nothing of it is sent before its plan is decided on. */
export interface Draft {
  kind: DraftKind;
  /** Of its tab: `Change 3 streams of prod`. */
  name: string;
  /** What the way to the plan is called: `Plan the Change of 3 Streams of prod`. */
  title: string;
  /** What its plan is made of, besides the text. */
  request: JsonObject;
}

/** Drafts that are kept, so that one that was closed can be opened again. */
const draftsKept = 20;
// Not translated: documents in this folder have the language of drafts, by `contributes.languages` of the manifest.
const folder = '/JetStream drafts';

/**
 * The drafts of this workspace. Each is a file of its own kind in memory, so that saving it can mean to plan it, and closing
 * it asks nothing. They outlive the window.
 */
export class Drafts implements Disposable {
  private readonly drafts: Map<string, Draft>;
  private readonly owned = new Disposables();
  private readonly emitter = this.owned.add(new EventEmitter<void>());
  readonly onDidChange: Event<void> = this.emitter.event;
  private readonly files: DraftFiles;
  private lastActive: string | undefined;

  constructor(private readonly memory: KeptText) {
    const kept = readKept(memory);
    this.drafts = new Map(kept.map(({ uri, draft }) => [uri, draft]));
    this.files = this.owned.add(
      new DraftFiles(
        folder,
        kept.map(({ uri, text }) => [uri, text]),
      ),
    );
    this.owned.add(workspace.registerFileSystemProvider(uriSchemes.draft, this.files, { isCaseSensitive: true }));
    this.owned.add(this.files.onDidWrite(() => this.keep()));
    this.owned.add(
      workspace.onWillSaveTextDocument(({ document: { uri }, reason }) => {
        const isAsked = reason === TextDocumentSaveReason.Manual && this.drafts.has(uri.toString());
        if (isAsked) void commands.executeCommand(commandId('planChange'), uri);
      }),
    );
    this.owned.add(workspace.onDidSaveTextDocument((document) => this.learnCopy(document)));
    const learnActive = (editor = window.activeTextEditor) => {
      const uri = editor?.document.uri.toString();
      if (uri !== undefined && this.drafts.has(uri)) this.lastActive = uri;
    };
    learnActive();
    this.owned.add(window.onDidChangeActiveTextEditor((editor) => learnActive(editor)));
    this.tell();
  }

  find(uri: Uri | string): Draft | undefined {
    return this.drafts.get(uri.toString());
  }

  /**
   * Makes a document, and lets it be planned from then on.
   *
   * @param show opens it in an editor; by itself unless told
   */
  async begin(
    text: string,
    draft: Draft,
    show: (uri: Uri) => Thenable<unknown> = (uri) => window.showTextDocument(uri, { preview: false }),
  ): Promise<void> {
    const uri = this.freeUri(draft.name);
    this.drafts.set(uri.toString(), draft);
    this.files.set(uri, text);
    this.dropOldest();
    this.keep();
    this.tell();
    await show(uri);
  }

  /** Resolves when all of them would be there again in a window that is loaded anew. */
  async kept(): Promise<void> {
    await this.memory.written();
  }

  /** What it was written for is done. It can be opened again like any closed editor. */
  async close(uri: Uri): Promise<void> {
    await window.tabGroups.close(tabsOf(uri));
  }

  dispose(): void {
    this.owned.dispose();
  }

  /** *Save As* puts another document in the place of a draft: it is for the same. */
  private learnCopy(copy: TextDocument): void {
    const uri = copy.uri.toString();
    if (copy.uri.scheme !== uriSchemes.draft || this.drafts.has(uri)) return;
    const texts = new Map(workspace.textDocuments.map((document) => [document.uri.toString(), document.getText()]));
    const isCopied = (each: string) => [texts.get(each), this.files.textOf(each)].includes(copy.getText());
    const copied = [...this.drafts].filter(([each]) => isCopied(each));
    // Two restores of one stream into different contexts begin with the same text.
    const original = copied.find(([each]) => each === this.lastActive) ?? copied.at(-1);
    if (original === undefined) return;
    this.drafts.set(uri, original[1]);
    this.keep();
    this.tell();
  }

  /** Never one that somebody has open, nor the newest, which is about to be. */
  private dropOldest(): void {
    const closed = [...this.drafts.keys()].slice(0, -1).filter((uri) => tabsOf(Uri.parse(uri, true)).length === 0);
    for (const uri of closed.slice(0, Math.max(0, this.drafts.size - draftsKept))) {
      this.drafts.delete(uri);
      this.files.delete(uri);
    }
  }

  private freeUri(name: string): Uri {
    const file = name.replaceAll('/', '∕');
    for (let count = 1; ; count += 1) {
      const path = `${folder}/${file}${count === 1 ? '' : ` (${count})`}.jsonc`;
      const uri = Uri.from({ scheme: uriSchemes.draft, path });
      if (!this.drafts.has(uri.toString())) return uri;
    }
  }

  private keep(): void {
    const kept = [...this.drafts].map(([uri, draft]) => ({ uri, draft, text: this.files.textOf(uri) ?? '' }));
    this.memory.write(stringifyJson(kept));
  }

  private tell(): void {
    this.emitter.fire();
    void commands.executeCommand('setContext', contextKeys.drafts, [...this.drafts.keys()]);
  }
}

interface Kept {
  uri: string;
  draft: Draft;
  text: string;
}

/** What cannot be read any more is given up: it must not keep the extension from starting. */
function readKept(memory: KeptText): Kept[] {
  try {
    return parseJson(memory.read() ?? '[]') as unknown as Kept[];
  } catch {
    return [];
  }
}
