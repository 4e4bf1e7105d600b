import { hashKeys } from '../../archive/bytes/highwayHash';
import { streamFromMeta } from '../../archive/bytes/metaFile';
import { BackupError } from '../../errors';
import type { StreamConfig } from '../../model';
import { optionName } from '../../util/userTerms';
import { StreamFiles } from './streamFiles';

/** Number of block keys that are tried if the key file of a stream cannot be opened. */
const maxTriedBlockKeys = 8;

/** A stream's own record of its configuration. */
export interface StoredConfiguration {
  config: StreamConfig;
  created: string | undefined;
  matchesChecksum: boolean;
}

/**
 * Reads a stream's `meta.inf`. Returns undefined, and notes the damage, if it holds no configuration.
 *
 * @throws BackupError `keyRequired` if the stream is encrypted and the key is missing or wrong; `invalidOption`, `fileAccess`
 */
export async function readStoredConfiguration(files: StreamFiles): Promise<StoredConfiguration | undefined> {
  const key = await files.openKey('meta.key');
  if (key === undefined) await assertKeyOpensBlock(files);
  const metadata = await files.readMetadata('', key, ({ name }) =>
    hashKeys.stream(typeof name === 'string' ? name : ''),
  );
  // Without `meta.key`, only the keys of the blocks show that the stream is encrypted.
  if (key === 'none' && metadata === undefined) await assertKeyOpensBlock(files, false);
  try {
    return metadata && { ...streamFromMeta(metadata.json), matchesChecksum: metadata.matchesChecksum };
  } catch {
    return files.noteDamage('meta.inf', 'has no valid name or creation time');
  }
}

/** Distinguishes a wrong key from a damaged key file. */
async function assertKeyOpensBlock(files: StreamFiles, isEncrypted = true): Promise<void> {
  const { folder, numbers } = await files.listBlocks();
  const probe = new StreamFiles(files.access);
  for (const number of numbers.slice(0, maxTriedBlockKeys)) {
    const key = await probe.openKey(`${folder}/${number}.key`, `:${number}`);
    if (typeof key === 'object') return;
    isEncrypted ||= key === undefined;
  }
  if (!isEncrypted) return;
  const { stream, encryption } = files.access;
  const text =
    encryption === undefined
      ? `Stream ${stream} is encrypted. Specify a file with the server's JetStream key with the option ${optionName('storeKeyFile')}.`
      : `The key does not decrypt stream ${stream} of account ${encryption.account}. Use the JetStream key from the server's ` +
        'configuration. The names of the account and of the stream must be the original ones too.';
  throw new BackupError('keyRequired', text, { option: 'storeKeyFile' });
}
