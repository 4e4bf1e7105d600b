import { basename } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import {
  compareTwins,
  overwrittenFolderName,
  undoFolderName,
  unverifiedFolderName,
} from '../../../backupSet/layout/layout';
import { listOptionalFolder } from '../../../backupSet/layout/listFolder';
import { contextFolderIn } from '../../../backupSet/layout/names';
import type { Manifest, SetEncryption } from '../../../backupSet/manifest/manifest';
import { readManifest } from '../../../backupSet/manifest/manifestFile';
import { readErasures } from '../../../catalog/logs/erasureLog';
import { readLocation, type ContextBackups } from '../../../catalog/readLocation';
import { BackupError } from '../../../errors';
import type { CopySetsResult } from '../../../results/runResults';
import { joinPath } from '../../../storage/address';
import { realPathOf } from '../../../storage/storedFiles';
import { joinFirstNames } from '../../../util/text/format';
import type { OperationContext } from '../../run/operationContext';
import { removeLeftovers } from '../removeLeftovers';
import { verifyBackup } from '../verify/verify';
import { assertCopyTarget, copyCatalogRecords, copySet } from './copySet';
import { deriveSet } from '../derive/deriveSet';
import { StreamRewriter } from './streamRewriter';

export interface CopyAllSetsRequest {
  location: string;
  context: string;
  /** Absolute path or address of a backup location. */
  target: string;
  /** The public keys of the copies. Default: each set keeps its own. */
  recipients?: readonly string[];
}

/**
 * Copies every set of a context under its own name, oldest first, and verifies each. With erasures or recipients, writes new
 * archives. A further run continues an interrupted one. Never deletes or overwrites anything.
 *
 * @throws BackupError `invalidOption`, `keyRequired`; as `copySet`
 */
export async function copyAllSets(request: CopyAllSetsRequest, ctx: OperationContext): Promise<CopySetsResult> {
  const { location, context, target } = request;
  await assertCopyTarget(target);
  const encryption = await chooseEncryption(request, ctx);
  const options = { signal: ctx.signal, checksAllSets: true };
  const backups = await readLocation(location, context, options);
  const { contextFolder, catalog } = backups;
  const directory = contextFolderIn(target, context);
  if ((await realPathOf(directory)) === (await realPathOf(contextFolder)))
    throw new BackupError('invalidOption', 'The target must be another location, with another address.');
  assertIntact(backups);
  const erasures = await readErasures(contextFolder);
  const sets = catalog.input.sets
    .toSorted((a, b) => a.started - b.started || compareTwins(a.directory, b.directory))
    .map((set) => set.directory);
  const result: CopySetsResult = {
    directory,
    copied: [],
    existing: [],
    leftBehind: await listOtherFolders(contextFolder),
  };
  if (encryption !== undefined) result.recipients = encryption.recipients;
  await removeLeftovers(directory, ctx);
  if (erasures.length === 0 && encryption === undefined) {
    for (const source of sets) {
      const copy = await copySet({ source, target, acceptsExistingCopy: true }, ctx);
      result[copy.wasAlreadyCopied ? 'existing' : 'copied'].push(copy.directory);
    }
    return result;
  }
  const names = new Set(sets.map((set) => basename(set)));
  const inTarget = await readLocation(target, context, options);
  const present = new Set(inTarget.catalog.input.sets.map((set) => set.directory));
  const foreign = [...present].find((set) => !names.has(basename(set))) ?? inTarget.unreadableSets[0]?.directory;
  if (foreign !== undefined) throw foreignSetError(foreign);
  const rewriter = new StreamRewriter(erasures, encryption, ctx);
  for (const source of sets) {
    const manifest = await readManifest(source);
    const name = basename(source);
    const omits = [...new Set([...(manifest.omits ?? []), ...erasures.map(({ id }) => id)])].sort();
    const content = { ...manifest, omits, ...(encryption && { encryption }) };
    const set = joinPath(directory, name);
    if (!present.has(set))
      await deriveSet({ source, manifest, target, name, content, writeStream: (each) => rewriter.write(each) }, ctx);
    const written = await readManifest(set);
    if (!isDeepStrictEqual(identify(written), identify(content))) throw foreignSetError(set);
    const { archives, problems } = await verifyBackup({ source: set, parallel: 1 }, ctx);
    const [problem] = [...problems, ...archives.flatMap((archive) => archive.problems)];
    if (problem !== undefined)
      throw new BackupError(problem.code, `The copy ${set} failed its verification. ${problem.message}`);
    await copyCatalogRecords(source, set, written);
    rewriter.addCopy(set, written);
    result[present.has(set) ? 'existing' : 'copied'].push(set);
    ctx.emit({ kind: 'message', level: 'info', text: `Verified ${set}`, brief: '' });
  }
  return result;
}

async function chooseEncryption(
  { recipients = [] }: CopyAllSetsRequest,
  { keyring }: OperationContext,
): Promise<SetEncryption | undefined> {
  if (recipients.length === 0) return undefined;
  // A keyring reads some identities only when they are requested.
  await keyring.identities();
  const own = await keyring.ownRecipients();
  if (recipients.some((each) => own.includes(each)))
    return { format: 'age', recipients: [...new Set(recipients)].sort() };
  const text = `Nothing was copied, because the copies are verified with the private key of a new recipient. Also provide the key for ${joinFirstNames(recipients, 3)}.`;
  throw new BackupError('keyRequired', text);
}

/** The user deletes the source afterward, so a copy must not leave out a set. */
function assertIntact({ catalog, contextFolder, unreadableSets: [unreadable] }: ContextBackups): void {
  const { sets, damaged } = catalog.input;
  if (sets.length === 0 && unreadable === undefined)
    throw new BackupError('notABackup', `${contextFolder} has no backup set. Check the location and the name.`);
  if (unreadable?.isArchived) throw new BackupError('archived', `Nothing was copied. ${unreadable.problem}`);
  const broken =
    unreadable ??
    sets.find(({ points }) => points.some((point) => damaged.has(point) || catalog.findMissingAncestor(point)));
  if (broken === undefined) return;
  const text = `Nothing was copied, because ${broken.directory} is damaged or needs a missing set. Verify it, and then delete it or move it away.`;
  throw new BackupError('archiveMismatch', text);
}

async function listOtherFolders(contextFolder: string): Promise<string[]> {
  const { folders = [] } = (await listOptionalFolder(contextFolder)) ?? {};
  return [overwrittenFolderName, unverifiedFolderName, undoFolderName]
    .filter((name) => folders.includes(name))
    .map((name) => joinPath(contextFolder, name));
}

function identify({ started, omits = [], encryption }: Omit<Manifest, 'files'>): unknown[] {
  return [started, omits, encryption?.recipients];
}

function foreignSetError(set: string): BackupError {
  const text = `${set} was not written by this copy, or has other keys or erasures. Choose an empty location.`;
  return new BackupError('invalidOption', text, { option: 'target' });
}
