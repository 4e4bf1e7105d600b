import { serverRules } from '../../nats/api/serverRules';
import type { GuidedStep, RecoveryReport, SeenMirror, StreamRecovery } from '../../recoveryResults';
import { isOffline } from './conditions';
import { isWhole } from './seenStreams';
import { countOf } from '../../util/countOf';

/**
 * Returns a reachable mirror of a lost stream, with enough detail to build the steps. Uses only the report and sends no
 * requests.
 */
export function mirrorInReport(
  { name: origin, mirrors }: Pick<StreamRecovery, 'name' | 'mirrors'>,
  { streams, serverVersion }: Pick<RecoveryReport, 'streams' | 'serverVersion'>,
): SeenMirror | undefined {
  const found = streams.find(
    ({ name, holds, peers }) => mirrors.includes(name) && holds !== undefined && !peers.every(isOffline),
  );
  if (found?.holds === undefined) return undefined;
  return {
    name: found.name,
    serverVersion,
    origin,
    originIs: 'lost',
    lag: 0,
    lastSeq: found.holds.lastSeq,
    mirror: { name: origin },
    isDirect: false,
    subjects: [],
    subjectsAreKnown: false,
  };
}

/**
 * Returns the ordered steps for promoting a mirror to replace its origin.
 *
 * @param as Name of the resulting stream: the origin's name for a copy, or the mirror's own name for promotion in
 * place.
 */
export function promotionSteps(mirror: SeenMirror, as: string): GuidedStep[] {
  const { name, origin, originIs } = mirror;
  if (originIs === 'there')
    return [{ text: `Work on with ${origin}: it is not lost, and ${name} goes on mirroring it.` }];
  return [
    ...beforehand(mirror),
    as === name ? itself(mirror) : copied(mirror, as),
    configured(mirror, as),
    ...(as === name ? otherReaders(mirror) : []),
    {
      text: `Let publishers go on, and back ${as} up.`,
      why: 'A mirror was no backup, and now there is one copy less.',
      command: { id: 'backupStream', options: { streams: [as] } },
    },
  ];
}

function beforehand({ name, origin, originIs, lag, mirror }: SeenMirror): GuidedStep[] {
  const unread = lag === 0 ? 'what it had not read yet' : `${countOf(lag, 'message')} or more`;
  const lacks = isWhole(mirror) ? unread : `all that it was told to leave out, and ${unread}`;
  if (originIs === 'elsewhere') {
    return [
      {
        text: `See to it that nobody publishes to ${origin} where it was, also when its servers come back.`,
        why: `Where the servers are linked, each message would go into both, under other sequences. ${name} lacks ${lacks}.`,
      },
    ];
  }
  if (originIs === 'gone') return [];
  return [
    {
      text: `Start the servers of ${origin} if their disks are left, and stop here.`,
      why: `${name} lacks ${lacks}. Once ${origin} is given up, its servers delete what they have when they come back.`,
    },
  ];
}

function copied({ name, origin, originIs, serverVersion }: SeenMirror, as: string): GuidedStep {
  const others = originIs === 'elsewhere' ? '' : ', and so do its mirrors';
  const copiesAgain = originIs !== 'elsewhere' && serverRules(serverVersion).sourcesAreKnownByAge;
  const again = copiesAgain ? ' Sourcing streams copy all of it again, unless you do first what the plan says.' : '';
  return {
    text: `Copy ${name} as ${as}.`,
    why: `Clients that name ${origin} go on${others}. It takes as long as a backup and a restore.${again}`,
    command: { id: 'promoteMirror', options: { stream: name, as } },
  };
}

function itself({ name, origin, serverVersion }: SeenMirror): GuidedStep {
  const names = name === origin ? '' : ` Clients that name ${origin} have to name ${name}.`;
  const why = serverRules(serverVersion).mirrorsBecomeStreams
    ? `At once, whatever its size.${names} What is sent a second time now is stored again, whatever its message id.`
    : `nats-server ${serverVersion} cannot change a mirror: it is backed up and verified, deleted, and restored as a stream.`;
  return {
    text: `Make ${name} a stream of its own, with the subjects of ${name === origin ? 'its origin' : origin}.`,
    why,
    command: { id: 'promoteMirror', options: { stream: name, as: name } },
  };
}

