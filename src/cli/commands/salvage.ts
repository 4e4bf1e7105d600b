import { assessSalvage, BackupError, salvageStore, type OperationContext, type SalvagedStream } from '../../engine';
import { countOf, groupDigits, traitsOf } from '../../engine/helpers';
import { findContext } from '../findContext';
import { readVersion } from '../installation';
import { formatTable, type Outcome } from '../output';
import { resolveLocalPath, type Invocation } from '../readArguments';

/** Name of the backups if neither `--name` nor a context provides one. */
const defaultName = 'salvaged';
const heading = ['ACCOUNT', 'STREAM', 'MESSAGES', 'FIRST', 'LAST', 'CONSUMERS', 'DAMAGE'];

export async function runSalvage(invocation: Invocation, ctx: OperationContext): Promise<Outcome> {
  const { source = '', directory, streams, exclude, flags } = invocation;
  if (!traitsOf(source).isOnDisk) {
    const text = `Cannot salvage ${source}, because it is in object storage. Download it, and specify the local folder or tar file.`;
    throw new BackupError('invalidOption', text, { option: 'source' });
  }
  const readPath = (flag: 'store-key-file' | 'config') => flags[flag] && resolveLocalPath(flags[flag], `--${flag}`);
  const dryRun = flags['dry-run'] === true;
  const request = {
    source,
    backupFolder: directory,
    context: flags.name ?? (await findContext(invocation))?.name ?? defaultName,
    streams,
    exclude,
    account: flags.account,
    storeKeyFile: readPath('store-key-file'),
    config: readPath('config'),
    dryRun,
    toolVersion: readVersion(),
  };
  const result = await salvageStore(request, ctx);
  const { status, summary, details, steps = [] } = assessSalvage(result);
  const table = dryRun ? formatTable([heading, ...result.streams.map(toRow)]) : [];
  return {
    status,
    summary,
    details: [...table, ...details],
    result,
    ...(result.directory !== undefined && {
      steps: [{ kind: 'restore', source: result.directory, goal: 'restore it' }, ...steps],
    }),
  };
}

function toRow(stream: SalvagedStream): string[] {
  const { account = '-', name, messages, firstSeq, lastSeq, consumers, error } = stream;
  if (error !== undefined) return [account, name, '-', '-', '-', '-', 'not read'];
  return [account, name, groupDigits(messages), firstSeq, lastSeq, groupDigits(consumers), describeDamage(stream)];
}

/** Returns the gist of a stream's findings, which follow the table in full. */
function describeDamage({ lostSequences, damagedFiles, mayHaveDeletedMessages, problems }: SalvagedStream): string {
  const lost = lostSequences.reduce((sum, { first, last }) => sum + BigInt(last) - BigInt(first) + 1n, 0n);
  const parts = [
    ...(lost > 0n ? [countOf(Number(lost), 'lost sequence')] : []),
    ...(damagedFiles.length > 0 ? [countOf(damagedFiles.length, 'damaged file')] : []),
    ...(mayHaveDeletedMessages ? ['deleted messages may return'] : []),
  ];
  return parts.join(', ') || (problems.length > 0 ? 'see below' : 'none');
}
