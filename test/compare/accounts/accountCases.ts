import { SeededRandom } from '../../support/mutation/seededRandom';
import { hasArchiveV2, newestV1Version, newestVersion } from '../../support/servers/tools';
import type { ComparedCase } from '../compareCase';
import { coverPairs, type Combination } from '../coverPairs';
import { knownRaces } from '../knownRaces';
import { findAccountRegressions, listSharedFaults, type AccountOutcome } from './judgeAccount';
import { runSituation } from './runSituation';
import { chooseShapes, type StreamShape } from './streamShapes';

const dimensions = {
  version: [newestV1Version, newestVersion],
  command: ['restore', 'replace', 'merge', 'repair'],
  surroundings: [
    'no obstacle',
    'the documented role',
    'that role for named streams',
    'a leaf node that forwards only that role',
    'a leaf node that withholds a request',
    'just enough streams',
    'just enough storage',
    'just enough max_ha_assets',
    'a restart during the run',
    'a load balancer and a recreated stream',
  ],
  earlier: ['no killed run', 'a killed replace', 'a killed restore'],
  origin: ['the origin in the backup', 'a surviving origin'],
  publishers: ['stopped publishers', 'running publishers'],
  sequences: ['reused sequences', 'continued sequences'],
  afterward: ['new leaders', 'a crash'],
} as const;

const changeRequests = ['STREAM.CREATE', 'STREAM.UPDATE', 'STREAM.DELETE', 'STREAM.SNAPSHOT', 'STREAM.RESTORE'];

export interface Situation extends Combination<typeof dimensions> {
  /** With more than one, the servers are a cluster. */
  replicas: number;
  shapes: StreamShape[];
  /** The request that a leaf node does not forward, although the command's role has it. */
  withheld: string | undefined;
  /** Seed of the remaining choices, such as the step at which a run is killed. */
  seed: number;
}

/** Returns the cases in which a command returns a backup to an account. */
export function listAccountCases(replicas: number, seed: number): ComparedCase<AccountOutcome>[] {
  const random = new SeededRandom(seed * 10 + replicas);
  const isPossible = ({ command, surroundings, publishers, earlier }: Combination<typeof dimensions>) =>
    (replicas > 1 || !/max_ha_assets|load balancer/.test(surroundings)) &&
    (earlier === 'no killed run' || !surroundings.includes('withholds')) &&
    // A replace removes the messages from before its pause, so none of them is owed.
    (command !== 'replace' || publishers === 'stopped publishers');
  return coverPairs(dimensions, random, isPossible).map((combination) => {
    const { version, surroundings } = combination;
    const keepsMemory = replicas > 1 || surroundings !== 'a restart during the run';
    const shapes = chooseShapes(random, {
      hasMemoryStreams: hasArchiveV2(version) && keepsMemory,
      hasMemoryConsumers: keepsMemory,
      needsSizeLimit: surroundings === 'just enough storage',
      isStandalone: replicas === 1,
      // In a cluster, a hundred consumers cost as much as the rest of the account.
      hasHundredConsumers: replicas === 1 || random.oneIn(8),
    });
    const withheld = surroundings.includes('withholds') ? random.pick(changeRequests) : undefined;
    const situation = { ...combination, replicas, shapes, withheld, seed: random.intBelow(2 ** 31) };
    // 0.9.0 retries this request as an outage for each stream, so a whole account would take twenty minutes.
    if (withheld === 'STREAM.RESTORE') {
      situation.origin = 'a surviving origin';
      situation.shapes = [{ ...shapes[0]!, role: 'stream', consumers: 'a durable', backlog: 'a backlog' }];
    }
    const title = Object.values({ ...combination, origin: situation.origin })
      .join(', ')
      .replace('a request', withheld ?? '');
    const races = knownRaces.filter(
      (race) => race.versions.includes(version) && replicas > 1 && race.title.test(title),
    );
    return {
      title,
      run: (tool) => runSituation(situation, tool),
      findRegressions: (current, released) => findAccountRegressions(current, released, races),
      listSharedFaults: (current, released) => listSharedFaults(current, released, races),
    };
  });
}
