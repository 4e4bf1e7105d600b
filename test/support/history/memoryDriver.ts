import { basename } from 'node:path';
import { formatSetFolderName } from '../../../src/engine/backupSet/layout/layout';
import { toAcceptance } from '../../../src/engine/catalog/acceptResets';
import { Catalog } from '../../../src/engine/catalog/catalog';
import { deferJudgement, judgeRun } from '../../../src/engine/catalog/judgement/judgeRun';
import type { HistoryLog } from '../../../src/engine/catalog/judgement/records';
import type { Sighting } from '../../../src/engine/catalog/judgement/replaySteps';
import { selectDefaultRestorePoints } from '../../../src/engine/catalog/queries/selectDefaultRestorePoints';
import type { CatalogSet, RestorePoint } from '../../../src/engine/catalog/restorePoint';
import { applyRetention } from '../../../src/engine/catalog/retention/applyRetention';
import { isLogNeeded } from '../../../src/engine/catalog/retention/isLogNeeded';
import type { RetentionRule } from '../../../src/engine/catalog/retention/retentionSlots';
import { decodeSample } from '../../../src/engine/catalog/streamSample';
import { isBackupError } from '../../../src/engine/errors';
import { planRepairWithLosses } from '../../../src/engine/jobs/repairPlan/planRepair';
import { exitCodes } from '../../../src/engine/jobs/run/exitCodes';
import { listForgottenDeletions } from '../../../src/engine/jobs/sets/prune/pruneSets';
import { assessLocation } from '../../../src/engine/jobs/unattended/status/readStatus';
import { reportStatus } from '../../../src/engine/jobs/unattended/status/reportStatus';
import { toStreamInfo } from '../../../src/engine/nats/api/replies';
import type { NextStep } from '../../../src/engine/nextStep';
import type { StreamRepair } from '../../../src/engine/results/recoveryResults';
import { isStreamSelected } from '../../../src/engine/util/streamSelection';
import type {
  BackupJob,
  ContentChange,
  HistoryDriver,
  LocationName,
  RestoreOptions,
  RestoreOutcome,
  ServerChange,
} from './historyDriver';
import { MemoryLocation } from './memoryLocation';
import { configs, encodeArchive, encodeState, formatTime, merge, type MemoryStream } from './memoryStream';

const dayMs = 24 * 60 * 60 * 1000;

/** Plays a history on the catalog's pure functions, with a server and two locations that exist only in memory. */
export class MemoryDriver implements HistoryDriver {
  readonly maxChainLength = 3;
  readonly failsEmptyJobs = false;
  /** Returns whether the next backup fails to compare its streams with the earlier sets, as a canceled backup does. */
  skipsComparison = () => false;
  /** Whether a restore gives its stream a new creation time, as nats-server 2.15 does. */
  renewsCreationTime = false;
  /** The streams that backups fail to save. */
  readonly failingStreams = new Set<string>();
  /** The stream and the kind of each finding that the last backup has reported. */
  lastRevealed: string[] = [];
  /** Increase this to restart the server with its disk. */
  serverStarts = 0;
  private now = Date.UTC(2026, 0, 1);
  private readonly streams = new Map<string, MemoryStream>();
  private readonly uncomparedSets = new Set<string>();
  /** The time at which a prune first saw each entry of a log. It stands in for the time of the entry's file. */
  private readonly logTimes = new Map<object, number>();
  private readonly archives = new Map<string, MemoryStream>();
  private readonly locations = { main: new MemoryLocation(), copy: new MemoryLocation() };

  /** @param hasServerName Without a name, a server is named after its ID, which changes at every start. */
  constructor(private readonly hasServerName: boolean) {}

  startDay(): Promise<void> {
    this.now += dayMs;
    return Promise.resolve();
  }

  change(change: ServerChange): Promise<void> {
    const time = this.tick();
    if (change.kind === 'wipe') {
      this.streams.clear();
      this.serverStarts += 1;
    } else if (change.kind === 'delete') this.streams.delete(change.stream);
    else if (change.kind === 'create')
      this.streams.set(change.stream, {
        config: configs[change.streamKind],
        created: time,
        messages: [],
        lastSeq: 0,
        lastTime: 0,
      });
    else {
      const stream = this.streams.get(change.stream)!;
      if (change.kind === 'empty') {
        const { created = stream.created, deliveries = 0 } = stream.consumer ?? {};
        stream.consumer = { created, deliveries: deliveries + stream.messages.length, ackFloor: stream.lastSeq };
        stream.messages = [];
      } else if (change.kind === 'cut')
        stream.messages = stream.messages.filter(({ seq }) => seq < change.first || seq > change.last);
      else {
        const added = Array.from({ length: change.count }, (_, index) => ({
          seq: stream.lastSeq + 1 + index,
          time: time + index,
        }));
        Object.assign(stream, {
          messages: [...stream.messages, ...added].slice(-Number(stream.config['max_msgs'] ?? Infinity)),
          lastSeq: stream.lastSeq + change.count,
          lastTime: added.at(-1)!.time,
        });
      }
    }
    return Promise.resolve();
  }

