import type { ManifestStream } from '../../backupSet/manifest/manifest';
import type { BackupSource } from '../../backupSet/read/source';
import { isStreamSelected, type StreamSelection } from '../../util/streamSelection';
import { countOf, joinFirstNames } from '../../util/text/format';

/** Maximum number of streams that get a sentence of their own, with the cause. */
const maxExplainedStreams = 3;

const maxNames = 10;

/** Returns the streams that a set lists without their messages, for example because their backup failed or was canceled. */
export function listUnsavedStreams({ kind, manifest }: BackupSource): ManifestStream[] {
  const listed = kind === 'set' ? (manifest?.streams ?? []) : [];
  return listed.filter(({ outcome, error }) => outcome !== 'backedUp' && error?.code !== 'streamNotFound');
}

/**
 * Returns sentences about the selected streams of which a set has no messages. They make an operation on that set
 * incomplete. Omits the streams that are selected by name, because the operation rejects those.
 */
export function describeUnsavedStreams(source: BackupSource, selection: StreamSelection = {}): string[] {
  const unsaved = listUnsavedStreams(source).filter(
    ({ name }) => isStreamSelected(name, selection) && selection.streams?.includes(name) !== true,
  );
  if (unsaved.length <= maxExplainedStreams) return unsaved.map(describeStream);
  const names = joinFirstNames(
    unsaved.map(({ name }) => name),
    maxNames,
  );
  return [`${countOf(unsaved.length, 'stream')} are left out, because the set has no messages of them: ${names}.`];
}

function describeStream({ name, outcome, error }: ManifestStream): string {
  const cause = outcome === 'configurationOnly' ? 'Only its configuration was saved.' : error?.message;
  return `Stream ${name} is left out, because the set has no messages of it. ${cause ?? ''}`.trimEnd();
}
