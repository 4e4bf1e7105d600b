import type { ServerRules } from '../../../nats/api/serverRules';
import type { RecoveryReport, RecoveryVerdict, StreamRecovery } from '../../../recoveryResults';
import { joinNames } from '../../../util/joinNames';
import { groupDigits } from '../../../util/groupDigits';

/** What a step does. */
export type RunbookStepKind =
  | 'startServers'
  | 'saveFirst'
  | 'replaceEmptied'
  | 'redoRestore'
  | 'updateServer'
  | 'evacuate'
  | 'regainMajority'
  | 'restore'
  | 'fromMirror'
  | 'keepDisks'
  | 'goOnWithRest'
  | 'addServer'
  | 'removePeer'
  | 'removeServer'
  | 'compare'
  | 'backUp'
  // Of an account that no server answers for:
  | 'findServers'
  | 'startAnew'
  | 'restoreAnew'
  | 'extract';

/** When a step's turn is: at once, once it is sure that what is gone stays so, or when all is well again. */
export type RunbookPhase = 'first' | 'ifGone' | 'afterwards';

/** What a command is to work on; the context is that of the runbook. */
export interface RunbookTarget {
  stream?: string;
  /** Absolute path of a backup. */
  source?: string;
  server?: string;
}

/** A command that acts on a step, by its id without `jetstream.`. */
export interface RunbookCommand {
  id:
    | 'acceptReset'
    | 'addContext'
    | 'backupStream'
    | 'chooseSystemContext'
    | 'cleanUpRestore'
    | 'compareWithLive'
    | 'extractToStore'
    | 'openBackupFolder'
    | 'promoteMirror'
    | 'removePeer'
    | 'restoreStream';
  /** All at once. */
  targets: RunbookTarget[];
  /** Not for the context of the runbook: the command asks for another one. */
  elsewhere?: true;
}

/** What a person reads of a step. */
export interface RunbookText {
  /** What to do, in a sentence or two. */
  text: string;
  why?: string;
  commands?: RunbookCommand[];
  /** What to type in a terminal, where no command of ours does it. */
  typed?: string[];
}

export interface RunbookStep extends RunbookText {
  kind: RunbookStepKind;
  phase: RunbookPhase;
  /** `waits`: its turn is after the steps with the numbers in `after`. `underWay`: it is done, and takes effect. */
  state: 'open' | 'waits' | 'underWay' | 'done';
  /** Numbers of steps, the first one being 1. */
  after: number[];
  /** Streams or servers that it is still about. */
  open: string[];
  /** Those that get well by themselves by now. */
  underWay: string[];
  /** Those that it was about, and that the cluster shows as done. */
  done: string[];
}

/** All that steps are made of. */
export interface Sight {
  report: RecoveryReport;
  /** With those that are gone from the account while they wait to be brought back. */
  streams: ReadonlyMap<string, StreamRecovery>;
  having: (...verdicts: RecoveryVerdict[]) => StreamRecovery[];
  /** Servers that are counted on and do not answer. */
  dead: readonly string[];
  /** Whether a leader decides over streams. */
  hasMajority: boolean;
  /** Streams that are lost or have lost messages, and those that were and are restored. */
  restored: readonly string[];
  rules: ServerRules;
}

/** A kind of step: whom it concerns, and what it says. */
export interface StepRule {
  kind: RunbookStepKind;
  phase: RunbookPhase;
  /** Names of the streams or servers that it is about now. */
  concerns: (sight: Sight) => string[];
  /** What became of one that it was about. Undefined where it is another step's matter by now. */
  settled: (name: string, sight: Sight) => 'done' | 'underWay' | undefined;
  describe: (names: readonly string[], sight: Sight) => RunbookText;
  /** In a sentence, once nothing is left of it. */
  describeDone: (names: readonly string[], sight: Sight) => string;
  /** Its turn is after these. */
  after?: (sight: Sight) => readonly RunbookStepKind[];
}

const mostNamed = 3;

/** `A`, `A and B`, `12 streams`. */
export function named(names: readonly string[], what = 'streams'): string {
  if (names.length > mostNamed) return `${groupDigits(names.length)} ${what}`;
  return joinNames(names);
}

/** The word that goes with one of them, or with several. */
export function forNumber({ length }: readonly unknown[], one: string, several: string): string {
  return length === 1 ? one : several;
}
