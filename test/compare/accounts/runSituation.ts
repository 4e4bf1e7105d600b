import assert from 'node:assert/strict';
import { once } from 'node:events';
import { setTimeout as delay } from 'node:timers/promises';
import { RetentionPolicy, StorageType, type NatsConnection } from 'nats';
import { messageOf } from '../../../src/engine/errors';
import { inParallel } from '../../../src/engine/util/async/inParallel';
import { SeededRandom } from '../../support/mutation/seededRandom';
import type { ToolRun } from '../../support/sweep/sweepSite';
import type { ComparedTool } from '../compareCase';
import type { Situation } from './accountCases';
import { deleteStream, requestApi, settle, withPlainClient } from './accountClient';
import { AccountSite, type Disturbance } from './accountSite';
import { findFaults, type CommandRun } from './findFaults';
import type { AccountOutcome } from './judgeAccount';
import { readProtections } from './readProtections';
import { buildOriginConfig, describeShape, originName } from './streamShapes';
import { UsedStream } from './usedStream';

/** A memory stream that is in no backup, and that its application declares again. */
const bystander = { name: 'BYSTANDER', subjects: ['bystander'], storage: StorageType.Memory };
const commandLines = {
  restore: ['restore'],
  replace: ['restore', '--existing', 'replace'],
  merge: ['restore', '--existing', 'merge'],
  repair: ['repair', '--confirm', '*'],
};

/** Gives an account its history, runs the situation's command, and returns the faults that the account has afterward. */
export async function runSituation(situation: Situation, tool: ComparedTool): Promise<AccountOutcome> {
  return await AccountSite.with(situation, tool, (site) =>
    withPlainClient(site.url, (nc) =>
      new SituationRun(situation, site, nc).run().catch((error: unknown) => {
        throw new Error([messageOf(error), ...site.transcript].join('\n'), { cause: error });
      }),
    ),
  );
}

class SituationRun {
  private readonly random: SeededRandom;
  private readonly streams: UsedStream[];
  private readonly hasOriginInBackup: boolean;

  constructor(
    private readonly situation: Situation,
    private readonly site: AccountSite,
    private readonly nc: NatsConnection,
  ) {
    this.random = new SeededRandom(situation.seed);
    this.streams = situation.shapes.map((shape) => new UsedStream(nc, shape, situation.replicas));
    this.hasOriginInBackup = situation.origin === 'the origin in the backup';
  }

  async run(): Promise<AccountOutcome> {
    const { situation, site, streams } = this;
    const { command, earlier } = situation;
    const backup = [
      'backup',
      '--exclude',
      bystander.name,
      ...(this.hasOriginInBackup ? [] : ['--exclude', originName]),
    ];
    await this.createHistory(backup);

    const origin = this.hasOriginInBackup && command !== 'merge' ? [originName] : [];
    const victims = earlier === 'no killed run' ? [] : this.chooseVictims();
    // A mirror or sourcing stream cannot be merged, and neither can messages that no consumer needs.
    const selected = streams.filter(
      ({ shape }) => command !== 'merge' || (shape.role === 'stream' && shape.consumers !== 'an ephemeral'),
    );
    const others = selected.filter((stream) => !victims.includes(stream));
    await this.causeIncident(others);
    if (victims.length > 0) await this.killEarlierRun(victims);

    const startTime = performance.now();
    // The streams of the killed run get a command of their own, so that a refusal does not hide what happens to the others.
    const commands = await this.withPublishers(async () => [
      ...(victims.length > 0 ? [await this.runCommand('The command after the kill', victims.map(toName), true)] : []),
      await this.runCommand('The command', [...others.map(toName), ...origin], false, this.chooseDisturbance()),
    ]);
    const seconds = Math.round((performance.now() - startTime) / 1000);
    const protections = readProtections(situation.shapes, site);

    const faults = await findFaults({
      situation,
      site,
      nc: this.nc,
      streams,
      commands,
      backup,
      others: [originName, bystander.name],
    });
    const lines = [
      ...situation.shapes.map(describeShape).map((each) => `${each}: ${JSON.stringify(protections.get(each))}`),
      ...site.transcript,
      ...faults.map(({ name, detail }) => `Fault: ${name}: ${detail}`),
    ];
    return {
      hasSucceeded: commands.every(({ codes }) => codes.at(-1) === 0),
      faults,
      protections,
      summary: `exit ${commands.map(({ codes }) => codes.join(', then ')).join(' and ')} after ${seconds} s, ${faults.length} faults`,
      transcript: lines.join('\n'),
    };
  }

