import { readdir, stat } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { openKeyFile, type AssetKey } from '../../archive/store/storeCipher';
import { hash64 } from '../../archive/bytes/highwayHash';
import { limits } from '../../archive/bytes/limits';
import { parseObject } from '../../archive/bytes/metaFile';
import { withFileErrors } from '../../disk/fileError';
import { ifExists, readSmallFile } from '../../disk/readJson';
import { isProcessFailure, toBackupError } from '../../errors';
import type { JsonObject } from '../../model';

/** The location and the key of a stream's folder. */
export interface StreamAccess {
  /** Absolute path. */
  folder: string;
  /** Name of the stream, on which its checksums and keys depend. */
  stream: string;
  /** The key of an encrypted store, and the account of the stream. */
  encryption?: { serverKey: string; account: string } | undefined;
}

/** The contents of a `meta.inf`. */
export interface Metadata {
  json: JsonObject;
  matchesChecksum: boolean;
}

export interface BlockFiles {
  folder: string;
  /** Numbers of the blocks, in ascending order. */
  numbers: number[];
  /** Names of all files in the folder. */
  names: string[];
}

const maxKeyFileBytes = 1024;

/** Reads the files of a stream, and collects those that are damaged. Paths are relative and have forward slashes. */
export class StreamFiles {
  /** The problem of each damaged file, as the end of a sentence. */
  readonly damage = new Map<string, string>();
  private blockFiles: Promise<BlockFiles> | undefined;

  constructor(readonly access: StreamAccess) {}

  noteDamage(file: string, problem: string): undefined {
    if (!this.damage.has(file)) this.damage.set(file, problem);
    return undefined;
  }

  /** Returns the names in a folder, or none if it is missing. @throws BackupError `fileAccess` */
  async list(folder: string): Promise<string[]> {
    const path = join(this.access.folder, folder);
    return ((await withFileErrors('list the folder', path, () => ifExists(readdir(path)))) ?? []).sort();
  }

  /** Returns undefined if a file is missing. A file that cannot be read is noted as damaged too. */
  async read(file: string, maxBytes: number, allocate?: (size: number) => Buffer): Promise<Buffer | undefined> {
    const path = join(this.access.folder, file);
    try {
      return (await ifExists(stat(path))) && (await readSmallFile(path, maxBytes, allocate));
    } catch (error) {
      const { code, message } = toBackupError(error);
      if (isProcessFailure(code)) throw error;
      return this.noteDamage(file, `cannot be read (${message.replace(/\.$/, '')})`);
    }
  }

  /**
   * Opens a key file. Returns `none` if there is none, and undefined if it cannot be opened.
   *
   * @param suffix What follows the stream's name in the name of the asset.
   */
  async openKey(file: string, suffix = ''): Promise<AssetKey | 'none' | undefined> {
    const bytes = await this.read(file, maxKeyFileBytes);
    if (bytes === undefined) return this.damage.has(file) ? undefined : 'none';
    const { encryption, stream } = this.access;
    const key = encryption && openKeyFile(bytes, encryption.serverKey, encryption.account, stream + suffix);
    return key ?? this.noteDamage(file, 'cannot be decrypted');
  }

  /**
   * Reads the `meta.inf` of the stream or of a consumer. Returns undefined if it is not a JSON object.
   *
   * @param prefix Empty, or a folder with a final slash.
   */
  async readMetadata(
    prefix: string,
    key: AssetKey | 'none' | undefined,
    hashKeyOf: (json: JsonObject) => Uint8Array,
  ): Promise<Metadata | undefined> {
    const file = `${prefix}meta.inf`;
    const stored = await this.read(file, limits.metadata);
    if (stored === undefined) return this.noteDamage(file, 'is missing');
    const plain = key === 'none' ? stored : key?.openFile(stored);
    if (plain === undefined) return this.noteDamage(file, 'cannot be decrypted');
    let json: JsonObject;
    try {
      json = parseObject(plain, file, ['Name']);
    } catch {
      if (key === 'none' && stored.length > 0) await this.noteMissingKey(`${prefix}meta.key`);
      return this.noteDamage(file, stored.length === 0 ? 'is empty' : 'is not valid JSON');
    }
    const checksum = await this.read(`${prefix}meta.sum`, maxKeyFileBytes);
    // Decryption has authenticated an encrypted file.
    const matchesChecksum =
      key !== 'none' || checksum?.toString('latin1') === Buffer.from(hash64(hashKeyOf(json), stored)).toString('hex');
    if (!matchesChecksum) this.noteDamage(file, 'does not match the checksum in meta.sum');
    return { json, matchesChecksum };
  }

  /** Notes a key file as the likely reason why another file is unreadable, if the stream is encrypted. */
  async noteMissingKey(file: string): Promise<void> {
    const { names } = await this.listBlocks();
    const isEncrypted = [...names, ...(await this.list(''))].some((name) => name.endsWith('.key'));
    if (isEncrypted && !names.includes(basename(file))) this.noteDamage(file, 'is missing');
  }

  /** Lists the message blocks. Later calls return the same result. */
  listBlocks(): Promise<BlockFiles> {
    return (this.blockFiles ??= this.findBlockFiles());
  }

  private async findBlockFiles(): Promise<BlockFiles> {
    const listIn = async (folder: string) => {
      const names = await this.list(folder);
      const numbers = names.flatMap((name) => (/^\d{1,10}\.blk$/.test(name) ? parseInt(name) : []));
      return { folder, names, numbers: numbers.sort((a, b) => a - b) };
    };
    // A server completes an interrupted purge if the new folder has a block (`recoverPartialPurge`).
    const afterPurge = await listIn('__new_msgs__');
    return afterPurge.numbers.length > 0 ? afterPurge : await listIn('msgs');
  }
}
