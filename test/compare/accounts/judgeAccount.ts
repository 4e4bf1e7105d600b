import type { Faults, Outcome } from '../compareCase';
import type { KnownRace } from '../knownRaces';

/** The ways in which a stream can deliver wrongly, with their descriptions. */
export const deliveryFaults = {
  backlog: 'loses its backlog',
  new: 'loses new messages',
  repeats: 'repeats messages',
} as const;

export type DeliveryKind = keyof typeof deliveryFaults;

export interface AccountFault {
  /** Description of the fault, with its stream. It is the same in every run. */
  name: string;
  /** An `outage` keeps messages from a stream: it is missing, changed or closed. */
  kind: DeliveryKind | 'outage' | 'other';
  detail: string;
  /** Whether the user has learned of a problem, by the command's exit code or a record of an unfinished operation. */
  isReported: boolean;
  /** Description of the stream that delivers wrongly. */
  stream?: string;
  /** Number of missing or repeated messages, by consumer. */
  counts?: Record<string, number>;
  /** Whether a consumer has missed more than half of its new messages. */
  isMost?: boolean;
}

/** The tool's precautions for the messages that reach a stream before its consumers do. */
export interface Protection {
  isClosed: boolean;
  hasTemporaryRetention: boolean;
  /** Whether the tool has warned that the stream can lose new messages. */
  isWarned: boolean;
}

export interface AccountOutcome extends Outcome {
  /** Whether the last attempt of each command has exited with 0. */
  hasSucceeded: boolean;
  faults: AccountFault[];
  /** The protection of each uploaded stream, by its description. */
  protections: Map<string, Protection>;
}

/**
 * Returns what is worse than in every run of the release. If the release's command has failed, that may have left any
 * stream in any state, so only an unreported loss counts.
 *
 * @param races The known races that apply to the case.
 */
export function findAccountRegressions(
  current: AccountOutcome,
  released: readonly AccountOutcome[],
  races: readonly KnownRace[] = [],
): Faults {
  const hasReleaseSucceeded = released.every(({ hasSucceeded }) => hasSucceeded);
  const faults = current.faults
    .filter((fault) => hasReleaseSucceeded || (isLoss(fault) && !fault.isReported))
    .filter((fault) => !races.some((race) => isCausedBy(fault, race)))
    .flatMap((fault): [string, string][] => {
      const name = nameRegression(fault, current, released);
      return name === undefined ? [] : [[name, fault.detail]];
    });
  return new Map([...faults, ...(hasReleaseSucceeded ? listDroppedProtections(current, released) : [])]);
}

/** Returns undefined if the release has the same fault, no less of it, and does not report it better. */
function nameRegression(
  fault: AccountFault,
  current: AccountOutcome,
  released: readonly AccountOutcome[],
): string | undefined {
  const { name, kind, counts = {}, isReported, isMost } = fault;
  const same = released.flatMap(({ faults }) => faults).filter((each) => each.name === name);
  const isReleaseWarned = released.some((each) => isWarnedOf(fault, each));
  // An unprotected upload races with the first messages, so only the loss of most of them is evidence.
  if (kind === 'new' && isReleaseWarned && isWarnedOf(fault, current))
    return isMost === true && !same.some((each) => each.isMost) ? name : undefined;
  const exceeds = ([consumer, count]: [string, number]) => same.every((each) => count > (each.counts?.[consumer] ?? 0));
  if (same.length === 0 || Object.entries(counts).some(exceeds)) return name;
  const isHidden = !isReported && (isReleaseWarned || same.every((each) => each.isReported));
  return isHidden ? `${name}, and nothing says so` : undefined;
}

/** Returns the protections that every run of the release has and `current` lacks. Unlike losses, they do not race. */
function listDroppedProtections(current: AccountOutcome, released: readonly AccountOutcome[]): [string, string][] {
  return [...current.protections].flatMap(([stream, now]) => {
    const had = (key: keyof Protection) => released.every(({ protections }) => protections.get(stream)?.[key]);
    const isDropped = (key: keyof Protection) => had(key) && !now[key];
    const isGained = (key: keyof Protection) => now[key] && !had(key);
    const needsWarning = !isGained('isClosed') && !isGained('hasTemporaryRetention');
    return [
      ...(isDropped('isClosed') ? ['is no longer closed'] : []),
      ...(isDropped('hasTemporaryRetention') ? ['no longer gets limits retention'] : []),
      ...(isDropped('isWarned') && needsWarning ? ['no longer gets a warning'] : []),
    ].map((text): [string, string] => [`${stream} ${text}`, now.isWarned ? 'with a warning' : 'without a warning']);
  });
}

/** Returns what a passing case would hide: the failure of both commands, and the unwarned losses that are excused. */
export function listSharedFaults(
  current: readonly AccountOutcome[],
  released: readonly AccountOutcome[],
  races: readonly KnownRace[] = [],
): string[] {
  const hasFailed = (outcomes: readonly AccountOutcome[]) => outcomes.some(({ hasSucceeded }) => !hasSucceeded);
  const lines = current.flatMap((outcome) =>
    outcome.faults.flatMap((fault): [string, string][] => {
      const { name, detail, isReported } = fault;
      if (races.some((race) => isCausedBy(fault, race))) return [[name, `${name} (a known race): ${detail}`]];
      const isShared = nameRegression(fault, outcome, released) === undefined;
      const isListed = isShared && isLoss(fault) && !isReported && !isWarnedOf(fault, outcome);
      return isListed ? [[name, `${name}: ${detail}`]] : [];
    }),
  );
  return [...(hasFailed(current) && hasFailed(released) ? ['Both commands fail'] : []), ...new Map(lines).values()];
}

function isLoss({ kind }: AccountFault): boolean {
  return kind === 'backlog' || kind === 'new' || kind === 'outage';
}

/** Returns whether a run has warned of a fault. No warning excuses a lost backlog or a repeat. */
function isWarnedOf({ kind, stream = '' }: AccountFault, { protections }: AccountOutcome): boolean {
  return kind === 'new' && protections.get(stream)?.isWarned === true;
}

function isCausedBy({ kind, stream = '' }: AccountFault, race: KnownRace): boolean {
  return kind === race.kind && race.stream.test(stream);
}
