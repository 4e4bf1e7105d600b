import { posix } from 'node:path';
import {
  Disposable,
  EventEmitter,
  FileSystemError,
  FileType,
  Uri,
  type Event,
  type FileChangeEvent,
  type FileStat,
  type FileSystemProvider,
} from 'vscode';

interface DraftFile {
  bytes: Uint8Array;
  mtime: number;
}

/** An in-memory file system with a single folder that holds the texts of drafts. */
export class DraftFiles implements FileSystemProvider, Disposable {
  private readonly files = new Map<string, DraftFile>();
  private readonly changes = new EventEmitter<FileChangeEvent[]>();
  readonly onDidChangeFile: Event<FileChangeEvent[]> = this.changes.event;
  private readonly writes = new EventEmitter<void>();
  readonly onDidWrite: Event<void> = this.writes.event;

  /**
   * @param folder Path of the only folder.
   * @param texts Initial texts, each paired with its URI.
   */
  constructor(
    private readonly folder: string,
    texts: readonly (readonly [uri: string, text: string])[],
  ) {
    for (const [uri, text] of texts) this.set(uri, text);
  }

  set(uri: Uri | string, text: string): void {
    this.files.set(uri.toString(), createDraftFile(Buffer.from(text)));
  }

  delete(uri: Uri | string): void {
    this.files.delete(uri.toString());
  }

  textOf(uri: Uri | string): string | undefined {
    const file = this.files.get(uri.toString());
    return file && Buffer.from(file.bytes).toString();
  }

  stat(uri: Uri): FileStat {
    if (uri.path === '/' || uri.path === this.folder) return { type: FileType.Directory, ctime: 0, mtime: 0, size: 0 };
    const { bytes, mtime } = this.find(uri);
    return { type: FileType.File, ctime: 0, mtime, size: bytes.length };
  }

  readFile(uri: Uri): Uint8Array {
    return this.find(uri).bytes;
  }

  /** Writes a file. *Save As* can create new files, but only in the drafts folder. */
  writeFile(uri: Uri, bytes: Uint8Array): void {
    if (posix.dirname(uri.path) !== this.folder) throw FileSystemError.NoPermissions(uri);
    this.files.set(uri.toString(), createDraftFile(bytes));
    this.writes.fire();
  }

  watch(): Disposable {
    return new Disposable(() => undefined);
  }

  readDirectory({ path }: Uri): [string, FileType][] {
    if (path !== this.folder) return [[posix.basename(this.folder), FileType.Directory]];
    return [...this.files.keys()].map((uri) => [posix.basename(Uri.parse(uri, true).path), FileType.File]);
  }

  createDirectory(uri: Uri): void {
    throw FileSystemError.NoPermissions(uri);
  }

  rename(uri: Uri): void {
    throw FileSystemError.NoPermissions(uri);
  }

  dispose(): void {
    this.changes.dispose();
    this.writes.dispose();
  }

  private find(uri: Uri): DraftFile {
    const file = this.files.get(uri.toString());
    if (file === undefined) throw FileSystemError.FileNotFound(uri);
    return file;
  }
}

function createDraftFile(bytes: Uint8Array): DraftFile {
  return { bytes, mtime: Date.now() };
}
