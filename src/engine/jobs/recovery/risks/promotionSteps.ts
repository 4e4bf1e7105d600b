import { serverRules } from '../../../nats/api/serverRules';
import type { GuidedStep, SeenMirror } from '../../../results/recoveryResults';
import { countOf } from '../../../util/text/format';
import { isFullMirror } from './buildObservedStreams';

/**
 * Returns the ordered steps for promoting a mirror to replace its origin.
 *
 * @param as Name of the resulting stream: the origin's name for a copy, or the mirror's own name for promotion in
 * place.
 */
export function buildPromotionSteps(mirror: SeenMirror, as: string): GuidedStep[] {
  const { name, origin, originIs } = mirror;
  if (originIs === 'there')
    return [{ text: `Keep using ${origin}. It is not lost, and ${name} continues to mirror it.` }];
  return [
    ...buildPreparationSteps(mirror),
    as === name ? buildPromoteInPlaceStep(mirror) : buildCopyStep(mirror, as),
    buildConfigurationStep(mirror, as),
    ...(as === name ? buildDependentStreamSteps(mirror) : []),
    {
      text: `Resume publishing, and back up ${as}.`,
      why: 'A mirror is not a backup, and there is now one fewer copy of the data.',
      command: { id: 'backupStream', options: { streams: [as] } },
    },
  ];
}

function buildPreparationSteps({ name, origin, originIs, lag, mirror }: SeenMirror): GuidedStep[] {
  const unmirroredText =
    lag === 0 ? 'any messages that it had not yet mirrored' : `at least ${countOf(lag, 'message')}`;
  const missingText = isFullMirror(mirror)
    ? unmirroredText
    : `the messages that its configuration excludes, and ${unmirroredText}`;
  if (originIs === 'elsewhere') {
    return [
      {
        text: `Make sure that no client publishes to the original ${origin}, even after its servers come back online.`,
        why:
          'If the servers are connected, both streams would store each message, with different sequence numbers. ' +
          `${name} is missing ${missingText}.`,
      },
    ];
  }
  if (originIs === 'gone') return [];
  if (originIs === 'reset') {
    const why = `${origin} started again without messages that ${name} has. Its new messages will exist only in its safety backup.`;
    return [{ text: `Stop the publishers of ${origin}.`, why }];
  }
  return [
    {
      text: `If the disks are intact, start the servers of ${origin} and skip the remaining steps.`,
      why:
        `${name} is missing ${missingText}. Once ${origin} is deleted, its servers delete their data for it ` +
        'when they come back online.',
    },
  ];
}

function buildCopyStep({ name, origin, originIs }: SeenMirror, as: string): GuidedStep {
  const mirrorsNote = originIs === 'elsewhere' ? '' : ', and so do the mirrors of that stream';
  return {
    text: `Copy ${name} as ${as}.`,
    why: `Clients that use ${origin} keep working${mirrorsNote}. The copy takes as long as a backup and a restore.`,
    command: { id: 'promoteMirror', options: { stream: name, as } },
  };
}

function buildPromoteInPlaceStep({ name, origin, serverVersion }: SeenMirror): GuidedStep {
  const switchNote = name === origin ? '' : ` Clients that use ${origin} must switch to ${name}.`;
  const why = serverRules(serverVersion).supportsMirrorPromotion
    ? `This is immediate, regardless of the stream's size.${switchNote} ` +
      'A message that is resent now is stored again, even if it has the same message ID.'
    : `nats-server ${serverVersion} cannot promote a mirror in place, so the mirror is backed up, verified, deleted, ` +
      'and restored as a regular stream.';
  return {
    text: `Promote ${name} to a regular stream with the subjects of ${name === origin ? 'its origin' : origin}.`,
    why,
    command: { id: 'promoteMirror', options: { stream: name, as: name } },
  };
}

/**
 * Returns the step that restores consumers and limits. The origin's configuration files apply only to a copy with the
 * origin's name.
 */
