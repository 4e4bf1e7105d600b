import type {
  RecoveryPeer,
  RecoveryPicture,
  SeenStream,
  StreamRepair,
  VerifiedBackup,
} from '../../../../src/engine/results/recoveryResults';

/** The placement details of a server report, for an empty server without limits. */
export const idleServer = {
  storage: { used: 0, reserved: 0, limit: 0 },
  memory: { used: 0, reserved: 0, limit: 0 },
  haAssets: { used: 0 },
  accountCount: 1,
};

export const noon = '2026-12-01T12:00:00.5Z';
export const sampleBackup: VerifiedBackup = {
  directory: '/backups/set',
  startedAt: noon,
  takenAt: noon,
  messages: 10,
  firstSeq: '1',
  lastSeq: '10',
  lastTime: noon,
  replicas: 1,
};
export const sampleStreamState = {
  messages: 10,
  bytes: 500,
  firstSeq: '1',
  lastSeq: '10',
  firstTime: '2026-12-01T11:00:00Z',
};

/**
 * Parses a peer list such as `n1 n2? n3-`, in which `?` means lagging and `-` means offline. The first current peer is
 * the leader.
 */
export function parsePeers(text: string): RecoveryPeer[] {
  return text
    .split(' ')
    .filter(Boolean)
    .map((word) => {
      const state = word.endsWith('-') ? 'offline' : word.endsWith('?') ? 'lagging' : 'current';
      return { server: word.replace(/[-?]$/, ''), state };
    });
}

export function createStream(peers: string, overrides: Partial<SeenStream> = {}): SeenStream {
  const parsedPeers = parsePeers(peers);
  const leader = parsedPeers.find(({ state }) => state === 'current')?.server;
  return {
    name: 'S',
    replicas: parsedPeers.length,
    peers: parsedPeers,
    mirrors: [],
    sourcedBy: [],
    ...(leader === undefined ? {} : { leader, holds: sampleStreamState }),
    ...overrides,
  };
}

/** Builds the state of a cluster with these servers, as seen with a system account. */
export function createTopology(servers: string, overrides: Partial<RecoveryPicture> = {}): RecoveryPicture {
  const peers = parsePeers(servers);
  const { serverVersion = '2.15.2', allServers = true } = overrides;
  const details = allServers ? { version: serverVersion, tags: [] } : {};
  return {
    context: 'test',
    at: noon,
    serverVersion,
    clustered: true,
    quorumOfMeta: { held: true, size: peers.length, needed: Math.floor(peers.length / 2) + 1, peers },
    servers: peers.map(({ server, state }) => ({ name: server, online: state !== 'offline', ...details })),
    allServers: true,
    notKnown: [],
    ...overrides,
  };
}

/** Returns the plan for a lost stream. Without a backup, it has no action. */
export function createRepair(name: string, backup?: VerifiedBackup, fields: Partial<StreamRepair> = {}): StreamRepair {
  const action = backup === undefined ? 'none' : 'restore';
  const loss = { reason: 'it no longer exists', seenAt: '2026-12-03T12:00:00Z', isOld: false, count: 1 };
  const remedy = {
    action,
    actionIfNamed: action,
    reason: backup ? 'missing' : 'noBackup',
    why: 'It is lost.',
  } as const;
  return { name, ...remedy, ...(backup && { backup }), loss, cautions: [], offers: [], ...fields };
}