/**
 * Returns the step that restores consumers and limits. The origin's configuration files apply only to a copy with the
 * origin's name.
 */
function configured({ origin, originIs }: SeenMirror, as: string): GuidedStep {
  const why = `It has those of the mirror. How far the consumers of ${origin} had read is lost: look where they begin.`;
  if (as !== origin || originIs === 'elsewhere') {
    const there = originIs === 'elsewhere' ? ' where it was' : '';
    return { text: `Give ${as} the consumers and the limits that ${origin} had${there}.`, why };
  }
  return {
    text: `Give ${as} its consumers and limits, from its configuration files or a backup.`,
    why,
    command: { id: 'restoreConfiguration', options: { streams: [as], updateStreams: true } },
  };
}

function otherReaders({ name, origin, originIs, lastSeq }: SeenMirror): GuidedStep[] {
  if (originIs === 'elsewhere' || name === origin) return [];
  const next = BigInt(lastSeq) + 1n;
  return [
    {
      text: `Have other streams that read ${origin} read ${name}.`,
      why: `They wait for ${origin} without an error. In sourcing streams change the source, with opt_start_seq ${next}; other mirrors are deleted and made anew.`,
    },
  ];
}

/**
 * Returns the ordered steps for failing back to the origin's name and location once servers are available.
 *
 * @param mirror The mirror as it was before the promotion.
 * @param as Name under which it was promoted.
 */
export function failBackSteps(mirror: SeenMirror, as: string): GuidedStep[] {
  const { name, origin, originIs } = mirror;
  if (originIs !== 'elsewhere' && as === origin) {
    return [
      {
        text: `Nothing: ${origin} is there under its name, and ${name} mirrors it again.`,
        why: `Servers that come back delete what they had of it. Give ${origin} more replicas, or another placement, if it needs them.`,
      },
    ];
  }
  const back = originIs === 'elsewhere' ? fromElsewhere(mirror, as) : inAccount(mirror);
  const mirrorAgain: GuidedStep = {
    text: `Make ${name} a mirror of ${origin} again.`,
    ...(originIs === 'elsewhere' ? { between: 'fromOrigin' as const } : {}),
    why: `No update does that. It is backed up and verified, deleted, and restored from ${origin}, so that it need not read all of it anew.`,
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
  const removed: GuidedStep = { text: `Delete ${as} here. ${name} mirrors ${origin} as before.` };
  return [...back, as === name ? mirrorAgain : removed];
}

/** Returns the failback steps within one account. The promoted mirror must release the subjects first. */
function inAccount({ name, origin, subjects }: SeenMirror): GuidedStep[] {
  return [
    {
      text: `Take the subjects from ${name}.`,
      why: `Publishers get an error from here on, until ${origin} is there: choose a quiet hour.`,
      command: { id: 'changeStreams', options: { streams: [name], change: { subjects: [name] } } },
    },
    {
      text: `Copy ${name} as ${origin}.`,
      why: 'With its consumers, where they are by then.',
      command: {
        id: 'copyStream',
        options: { streams: [name], renameTo: origin, ...(subjects.length === 0 ? {} : { config: { subjects } }) },
      },
    },
  ];
}

function fromElsewhere({ origin }: SeenMirror, as: string): GuidedStep[] {
  return [
    {
      text: `Stop all who publish to ${origin}, here and there.`,
      why: 'What comes while it is copied would be in one of the two only.',
    },
    {
      text: `Copy ${as} into the context of ${origin}, in the place of what is there.`,
      why: `What is there is backed up first: messages that never came here are in that backup alone.`,
      command: { id: 'copyStream', options: { streams: [as], renameTo: origin, existing: 'replace' } },
      between: 'toOrigin',
    },
    { text: `Send publishers and clients back to the servers of ${origin}.` },
  ];
}
