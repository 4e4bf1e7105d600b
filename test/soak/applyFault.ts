import { setTimeout as delay } from 'node:timers/promises';
import type { SlowDisk } from '../support/disk/slowDisk';
import type { EngineProcess } from '../support/engine/engineProcess';
import type { Relay } from '../support/servers/network/relay';
import { streamNameOnServer } from './fill';
import type { OtherClient } from './otherClient';
import type { Deployment } from './deployment';
import type { PlannedFault, Scenario } from './scenario';

/** The components that a fault can affect. */
export interface FaultTargets {
  scenario: Scenario;
  deployment: Deployment;
  relay: Relay;
  engine: EngineProcess;
  others: OtherClient;
  /** The backup destination disk, if it can be frozen. */
  disk: SlowDisk | undefined;
  /** Starts a second, concurrent run of the same operation. */
  startSecondRun: () => void;
}

/** Injects a fault and resolves when the injection is complete. Killed and paused servers recover in the background. */
export async function applyFault(
  { kind: what, durationMs, server, stream }: PlannedFault,
  targets: FaultTargets,
): Promise<void> {
  const { scenario, deployment, relay, engine, others, disk } = targets;
  const [name = ''] = scenario.streams.slice(Math.floor(stream * scenario.streams.length)).map(streamNameOnServer);
  switch (what) {
    case 'nothing':
    case 'disk full':
      return;
    case 'cancel':
      return engine.cancel();
    case 'engine killed':
      return await engine.kill();
    case 'second run':
      return targets.startSecondRun();
    case 'server killed':
      return deployment.kill(server, durationMs);
    case 'server stopped':
      return deployment.suspend(server, durationMs);
    case 'link dropped':
      return relay.dropConnections();
    case 'link cut':
      return await relay.cut();
    case 'link frozen':
      return relay.freeze();
    case 'disk frozen':
      await disk?.freeze();
      await delay(durationMs);
      return await disk?.thaw();
    case 'stream deleted':
      return await others.deleteStream(name);
    case 'name taken':
      return void (await others.tryCreateStream(name));
    case 'other client':
      return await others.generateLoad(durationMs, `${name}.0`);
    case 'leader killed':
      // Between the delete and the restore, the stream has no leader, so fall back to the fault's planned server.
      return deployment.kill((await others.findLeader(name)) ?? server, durationMs);
    case 'leader moved':
      return await others.moveLeader(name);
  }
}
