/** The routine warnings of a plan as data, so that a front end can state each once for all streams. */
import { isCommandLine } from '../../util/userTerms';

const emptyEndEffect = 'The last sequence will have no message, which would block an event store.';
export const unblockingAdvice = 'Publish an unconditional message afterward';

/**
 * The sentence that stands for all notes of a kind, in the order of display. Together with a plan's actions and figures, it
 * must state every risk that the notes' own texts do. A kind without a sentence adds nothing to those.
 */
export const noteSummaries = {
  detail: undefined,
  consumersDeleted: 'Consumers that are not in the backup will be deleted.',
  skipped: 'Consumers move forward, and skip unacknowledged messages.',
  undeleted: 'Bucket entries that are deleted in the backup stay readable.',
  overwritten: 'Older, damaged or revived bucket entries are saved and then overwritten.',
  superseded: 'Newer values and deletions in buckets are kept.',
  newerRemoved: 'Messages that are newer than the backup will be deleted from the server.',
  reused:
    'Sequences are used again, so connected clients can silently miss messages, and an outdated compare-and-set can succeed.',
  unknownEnd: 'Restart the clients that have stayed connected since before the loss, or they can miss new messages.',
  get emptyEnd(): string {
    return `${emptyEndEffect} ${describeEmptyEndRemedies(' in the details')}`;
  },
  keptEmptyEnd: `${emptyEndEffect} ${unblockingAdvice}.`,
  deletedReturn: 'Messages that were deleted or processed since the backup return too.',
  renumbered: 'Kept messages get new sequences, so consumers and mirrors can get them again.',
  newRevisions: 'Entries merged in place return without history, even those removed on purpose.',
  rewound: 'Rewound consumers deliver acknowledged messages again.',
  reset: 'Consumers return to their backed-up positions, and may repeat messages.',
  atAckFloor: 'Some consumers can repeat messages that they had finished.',
  owed: undefined,
  repeated: undefined,
  lateAck: undefined,
  pause: 'During the restore, publishers get errors, and plain NATS messages are dropped.',
  storedFiles: 'If the server skipped a stream at startup, the restore can delete its files.',
} as const;

/** @param place The part of a VS Code screen that has the option. */
export function describeEmptyEndRemedies(place = ''): string {
  return `${unblockingAdvice}, or ${isCommandLine() ? 'use --next-sequence backup' : `choose the next sequence "backup"${place}`}.`;
}

export type NoteKind = keyof typeof noteSummaries;

/** Returns whether the notes of a kind are displayed in full. Their summary is only for a screen on which they do not fit. */
export function isShownInFull(kind: NoteKind): boolean {
  return (
    kind === 'consumersDeleted' ||
    kind === 'skipped' ||
    kind === 'undeleted' ||
    kind === 'overwritten' ||
    kind === 'superseded'
  );
}

/** Returns whether the notes of a kind need an action, or concern messages that are removed, dropped or delivered again. */
export function needsWarningSign(kind: NoteKind): boolean {
  const informing: NoteKind[] = ['superseded', 'deletedReturn', 'newRevisions', 'emptyEnd', 'keptEmptyEnd'];
  return noteSummaries[kind] !== undefined && !informing.includes(kind);
}

export interface PlanNote {
  kind: NoteKind;
  /** The full warning for one stream. */
  text: string;
  /** The consumers that the note is about, each with the number of messages that it receives. */
  consumers?: { name: string; count: number }[];
}

/** A warning without a kind is always displayed in full. */
export type PlanWarning = string | PlanNote;

export interface WarningFields {
  /** Warnings that the user should see before the operation. */
  warnings: PlanWarning[];
}

export function textOfWarning(warning: PlanWarning): string {
  return typeof warning === 'string' ? warning : warning.text;
}

export function toDetail(text: string): PlanNote {
  return { kind: 'detail', text };
}

/** Returns the warnings that have a kind. */
export function listNotes({ warnings }: WarningFields): PlanNote[] {
  return warnings.filter((each) => typeof each !== 'string');
}

/** Returns the consumers that the notes of one kind are about. */
export function listNotedConsumers(planned: WarningFields, kind: NoteKind): NonNullable<PlanNote['consumers']> {
  return listNotes(planned).flatMap((note) => (note.kind === kind && note.consumers) || []);
}

export function hasNote(planned: WarningFields, kind: NoteKind): boolean {
  return listNotes(planned).some((note) => note.kind === kind);
}
