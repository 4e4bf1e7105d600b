import { intermediateServerVersions, natsServerVersions } from './tools';
import { useServerVersion } from './useServerVersion';

/** Defines a suite for 2.10, 2.12 and the newest server, between which the handling of configurations differs most. */
export function eachRuleGeneration(title: string, body: (version: string) => void): void {
  const older = intermediateServerVersions.filter((version) => /^2\.1[02]\./.test(version));
  for (const version of [...older, ...natsServerVersions.slice(-1)]) {
    describe(`${title} on nats-server ${version} @versions`, () => {
      useServerVersion(version);
      body(version);
    });
  }
}