  changeContent(change: ContentChange): Promise<void> {
    const time = this.tick();
    const stream = this.streams.get(change.stream)!;
    if (change.kind === 'compact') stream.messages = stream.messages.filter(({ isMarker }) => isMarker !== true);
    else if (change.kind === 'limit') {
      stream.config = { ...stream.config, max_msgs: change.maxMessages };
      stream.messages = stream.messages.slice(-change.maxMessages);
    } else if (change.kind === 'recreateConsumer') {
      stream.consumer = { created: time, deliveries: 0, ackFloor: stream.lastSeq };
      stream.messages = [];
    } else if (change.keys.length > 0) {
      const keys = new Set(change.keys);
      const isMarker = change.kind === 'deleteKeys';
      const added = [...keys].map((key) => ({ seq: (stream.lastSeq += 1), time, key, isMarker }));
      stream.messages = [...stream.messages.filter(({ key = '' }) => !keys.has(key)), ...added];
      stream.lastTime = time;
    }
    return Promise.resolve();
  }

  /** Runs `body` while the server has none of its streams, as if its volume were not mounted. */
  async whileUnmounted(body: () => Promise<unknown>): Promise<void> {
    const streams = [...this.streams];
    this.streams.clear();
    await body();
    for (const [name, stream] of streams) this.streams.set(name, stream);
  }

  async backUp({ expectResets, incremental, ...selection }: BackupJob): Promise<string | undefined> {
    const { main } = this.locations;
    const started = this.tick();
    const failed = [...this.failingStreams];
    const sightings = [...this.streams]
      .filter(([name]) => !failed.includes(name))
      .map(([name, stream]) => {
        const sample = decodeSample({ ...encodeArchive(stream), created: formatTime(stream.created) });
        return [name, { time: started, sample }] as const;
      });
    const selected = sightings.filter(([name]) => isStreamSelected(name, selection));
    const deployment = this.identify('production');
    const evidence = {
      started,
      deployment,
      sightings: new Map<string, Sighting>([
        ...selected,
        ...failed.map((name) => [name, { time: started, sample: undefined }] as const),
      ]),
      witnesses: new Map(sightings.filter((each) => !selected.includes(each))),
      listed: selection,
      expectResets,
    };
    const { verdict, streams, revealed } = this.skipsComparison()
      ? deferJudgement(evidence)
      : await judgeRun(await this.readCatalog('main'), evidence);
    this.lastRevealed = revealed.map(({ stream, kind }) => `${stream} ${kind}`);
    if (selected.length === 0) {
      main.log.findings.push(...revealed.map((finding) => ({ ...finding, deployment })));
      return undefined;
    }
    const name = formatSetFolderName(new Date(started));
    if (verdict.since === undefined) this.uncomparedSets.add(name);
    const takenAt = new Date(started).toISOString();
    const set: CatalogSet = {
      directory: `/main/${name}`,
      context: 'test',
      started,
      finished: started,
      bytes: 1,
      safety: undefined,
      account: undefined,
      scope: { ...selection, data: true, consumers: true },
      recipientsId: undefined,
      mayLackStreams: false,
      failures: new Map(failed.map((name) => [name, { code: 'timeout', message: 'The server did not respond.' }])),
      verdict,
      points: [],
    };
    for (const [stream, { sample }] of selected) {
      const own = streams.get(stream);
      const point = {
        set,
        stream,
        takenAt,
        time: started,
        sample,
        ...(own && { verdict: own }),
        consumers: 1,
        isComplete: true,
        wasVerified: true,
      };
      set.points.push(incremental ? this.chain(point, name) : point);
      this.archives.set(`${name} ${stream}`, { ...this.streams.get(stream)! });
    }
    main.sets.push(set);
    return name;
  }

  wasCompared(set: string): boolean {
    return !this.uncomparedSets.has(set);
  }