function buildConfigurationStep({ origin, originIs }: SeenMirror, as: string): GuidedStep {
  const why =
    `${as} has the mirror's consumers and limits. A consumer that is created from its configuration starts where its deliver policy says, ` +
    `by default at the first message. If a backup of ${origin} has its position, restore the consumer from that backup first.`;
  if (as !== origin || originIs === 'elsewhere') {
    const locationNote = originIs === 'elsewhere' ? ' in its original location' : '';
    return { text: `Give ${as} the consumers and the limits that ${origin} had${locationNote}.`, why };
  }
  return {
    text: `Restore the consumers and limits of ${as} from its configuration files or a backup.`,
    why,
    command: { id: 'restoreConfiguration', options: { streams: [as], updateStreams: true } },
  };
}

function buildDependentStreamSteps({ name, origin, originIs, lastSeq }: SeenMirror): GuidedStep[] {
  if (originIs === 'elsewhere' || name === origin) return [];
  const nextSequence = BigInt(lastSeq) + 1n;
  return [
    {
      text: `Update the other streams that read from ${origin} to read from ${name}.`,
      why:
        `They wait for ${origin} without reporting an error. In streams that source from it, change the source and ` +
        `set opt_start_seq to ${nextSequence}. Delete and recreate other mirrors.`,
    },
  ];
}

/**
 * Returns the ordered steps for failing back to the origin's name and location once servers are available.
 *
 * @param mirror The mirror as it was before the promotion.
 * @param as Name under which it was promoted.
 */
export function buildFailbackSteps(mirror: SeenMirror, as: string): GuidedStep[] {
  const { name, origin, originIs } = mirror;
  if (originIs !== 'elsewhere' && as === origin) {
    return [
      {
        text: `No action is needed: ${origin} exists under its original name, and ${name} mirrors it again.`,
        why:
          `Servers that come back online delete their old data for it. If necessary, give ${origin} more replicas ` +
          'or a different placement. Both can lose messages of an interest stream, so follow the warnings of the plan.',
      },
    ];
  }
  const copyBackSteps =
    originIs === 'elsewhere' ? buildRemoteFailbackSteps(mirror, as) : buildLocalFailbackSteps(mirror);
  const recreateMirrorStep: GuidedStep = {
    text: `Make ${name} a mirror of ${origin} again.`,
    ...(originIs === 'elsewhere' ? { between: 'fromOrigin' as const } : {}),
    why:
      `A configuration update cannot turn a stream into a mirror. The stream is backed up, verified, deleted, and restored from ${origin}, ` +
      'so that it does not have to mirror every message again.',
    command: {
      id: 'copyStream',
      options: {
        streams: [origin],
        renameTo: name,
        existing: 'replace',
        config: { subjects: null, mirror: mirror.mirror },
      },
    },
  };
  const deleteCopyStep: GuidedStep = { text: `Delete ${as} in this context. ${name} mirrors ${origin} as before.` };
  return [...copyBackSteps, as === name ? recreateMirrorStep : deleteCopyStep];
}

/** Returns the failback steps within one account. The promoted mirror must release the subjects first. */
function buildLocalFailbackSteps({ name, origin, subjects }: SeenMirror): GuidedStep[] {
  return [
    {
      text: `Remove the subjects from ${name}.`,
      why: `Publishers get errors from this step until ${origin} exists, so choose a time with little traffic.`,
      command: { id: 'changeStreams', options: { streams: [name], change: { subjects: [name] } } },
    },
    {
      text: `Copy ${name} as ${origin}.`,
      why: 'The copy includes the consumers, with their positions at that time.',
      command: {
        id: 'copyStream',
        options: { streams: [name], renameTo: origin, ...(subjects.length === 0 ? {} : { config: { subjects } }) },
      },
    },
  ];
}

function buildRemoteFailbackSteps({ origin }: SeenMirror, as: string): GuidedStep[] {
  return [
    {
      text: `Stop all clients that publish to ${origin}, in both locations.`,
      why: 'Messages published during the copy would be in only one of the two streams.',
    },
    {
      text: `Copy ${as} to the context of ${origin}, replacing the existing stream.`,
      why: 'The existing stream is backed up first. Messages that were never mirrored will exist only in that safety backup.',
      command: {
        id: 'copyStream',
        options: { streams: [as], renameTo: origin, existing: 'replace' },
      },
      between: 'toOrigin',
    },
    { text: `Switch publishers and clients back to the servers of ${origin}.` },
  ];
}
