import { mapYielding } from '../../util/async/eventLoopYielder';
import { isStreamSelected, type StreamSelection } from '../../util/streamSelection';
import type { Deployment } from './deployment';
import type { Evidence } from './evidence';
import { expectsResets, explainEndings } from './explainEndings';
import { selectCurrentFindings } from './partialLosses';
import type { StreamFinding, ResetAcceptance, SetVerdict, StreamVerdict } from './records';
import { isAccepted, type StreamHistory } from './streamHistory';
import type { Run, Sighting, Step } from './replaySteps';
import { missingReason, type Ending, type StreamReplay } from './streamReplay';

/** The part of the catalog that a run is judged against. */
interface KnownHistory {
  input: { now: number };
  evidence: Evidence;
  histories: ReadonlyMap<string, StreamHistory>;
  replay(stream: string, further: readonly Step[]): StreamReplay;
}

/** The state of a server, as a backup or a connected command has just seen it. */
interface RunEvidence {
  /** Start of the run, in milliseconds since 1970. */
  started: number;
  deployment: Deployment;
  /** The selected streams that exist, by name. */
  sightings: ReadonlyMap<string, Sighting>;
  /** Other streams of the account, by name. They are not judged, but can prove that the server kept its data. */
  witnesses?: ReadonlyMap<string, Sighting> | undefined;
  /** The streams that are missing unless they are in `sightings`. Undefined if the listing was unreliable. */
  listed: StreamSelection | undefined;
  /** Patterns of the streams that applications routinely purge or recreate. */
  expectResets?: readonly string[] | undefined;
}

export interface RunVerdicts {
  /** The verdict for the run's manifest. */
  verdict: SetVerdict;
  /** The verdict for each restore point of the run, by stream name. */
  streams: Map<string, StreamVerdict>;
  /** The findings that this run is the first backup to make or to record, except for precautions. */
  revealed: StreamFinding[];
  /** The resets that this run revealed and accepted, because they were expected. */
  expected: StreamFinding[];
}

/**
 * Compares what a run saw with the earlier evidence and decisions, and decides for each stream whether it was reset,
 * lost or deleted. The result depends only on the arguments.
 */
export async function judgeRun(catalog: KnownHistory, evidence: RunEvidence): Promise<RunVerdicts> {
  const { started, deployment, sightings, listed, expectResets } = evidence;
  const run: Run = { started, deployment, expectResets, isNew: true };
  const replayWith = (stream: string, sighting: Sighting | undefined) => {
    const isAbsent =
      listed !== undefined && isStreamSelected(stream, listed) && !hasLaterPoint(catalog, stream, started);
    const absence: Step[] = isAbsent ? [{ kind: 'absence', time: started, run }] : [];
    return catalog.replay(stream, sighting === undefined ? absence : [{ ...sighting, kind: 'sighting', run }]);
  };
  const names = new Set([...catalog.evidence.listStreams(), ...sightings.keys()]);
  const replays = await mapYielding(names, (stream) => replayWith(stream, sightings.get(stream)));
  const witnesses = replays.some(({ missingSince }) => missingSince !== undefined)
    ? await mapYielding(evidence.witnesses ?? [], ([stream, sighting]) => replayWith(stream, sighting))
    : [];
  const { deleted, expected, alarmedRuns } = explainEndings(replays, [...replays, ...witnesses]);
  const isReset = (ending: Ending) => !deleted.has(ending) && !expected.has(ending);
  const ledgers = await mapYielding(replays, (replay) => new Ledger(catalog, replay, replay.endings.filter(isReset)));

  const isRevealed = ({ stream, seenAt }: StreamFinding) => seenAt === (sightings.get(stream)?.time ?? started);
  const isExpectedPartialLoss = (finding: StreamFinding) =>
    isRevealed(finding) && expectsResets(run, finding.stream) && !alarmedRuns.has(started);
  const findings = ledgers.flatMap((ledger) => ledger.listFindings(started, isExpectedPartialLoss));

  const unreported = new Set(ledgers.flatMap((ledger) => ledger.unreported));

  const since = Math.min(catalog.evidence.since, started);
  const verdict: SetVerdict = {
    ...deferJudgement(evidence).verdict,
    since,
    findings,
    acceptances: ledgers.flatMap((ledger) => ledger.summarizeClosedResets(since) ?? []),
  };
  const streams = new Map<string, StreamVerdict>();
  for (const { stream, verdict: own } of replays)
    if (own !== undefined && sightings.has(stream) && !hasLaterPoint(catalog, stream, sightings.get(stream)?.time))
      streams.set(stream, own);
  return {
    verdict,
    streams,
    revealed: findings.filter((finding) => (isRevealed(finding) || unreported.has(finding)) && !finding.isPrecaution),
    expected: [...expected].map(({ findings: [finding] }) => finding).filter(isRevealed),
  };
}