  copy(set: string, withCatalog: boolean): Promise<void> {
    const { main, copy } = this.locations;
    const original = main.sets.find(({ directory }) => basename(directory) === set)!;
    if (withCatalog) {
      const merge = <T>(own: T[], added: T[]) => [...new Set([...own, ...added])];
      copy.log = {
        observations: merge(copy.log.observations, main.log.observations),
        acceptances: merge(copy.log.acceptances, main.log.acceptances),
        findings: merge(copy.log.findings, main.log.findings),
      };
    }
    if (copy.sets.some(({ directory }) => basename(directory) === set)) return Promise.resolve();
    const copied: CatalogSet = { ...original, directory: `/copy/${set}`, points: [] };
    copied.points = original.points.map((point) => ({ ...point, set: copied }));
    copy.sets.push(copied);
    for (const { parent } of original.points) if (parent !== undefined) void this.copy(parent.sha256, false);
    return Promise.resolve();
  }

  damage(set: string, stream: string): Promise<void> {
    const { main } = this.locations;
    main.damaged.add(main.findPoint(set, stream)!);
    return Promise.resolve();
  }

  isIntact(name: LocationName, set: string, stream: string): Promise<boolean> {
    const location = this.locations[name];
    return Promise.resolve(location.isIntact(location.findPoint(set, stream)));
  }

  async prune(name: LocationName, rule: RetentionRule): Promise<void> {
    const catalog = await this.readCatalog(name);
    const { decisions } = await applyRetention(catalog, rule);
    const kept = [...decisions].flatMap(([set, { isKept }]) => (isKept ? set : []));
    this.locations[name].sets = [...new Set([...kept, ...catalog.chains.findNeededSets(kept).keys()])];
    const after = await this.readCatalog(name);
    const { observations, acceptances, findings } = this.locations[name].log;
    const isNeeded = (entry: object, log: Partial<HistoryLog>) => {
      if (!this.logTimes.has(entry)) this.logTimes.set(entry, this.now);
      return isLogNeeded(
        after,
        `/${name}`,
        { observations: [], acceptances: [], findings: [], ...log },
        this.logTimes.get(entry)!,
      );
    };
    this.locations[name].log = {
      observations: observations.filter((each) => isNeeded(each, { observations: [each] })),
      acceptances: acceptances.filter((each) => isNeeded(each, { acceptances: [each] })),
      findings: [...findings, ...listForgottenDeletions(catalog, after)].filter((each) =>
        isNeeded(each, { findings: [each] }),
      ),
    };
  }

  async acceptReset(stream: string): Promise<boolean> {
    const resets = (await this.readCatalog('main')).histories.get(stream)?.resets ?? [];
    this.locations.main.log.acceptances.push(...resets.map(toAcceptance));
    return resets.length > 0;
  }

  restoreStream(set: string, stream: string, target: 'production' | 'scratch', isConfirmed = false): Promise<void> {
    const archive = this.archives.get(`${set} ${stream}`)!;
    const time = this.tick();
    if (target === 'production')
      this.streams.set(stream, { ...archive, created: this.renewsCreationTime ? time : archive.created });
    this.locations.main.log.observations.push({
      stream,
      time,
      sample: encodeArchive(archive),
      isConfirmed,
      isRestored: true,
      target: this.identify(target),
    });
    return Promise.resolve();
  }

  /** Purges a stream through the product, which records the state before and after the confirmed change. */
  async purgeWithConfirmation(stream: string): Promise<void> {
    this.observe(stream, { isConfirmed: false });
    await this.change({ kind: 'empty', stream });
    this.observe(stream, { isConfirmed: true });
  }

  /** Plans a repair and records its losses, as the product does before its first change. */
  async beginRepair({
    streams,
    target = 'production',
  }: { streams?: string[] | undefined; target?: 'production' | 'scratch' } = {}): Promise<StreamRepair[]> {
    const infos = [...this.streams].map(([name, stream]) => {
      const reply = {
        config: { name, ...stream.config },
        state: encodeState(stream),
        created: formatTime(stream.created),
      };
      return [name, toStreamInfo(reply)] as const;
    });
    const live = {
      time: this.tick(),
      deployment: this.identify(target),
      streams: new Map(infos),
      isComplete: true,
    };
    const { plan, unrecordedLosses } = await planRepairWithLosses(await this.readCatalog('main'), live, { streams });
    const isRepaired = ({ stream }: { stream: string }) =>
      plan.some(({ name, action }) => name === stream && action !== 'none');
    const { observations, findings } = this.locations.main.log;
    observations.push(
      ...unrecordedLosses.observations.filter(isRepaired).map((each) => ({ ...each, target: live.deployment })),
    );
    findings.push(...unrecordedLosses.findings.filter(isRepaired));
    return plan;
  }

