import { basename } from 'node:path';
import type { NextStep } from '../../nextStep';
import type { FollowerRepair, StreamRepair, VerifiedBackup } from '../../results/recoveryResults';
import { bucketOf } from '../../util/bucketNames';
import { joinFirstNames } from '../../util/text/format';
import { isMqttStream, mqttStreams } from './decideMqttRepair';

const maxPartialLossSteps = 5;

/** Returns the ways to repair one stream, whether or not the plan does so by default. */
export function listRepairSteps(repair: StreamRepair): NextStep[] {
  const { name, actionIfNamed, reason, backup, configuration, overlap, withoutSubjects } = repair;
  if (reason === 'mqtt') {
    const goal = 'take all MQTT sessions back to the backup, which moves the newer ones to a safety backup';
    return [{ kind: 'repair', streams: [mqttStreams], existing: 'replace', goal }];
  }
  if (configuration !== undefined) return [createEmptyStreamStep(name, configuration)];
  if (actionIfNamed === 'replace') return [{ kind: 'repair', streams: [name], existing: 'replace' }];
  // Once the other losses are repaired, the purge no longer counts as a loss, and a repair would only compare the stream.
  if (reason === 'expectedReset' && actionIfNamed === 'merge' && backup !== undefined) {
    const goal = `undo the expected purge of ${name}`;
    return [{ kind: 'restore', source: backup.directory, streams: [name], existing: 'merge', goal }];
  }
  if (actionIfNamed !== 'none' && overlap !== 'certain') return [{ kind: 'repair', streams: [name] }];
  if (reason === 'unresponsive') return [{ kind: 'assess' }];
  return backup === undefined || reason === 'intact' ? [] : listAlternativesToMerge(name, backup, !withoutSubjects);
}

/** Returns the steps that repair lost streams despite a mismatch. Naming a deleted stream would bring that back too. */
export function listMismatchSteps(repairs: readonly StreamRepair[]): NextStep[] {
  const lost = repairs.filter(
    ({ loss, isRecreated, backup, mismatch }) => (loss ?? isRecreated) && backup && !mismatch?.isOtherDomain,
  );
  const repairable = lost.filter(({ actionIfNamed, overlap }) => actionIfNamed !== 'none' && overlap !== 'certain');
  const overlapping = lost.filter(({ overlap }) => overlap === 'certain').flatMap(listRepairSteps);
  const alternatives = lost.filter(({ actionIfNamed }) => actionIfNamed === 'none').flatMap(listRepairSteps);
  if (repairable.length === 0) return [...overlapping, ...alternatives];
  const streams = repairable.map(({ name }) => name);
  const step: NextStep = {
    kind: 'repair',
    streams,
    goal: `repair ${joinFirstNames(streams, 3)} on this server anyway`,
  };
  // On a server that may be the wrong one, a doubt is no reason to advise a replace.
  const doubtful = repairable.flatMap(({ name, overlap, mismatch }) =>
    overlap && mismatch?.kind === 'otherStream' ? name : [],
  );
  const goal = `replace ${joinFirstNames(doubtful, 3)} after a safety backup, if the merge cannot order the messages of both servers`;
  // An origin must be replaced before its followers are restored.
  return [
    ...overlapping,
    repairable.some(({ actionIfNamed }) => actionIfNamed === 'replace') ? { ...step, existing: 'replace' } : step,
    ...(doubtful.length > 0 ? [{ ...step, streams: doubtful, existing: 'replace' as const, goal }] : []),
    ...alternatives,
  ];
}

/** Returns the choices for a stream that cannot be merged. The first removes no message. */
export function listAlternativesToMerge(stream: string, backup: VerifiedBackup, hasSubjects = true): NextStep[] {
  const goal = `replace ${stream}, which moves its current messages to a safety backup`;
  return [
    createCopyStep(stream, backup, hasSubjects),
    { kind: 'restore', source: backup.directory, streams: [stream], existing: 'replace', goal },
  ];
}

/** Returns the alternatives to a rejected repair of a stream that has `needsFileStorage`. */
export function listMemoryStreamSteps(repair: StreamRepair, backup: VerifiedBackup): NextStep[] {
  const { name, actionIfNamed, withoutSubjects } = repair;
  if (actionIfNamed === 'restore') return [createEmptyStreamStep(name, backup.directory)];
  return actionIfNamed === 'replaceEmpty' ? [] : [createCopyStep(name, backup, !withoutSubjects)];
}

function createEmptyStreamStep(stream: string, source: string): NextStep {
  return { kind: 'applyConfiguration', source, streams: [stream], goal: `create ${stream} without messages` };
}

/** Returns one step that replaces the used followers which can fetch their messages again, and a copy of each other one. */
export function listFollowerSteps(repairs: readonly FollowerRepair[]): NextStep[] {
  const streams = repairs.flatMap(({ name, usedFollower }) => (usedFollower?.isReplaceable ? name : []));
  const copies = repairs.flatMap(({ name, backup, usedFollower }) =>
    backup && usedFollower?.isReplaceable === false ? createCopyStep(name, backup, usedFollower.hasSubjects) : [],
  );
  const goal = `replace ${joinFirstNames(streams, 3)} after a safety backup`;
  return streams.length === 0 ? copies : [{ kind: 'repair', streams, existing: 'replace', goal }, ...copies];
}

function createCopyStep(stream: string, { directory }: VerifiedBackup, hasSubjects: boolean): NextStep {
  return {
    kind: 'restore',
    source: directory,
    streams: [stream],
    renameTo: `${stream}_restored`,
    needsSubjects: hasSubjects && bucketOf(stream) === undefined,
    goal: `restore a copy of ${stream} under a new name`,
  };
}

/** Returns a merge, or else a copy, for each offered backup that has further messages. An MQTT stream gets neither. */
export function listOfferSteps({ name, offers, isUnmergeable, withoutSubjects }: StreamRepair): NextStep[] {
  if (isMqttStream(name)) return [];
  return offers
    .filter(({ kind }) => kind !== 'regular')
    .flatMap(({ backup }): NextStep[] => {
      if (isUnmergeable) return [createCopyStep(name, backup, !withoutSubjects)];
      const goal = `add the messages of ${name} from ${basename(backup.directory)}`;
      return [{ kind: 'restore', source: backup.directory, streams: [name], existing: 'merge', goal }];
    });
}

/** Returns the step that accepts the open losses. The tool does that without a server, so a backup must have found them. */
export function listAcceptanceSteps(repairs: readonly StreamRepair[]): NextStep[] {
  const streams = repairs.flatMap(({ name, loss }) => (loss === undefined ? [] : name));
  const condition = repairs.some(({ loss }) => loss?.isUnrecorded) ? ', once the next backup has reported it' : '';
  return streams.length === 0 ? [] : [{ kind: 'acceptLoss', streams, goal: `accept the loss instead${condition}` }];
}

/** Returns the step that creates a deleted consumer. It gets a start sequence only if the server cannot position it otherwise. */
export function createConsumerStep(stream: string, consumer: string, source: string): NextStep {
  return { kind: 'restoreConsumer', stream, consumer, source, needsStartSequence: true };
}

/** Returns a repair for each of the first few streams with a partial loss. Each is a decision of its own. */
export function listPartialLossSteps(streams: readonly string[]): NextStep[] {
  return streams.slice(0, maxPartialLossSteps).map((stream) => ({
    kind: 'repair',
    streams: [stream],
    goal: `repair ${stream}, unless its messages were removed on purpose or you have already repaired it`,
  }));
}