  /** Runs the situation's command. If it fails, resolves the unfinished operations and runs it again, as a user would. */
  private async runCommand(
    label: string,
    names: string[],
    followsKill: boolean,
    disturbance?: Disturbance,
  ): Promise<CommandRun> {
    const { site } = this;
    const { command } = this.situation;
    const buildArgs = (skips: boolean) => [
      ...this.buildCommandLine(command),
      ...(command === 'restore' && skips ? ['--existing', 'skip'] : []),
      ...select(names),
    ];
    const { code, out } = await site.runInSurroundings(buildArgs(followsKill), disturbance);
    if (code === 0) return { label, names, codes: [code] };
    for (const [, printed = ''] of followsKill
      ? out.matchAll(/jetstream-backup (restore .* --consumer .*) --context/g)
      : [])
      await site.runAsAdmin([...printed.split(' '), '--yes']);
    // Finishing a replace would remove the newer messages, which a merge must keep.
    const choice = command === 'merge' ? 'roll-back' : 'finish';
    await this.runAsOwner(followsKill, [
      'restore',
      '--resolve',
      choice,
      '--yes',
      ...names.flatMap((name) => ['--confirm', name]),
    ]);
    // A confirmed rollback returns the messages from before the kill, and removes those since. Their number depends only on time.
    if (followsKill && this.situation.earlier === 'a killed replace')
      for (const stream of this.streams)
        if (names.includes(stream.name)) stream.waiveNewMessages(choice === 'finish' ? undefined : 'meanwhile');
    return { label, names, codes: [code, (await site.runInSurroundings(buildArgs(true))).code] };
  }

  /** Runs the tool as the user who starts and resolves an operation. The role of a plain restore allows no earlier replace. */
  private async runAsOwner(isKilledRun: boolean, args: string[], disturbance?: Disturbance): Promise<ToolRun> {
    const { command, earlier } = this.situation;
    const needsAdmin = isKilledRun && earlier === 'a killed replace' && command === 'restore';
    return await (needsAdmin
      ? this.site.runAsAdmin(args, disturbance)
      : this.site.runInSurroundings(args, disturbance));
  }

  private buildCommandLine(command: Situation['command']): string[] {
    const continues = command === 'replace' && this.situation.sequences === 'continued sequences';
    return [...commandLines[command], ...(continues ? ['--next-sequence', 'auto'] : [])];
  }

  /** Creates the streams with finished work and their backlogs, and backs them up. */
  private async createHistory(backup: string[]): Promise<void> {
    const { nc, situation, streams } = this;
    await settle(() => requestApi(nc, `STREAM.CREATE.${originName}`, buildOriginConfig(situation.replicas)));
    if (/restart|recreated/.test(situation.surroundings)) await this.declareBystander();
    const subscriptions = await inParallel(streams, 8, async (stream) => {
      const { consumers, backlog } = stream.shape;
      await stream.declare();
      const subscription = consumers.endsWith('an ephemeral') ? await stream.subscribeEphemeral() : undefined;
      await stream.publish('done', 1);
      await stream.awaitBacklog();
      assert.deepEqual(await stream.drain(), []);
      if (backlog === 'a backlog') await stream.publish('waiting', consumers === 'a hundred' ? 3 : 10);
      await stream.awaitBacklog();
      return subscription;
    });
    assert.equal((await this.site.runAsAdmin(backup)).code, 0, 'The first backup has failed.');
    for (const subscription of subscriptions) subscription?.unsubscribe();
  }

  private async declareBystander(): Promise<void> {
    await settle(() => requestApi(this.nc, `STREAM.CREATE.${bystander.name}`, bystander));
  }

  /** Returns the streams of the killed run: one of each retention, if the account has a suitable one. */
  private chooseVictims(): UsedStream[] {
    const plain = this.streams.filter(({ shape }) => shape.role === 'stream' && shape.consumers !== 'an ephemeral');
    return Object.values(RetentionPolicy).flatMap((retention) => {
      const candidates = plain.filter(({ shape }) => shape.retention === retention);
      return candidates.length === 0 ? [] : this.random.pick(candidates);
    });
  }

