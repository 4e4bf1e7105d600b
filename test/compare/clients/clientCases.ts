import { newestV1Version, newestVersion } from '../../support/servers/tools';
import type { ComparedCase } from '../compareCase';
import { operations, runClients, type ClientOutcome, type ClientSituation } from './runClients';

/** Every operation on every kind of server. Each has all kinds of clients and of histories. */
export const clientSituations: ClientSituation[] = [newestV1Version, newestVersion].flatMap((version) => [
  ...(['a standalone server', 'a cluster'] as const).flatMap((servers) =>
    operations.map((operation) => ({ version, servers, operation })),
  ),
  { version, servers: 'a supercluster', operation: 'a replace' },
]);

/** Returns the cases in which applications use their streams after an operation, and a pipeline repeats it. */
export function listClientCases(): ComparedCase<ClientOutcome>[] {
  return clientSituations.map((situation) => ({
    title: Object.values(situation).join(', '),
    run: (tool) => runClients(situation, tool.file),
    findRegressions: ({ faults }, released) =>
      new Map([...faults].filter(([name]) => !released.some((each) => each.faults.has(name)))),
    listSharedFaults: ([current], released) =>
      [...(current?.faults ?? [])].flatMap(([name, detail]) =>
        released.some((each) => each.faults.has(name)) ? `${name}: ${detail}` : [],
      ),
  }));
}