  async repair(streams?: string[]): Promise<StreamRepair[]> {
    const plan = await this.beginRepair({ streams });
    for (const { name, action, backup } of plan.filter((each) => each.action !== 'none')) {
      const set = basename(backup!.directory);
      const existing = this.streams.get(name);
      if (existing !== undefined) this.observe(name, { isConfirmed: false });
      // A restore overwrites the stream, so a wrong action shows as removed messages.
      await this.restoreStream(set, name, 'production', existing !== undefined);
      if (action !== 'merge') continue;
      this.streams.set(name, merge(existing!, this.streams.get(name)!));
      this.observe(name, { isConfirmed: true });
    }
    return plan;
  }

  listMessages(): Promise<string[]> {
    return Promise.resolve(
      [...this.streams].flatMap(([name, { messages }]) => messages.map(({ time }) => `${name} ${time}`)),
    );
  }

  async planDefaultRestore(name: LocationName, { before, exclude }: RestoreOptions = {}): Promise<RestoreOutcome> {
    try {
      const { points, notes, omissions, alternatives, gaps, unavailable } = await selectDefaultRestorePoints(
        { catalog: await this.readCatalog(name), unreadableSets: [] },
        { before: before === undefined ? undefined : Date.parse(before), exclude },
      );
      const problems = [...omissions, ...gaps, ...[...unavailable.values()].map(({ message }) => message)];
      return {
        exitCode: problems.length === 0 ? exitCodes.ok : exitCodes.incomplete,
        sources: new Map([...points].map(([stream, { directory }]) => [stream, basename(directory)])),
        output: [...notes, ...problems, ...alternatives.map(formatCommand)].join('\n'),
      };
    } catch (error) {
      if (!isBackupError(error)) throw error;
      return {
        exitCode: 2,
        sources: new Map(),
        output: [error.message, ...(error.steps ?? []).map(formatCommand)].join('\n'),
      };
    }
  }

  async readStatus(name: LocationName): Promise<{ exitCode: number; output: string }> {
    const records = {
      catalog: await this.readCatalog(name),
      contextFolder: `/${name}`,
      unreadableSets: [],
      jobs: [],
      drills: [],
      scheduledFailure: undefined,
    };
    const { status, details } = reportStatus(await assessLocation(records, { context: 'test' }));
    return { exitCode: exitCodes[status], output: details.join('\n') };
  }

  listSets(name: LocationName): Promise<string[]> {
    return Promise.resolve(this.locations[name].sets.map(({ directory }) => basename(directory)).sort());
  }

  /** Makes a restore point an increment if the product would. The set's name stands in for the hash of the archive. */
  private chain(point: RestorePoint, name: string): RestorePoint {
    const { main } = this.locations;
    const { set, stream, takenAt } = point;
    const previous = main.sets
      .flatMap(({ points }) => points.filter((each) => each.stream === stream))
      .sort((a, b) => a.time - b.time)
      .at(-1);
    const depth = previous?.set.chainDepth ?? Infinity;
    const isContinued =
      depth < this.maxChainLength &&
      previous!.set.points.every((each) => main.isIntact(each)) &&
      previous!.sample?.created === point.sample?.created;
    set.chainDepth = Math.max(set.chainDepth ?? 0, isContinued ? depth + 1 : 0);
    return {
      ...point,
      reference: { started: takenAt, sha256: name },
      ...(isContinued && { parent: previous!.reference! }),
    };
  }

  private observe(stream: string, change: { isConfirmed: boolean }): void {
    const sample = encodeState(this.streams.get(stream)!);
    const target = this.identify('production');
    this.locations.main.log.observations.push({ stream, time: this.tick(), sample, ...change, target });
  }

  private identify(server: 'production' | 'scratch') {
    const serverId = `${server} ${this.serverStarts}`;
    return {
      addresses: [`${server}:4222`],
      apiPrefix: '$JS.API',
      name: this.hasServerName ? 'nats-0' : serverId,
      serverId,
    };
  }

  private readCatalog(name: LocationName): Promise<Catalog> {
    const { sets, log, damaged } = this.locations[name];
    return Catalog.build({
      context: 'test',
      sets: [...sets],
      log,
      damaged,
      drillFailures: new Map(),
      decrypted: new Set(),
      now: this.now,
    });
  }

  private tick(): number {
    return (this.now += 1000);
  }
}

function formatCommand(step: NextStep): string {
  if (step.kind !== 'restore') return step.kind;
  const { source, streams = [], exclude = [] } = step;
  const flags = [...streams.map((each) => `--stream ${each}`), ...exclude.map((each) => `--exclude ${each}`)];
  return ['restore', source ?? [], flags].flat().join(' ');
}
