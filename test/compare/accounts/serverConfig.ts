import { StorageType } from 'nats';
import { documentedRoles, documentedSubscriptions, publishSubjectsOf } from '../../support/servers/documentedRoles';
import type { NatsServer } from '../../support/servers/natsServer';
import type { Situation } from './accountCases';
import { listConsumerConfigs, maxBytes, originName } from './streamShapes';

export const hubDomain = 'hub';

/** Returns the configuration of each server. Clients without credentials may do anything. */
export function buildServerConfig(situation: Situation): string {
  const users = [
    { user: 'admin', password: 'secret' },
    { user: 'operator', password: 'secret', permissions: buildPermissions(situation) },
  ];
  const lines = [
    `accounts { APP { jetstream: ${JSON.stringify(buildAccountLimits(situation))}, users: ${JSON.stringify(users)} } }`,
    'no_auth_user: admin',
    // On a busy machine, a client can need more than the default of 2 seconds to log in.
    'authorization { timeout: 60 }',
  ];
  if (hasLeafNode(situation)) lines.push('leafnodes { listen: "127.0.0.1:-1" }');
  return lines.join('\n');
}

export function hasLeafNode({ surroundings }: Situation): boolean {
  return surroundings.startsWith('a leaf node');
}

/** Returns the number of Raft groups that the account needs on each server, if the cluster is limited to that. */
export function findMaxHaAssets({ surroundings, shapes }: Situation): number | undefined {
  if (surroundings !== 'just enough max_ha_assets') return undefined;
  const ephemerals = shapes.filter((shape) => shape.consumers.endsWith('an ephemeral')).length;
  const consumers = shapes.flatMap(listConsumerConfigs).length + ephemerals;
  // The two others are the origin and the cluster's metadata.
  return shapes.length + consumers + 2;
}

/** Returns the configuration of a leaf node that forwards at most those requests which the command's role needs. */
export function buildLeafConfig(situation: Situation, hub: NatsServer): string {
  const toVerb = (subject: string) => subject.replace(/(\.[*>])+$/, '');
  const needed = new Set(listRoleSubjects(situation).map(toVerb));
  needed.delete(`$JS.API.${situation.withheld}`);
  const denied = [...new Set(documentedRoles.flatMap(publishSubjectsOf))]
    .filter((subject) => !needed.has(toVerb(subject)))
    .map((subject) => subject.replace('$JS.API', `$JS.${hubDomain}.API`));
  const address = /leafnode connections on (\S+)/.exec(hub.log())?.[1];
  return `leafnodes { remotes: ${JSON.stringify([{ url: `nats-leaf://admin:secret@${address}`, deny_exports: denied }])} }`;
}

function listRoleSubjects({ command }: Situation): string[] {
  return publishSubjectsOf(command === 'restore' ? 'Restore' : 'Replace');
}

function buildPermissions(situation: Situation): object | undefined {
  const subjects = listRoleSubjects(situation);
  const subscribe = documentedSubscriptions;
  if (situation.surroundings === 'the documented role') return { publish: subjects, subscribe };
  if (situation.surroundings !== 'that role for named streams') return undefined;
  const names = [originName, ...situation.shapes.map(({ name }) => name)];
  const withName = (subject: string, name: string) =>
    subject.replace(/\*|(>)/, (_, rest) => (rest ? `${name}.>` : name));
  return { publish: [...new Set(subjects.flatMap((each) => names.map((name) => withName(each, name))))], subscribe };
}

function buildAccountLimits({ surroundings, shapes, replicas }: Situation): object {
  if (surroundings === 'just enough streams') return { max_streams: shapes.length + 1 };
  if (surroundings !== 'just enough storage') return {};
  const inMemory = shapes.filter(({ storage }) => storage === StorageType.Memory).length;
  return { max_mem: inMemory * maxBytes * replicas, max_file: (shapes.length + 1 - inMemory) * maxBytes * replicas };
}
