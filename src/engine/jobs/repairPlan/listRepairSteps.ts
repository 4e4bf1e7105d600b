import { basename } from 'node:path';
import type { NextStep } from '../../nextStep';
import type { StreamRepair, VerifiedBackup } from '../../results/recoveryResults';
import { bucketOf } from '../../util/bucketNames';
import { isMqttStream, mqttStreams } from './decideMqttRepair';

const maxPartialLossSteps = 5;

/** Returns the ways to repair one stream, whether or not the plan does so by default. */
export function listRepairSteps({ name, actionIfNamed, reason, backup, configuration }: StreamRepair): NextStep[] {
  if (reason === 'mqtt') {
    const goal = 'take all MQTT sessions back to the backup, which moves the newer ones to a safety backup';
    return [{ kind: 'repair', streams: [mqttStreams], existing: 'replace', goal }];
  }
  if (configuration !== undefined)
    return [
      { kind: 'applyConfiguration', source: configuration, streams: [name], goal: `create ${name} without messages` },
    ];
  if (actionIfNamed === 'replace') return [{ kind: 'repair', streams: [name], existing: 'replace' }];
  // Once the other losses are repaired, the purge no longer counts as a loss, and a repair would only compare the stream.
  if (reason === 'expectedReset' && actionIfNamed === 'merge' && backup !== undefined) {
    const goal = `undo the expected purge of ${name}`;
    return [{ kind: 'restore', source: backup.directory, streams: [name], existing: 'merge', goal }];
  }
  if (actionIfNamed !== 'none') return [{ kind: 'repair', streams: [name] }];
  if (reason === 'unresponsive') return [{ kind: 'assess' }];
  return backup === undefined || reason === 'intact' ? [] : listAlternativesToMerge(name, backup);
}

/** Returns the choices for a stream that cannot be merged. The first removes no message. */
export function listAlternativesToMerge(stream: string, { directory }: VerifiedBackup): NextStep[] {
  const restore = { kind: 'restore' as const, source: directory, streams: [stream] };
  return [
    {
      ...restore,
      renameTo: `${stream}_restored`,
      needsSubjects: bucketOf(stream) === undefined,
      goal: `restore a copy of ${stream} under a new name`,
    },
    { ...restore, existing: 'replace', goal: `replace ${stream}, which moves its current messages to a safety backup` },
  ];
}

/** Returns a merge, or else a copy, for each offered backup that has further messages. An MQTT stream gets neither. */
export function listOfferSteps({ name, offers, isUnmergeable }: StreamRepair): NextStep[] {
  if (isMqttStream(name)) return [];
  return offers
    .filter(({ kind }) => kind !== 'regular')
    .flatMap(({ backup }): NextStep[] => {
      if (isUnmergeable) return listAlternativesToMerge(name, backup).slice(0, 1);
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
    goal: `repair ${stream}, unless its messages were removed on purpose`,
  }));
}