  /** Does the damage that the command is meant to undo. */
  private async causeIncident(streams: UsedStream[]): Promise<void> {
    const { command } = this.situation;
    const isWipe = command === 'restore' || command === 'repair';
    const afterWipe = streams.map(() => this.random.pick(['missing', 'unused', 'used']));
    await inParallel(streams, 8, async (stream, index) => {
      const isFollower = stream.shape.role !== 'stream';
      if (isWipe) await stream.delete();
      if (command === 'merge') await stream.purge();
      const isDeclared = command === 'repair' && !isFollower && afterWipe[index] !== 'missing';
      if (isDeclared && stream.shape.consumers !== 'an ephemeral') await stream.declare();
      if (stream.shape.limit === 'a tight limit' && !this.hasOriginInBackup) await stream.publishUnwanted();
      if (isFollower && !this.hasOriginInBackup) await stream.publish('new', 2);
      else if (command === 'replace') await stream.publish('new', 2, 'removed');
      else if (command === 'merge') await stream.publish('new', 2);
      else if (isDeclared && stream.shape.consumers !== 'an ephemeral' && afterWipe[index] === 'used')
        await stream.publish('new', 2);
    });
    if (isWipe && this.hasOriginInBackup) await deleteStream(this.nc, originName);
  }

  /** Starts a replace or a restore of each stream, and kills it before and after the upload in turn. */
  private async killEarlierRun(victims: UsedStream[]): Promise<void> {
    const { command, earlier } = this.situation;
    const isReplace = earlier === 'a killed replace';
    const fate = ({ merge: 'owed', replace: 'removed', restore: 'optional', repair: 'optional' } as const)[command];
    const offset = this.random.intBelow(2);
    for (const [index, stream] of victims.entries()) {
      const killAtStep = (index + offset) % 2 === 0 ? killBeforeUpload : killAfterUpload;
      await (isReplace ? stream.publish('new', 2, fate) : stream.delete());
      const args = [...this.buildCommandLine(isReplace ? 'replace' : 'restore'), ...select([stream.name])];
      const { code } = await this.runAsOwner(true, args, killAtStep(stream.name));
      assert.ok(code !== 0, 'The earlier run has ended without the step at which it should be killed.');
    }
  }

  private chooseDisturbance(): Disturbance | undefined {
    // Both builds must be disturbed at the same stream, although they can upload in different orders.
    const request = matchUploadStart(
      this.random.pick(this.streams.filter(({ shape }) => shape.role === 'stream')).name,
    );
    const disturbances: Partial<Record<Situation['surroundings'], Disturbance['cause']>> = {
      'a restart during the run': async () => {
        await this.site.restartFirstServer();
        await this.declareBystander();
      },
      'a load balancer and a recreated stream': async () => {
        await deleteStream(this.nc, bystander.name);
        await this.declareBystander();
      },
    };
    const cause = disturbances[this.situation.surroundings];
    return cause && { request, cause };
  }

  /** Runs `body` while the situation's publishers write to every stream that has subjects. */
  private async withPublishers<T>(body: () => Promise<T>): Promise<T> {
    let isRunning = this.situation.publishers === 'running publishers';
    const publishers = this.streams
      .filter(({ shape }) => shape.role === 'stream')
      .map(async (stream) => {
        while (isRunning) await Promise.all([stream.tryToPublish(), delay(250)]);
      });
    try {
      return await body();
    } finally {
      isRunning = false;
      await Promise.all(publishers);
    }
  }
}

function toName({ name }: UsedStream): string {
  return name;
}

function select(names: readonly string[]): string[] {
  return ['--yes', ...names.flatMap((name) => ['--stream', name, '--confirm', name])];
}

function killBeforeUpload(stream: string): Disturbance {
  return {
    request: matchUploadStart(stream),
    // The relay closes the connection before it forwards the request.
    cause: async (tool) => {
      tool.kill('SIGKILL');
      await once(tool, 'close');
      await delay(100);
    },
  };
}

function killAfterUpload(stream: string): Disturbance {
  return {
    request: matchUploadEnd(stream),
    // The connection stays open until the server has loaded the stream.
    cause: (tool) => {
      tool.kill('SIGSTOP');
      setTimeout(() => tool.kill('SIGKILL'), 1000);
    },
  };
}

/** Matches the request that starts an upload. A plan's probe of that permission has no state. */
function matchUploadStart(stream: string): RegExp {
  return new RegExp(`^H?PUB \\S+\\.STREAM\\.RESTORE\\.${stream} (?=.*\\r\\n.*"state")`, 'm');
}

/** Matches the empty chunk that ends an upload. A plan's probe has hyphens in place of the server's token. */
function matchUploadEnd(stream: string): RegExp {
  return new RegExp(`^H?PUB \\S+\\.SNAPSHOT\\.RESTORE\\.${stream}\\.\\w+ \\S+ 0\\r`, 'm');
}