/** Returns the judgement of a run that could not be compared. Readers of the location then compare its set. */
export function deferJudgement({
  deployment,
  expectResets = [],
}: Pick<RunEvidence, 'deployment' | 'expectResets'>): RunVerdicts {
  const verdict: SetVerdict = {
    deployment,
    findings: [],
    acceptances: [],
    ...(expectResets.length > 0 && { expectResets: [...expectResets] }),
  };
  return { verdict, streams: new Map(), revealed: [], expected: [] };
}

/** Returns whether another run has backed up a stream since a time. Such a stream can be newer than this run's listing. */
function hasLaterPoint({ histories }: KnownHistory, stream: string, time = Infinity): boolean {
  return (histories.get(stream)?.points.at(-1)?.time ?? 0) > time;
}

/** The findings and decisions about one stream that still matter, in the form in which a new set repeats them. */
class Ledger {
  /** The open resets that no backup has recorded, such as those that an unfinished repair has found. */
  readonly unreported: StreamFinding[] = [];
  private readonly acceptances: readonly ResetAcceptance[];
  private readonly resets: { finding: StreamFinding; isOpen: boolean; delimitsPoints: boolean }[] = [];
  /** Time until which every reset of the stream is closed. */
  private readonly closedUntil: number;

  constructor(
    private readonly catalog: KnownHistory,
    private readonly replay: StreamReplay,
    endings: readonly Ending[],
  ) {
    this.acceptances = catalog.evidence.acceptances.get(replay.stream) ?? [];
    const oldestPointTime = catalog.histories.get(replay.stream)?.points[0]?.time ?? Infinity;
    for (const ending of endings) {
      const { era, restoredAt } = ending;
      const { stream, kind, lastSeen, seenAt, reason } = ending.findings[0];
      const hasAcceptance = isAccepted(ending, this.acceptances);
      const finding: StreamFinding = { stream, kind, lastSeen, seenAt, reason };
      if (restoredAt !== undefined) finding.restoredAt = restoredAt;
      if (hasAcceptance) finding.isAccepted = true;
      const delimitsPoints = restoredAt === undefined ? era.points.length > 0 : oldestPointTime < restoredAt;
      const isOpen = restoredAt === undefined && !hasAcceptance;
      this.resets.push({ finding, isOpen, delimitsPoints });
      if (isOpen && ending.seenBy !== undefined) this.unreported.push(finding);
    }
    const openSince = this.resets.find(({ isOpen }) => isOpen)?.finding.lastSeen ?? Infinity;
    this.closedUntil = [...this.resets.map(({ finding }) => finding), ...this.acceptances]
      .flatMap(({ seenAt = Infinity }) => (seenAt <= openSince && seenAt < Infinity ? seenAt : []))
      .reduce((latest, time) => Math.max(latest, time), -Infinity);
  }

  /** @param started Start of the run that is being judged. */
  listFindings(started: number, isExpected: (partialLoss: StreamFinding) => boolean): StreamFinding[] {
    const { stream, lastSeen, missingSince, partialLosses } = this.replay;
    const { histories, input } = this.catalog;
    const resets = this.resets
      .filter(({ finding, isOpen, delimitsPoints }) => isOpen || delimitsPoints || finding.seenAt > this.closedUntil)
      .map(({ finding }) => finding);
    const unexpected = partialLosses.filter((finding) => !isExpected(finding));
    const findings = [...resets, ...selectCurrentFindings(unexpected, input.now)];
    // Later sets do not repeat a deletion, because an account can have thousands. See `listForgottenDeletions`.
    if (missingSince === started && histories.has(stream) && !resets.some(({ seenAt }) => seenAt === started))
      findings.push({
        stream,
        kind: 'deleted',
        lastSeen: Math.max(0, lastSeen),
        seenAt: started,
        reason: missingReason,
      });
    return findings;
  }

  /** Returns one acceptance for all closed resets, so that a verdict does not grow with the age of the location. */
  summarizeClosedResets(since: number): ResetAcceptance | undefined {
    const { closedUntil } = this;
    if (closedUntil === -Infinity) return undefined;
    return { stream: this.replay.stream, from: since, through: closedUntil, seenAt: closedUntil };
  }
}
